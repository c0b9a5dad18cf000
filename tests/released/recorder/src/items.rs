//! Items, each as functions that use it with the types of the release. They are compiled, and never called.

use std::fmt::Write;

use serde_json::Value;

use crate::crates::{Crates, Place};
use crate::types::{Parameters, Scope, text, variant, with_arguments};

/// The interface of a crate as a program.
pub struct Written {
    pub text: String,
    pub lines: usize,
    /// Items that could not be written, and why.
    pub left_out: Vec<String>,
}

/// Implementations that say nothing a program could rely on.
const TRAITS_WITHOUT_MEANING: [&str; 9] = [
    "Any",
    "CloneToUninit",
    "Drop",
    "Freeze",
    "RefUnwindSafe",
    "StructuralPartialEq",
    "TrivialClone",
    "UnsafeUnpin",
    "UnwindSafe",
];

pub fn write(crates: &Crates, krate: &str) -> Written {
    let mut writer = Writer {
        crates,
        lines: Vec::new(),
        functions: 0,
        left_out: Vec::new(),
    };
    for (path, place) in crates.items(krate) {
        writer.item(&path, place);
    }
    let mut text = format!(
        "//! What `{krate}` offered, used with the types of then. Written by `tests/released/record`, and never by hand.\n"
    );
    for line in &writer.lines {
        writeln!(text, "{line}").expect("text grows");
    }
    Written {
        text,
        lines: writer.lines.len(),
        left_out: writer.left_out,
    }
}

struct Writer<'c> {
    crates: &'c Crates,
    lines: Vec<String>,
    functions: usize,
    left_out: Vec<String>,
}

/// Something whose parts are written: a type or a trait.
struct Owner<'c> {
    scope: Scope<'c>,
    parameters: Parameters,
}

/// A function to be written.
struct Function<'f> {
    is_async: bool,
    parameters: &'f Parameters,
    inputs: String,
    /// With the arrow, if there is one.
    output: String,
    body: String,
}

impl<'c> Writer<'c> {
    fn item(&mut self, path: &str, place: Place<'c>) {
        let Some(item) = self.crates.item(place) else {
            return;
        };
        // A trait that is exported as `_` has no path here.
        if path.ends_with("::_") {
            return;
        }
        self.lines.push(format!("use {path} as _;"));
        // Under its other names it is the same.
        if self.crates.name(place).is_ok_and(|name| name != path) {
            return;
        }
        if let Err(why) = self.uses(path, place, item) {
            self.left_out.push(format!("{path}: {why}"));
        }
    }

    fn uses(&mut self, path: &str, place: Place<'c>, item: &'c Value) -> Result<(), String> {
        let (kind, inner) = variant(&item["inner"])?;
        let scope = Scope {
            crates: self.crates,
            krate: place.krate,
            this: path.to_owned(),
            elided: None,
        };
        let parameters = scope.parameters(&inner["generics"])?;
        let arguments = [parameters.lifetimes.clone(), parameters.names.clone()].concat();
        let this = with_arguments(path, &arguments);
        let mut owner = Owner { scope, parameters };
        let is_open = item["attrs"].to_string().contains("non_exhaustive");
        match kind {
            "constant" => {
                owner.scope.elided = Some("'static");
                let ty = owner.scope.ty(&inner["type"])?;
                self.value(&owner, &ty, path);
            }
            "function" => {
                owner.parameters = Parameters::default();
                self.function(&owner, inner, path)?;
            }
            "struct" => {
                owner.scope.this = this;
                self.structure(&owner, inner, path, is_open)?;
                self.implementations(&owner, inner, place);
            }
            "enum" => {
                owner.scope.this = this;
                self.enumeration(&owner, inner, path, is_open)?;
                self.implementations(&owner, inner, place);
            }
            "trait" => {
                owner.scope.this = "This".to_owned();
                owner.parameters.declared.push(format!("This: {this}"));
                self.members(&owner, &inner["items"], &format!("<This as {this}>"), place)?;
            }
            // That it has a name is all that is said of modules, macros and aliases.
            _ => {}
        }
        Ok(())
    }

    fn structure(
        &mut self,
        owner: &Owner<'c>,
        inner: &Value,
        path: &str,
        is_open: bool,
    ) -> Result<(), String> {
        let (kind, it) = variant(&inner["kind"])?;
        let (ids, has_private) = match kind {
            "tuple" => (it, array(it).any(Value::is_null)),
            "plain" => (&it["fields"], it["has_stripped_fields"] == true),
            _ => (&Value::Null, false),
        };
        let fields = self.fields(owner, ids)?;
        if !has_private && !is_open {
            self.constructor(owner, path, &fields, kind);
        }
        for (name, ty) in fields {
            self.line(Function {
                is_async: false,
                parameters: &owner.parameters,
                inputs: format!("it: {}", owner.scope.this),
                output: format!(" -> {ty}"),
                body: format!("it.{name}"),
            });
        }
        Ok(())
    }

    fn enumeration(
        &mut self,
        owner: &Owner<'c>,
        inner: &Value,
        path: &str,
        is_open: bool,
    ) -> Result<(), String> {
        let krate = owner.scope.krate;
        let mut arms = Vec::new();
        for id in array(&inner["variants"]).filter_map(Value::as_u64) {
            let item = self
                .crates
                .item(Place { krate, id })
                .ok_or("a variant without a name")?;
            let path = format!("{path}::{}", text(&item["name"]));
            arms.push(format!("{path} {{ .. }} => {{}}"));
            let (kind, it) = variant(&item["inner"]["variant"]["kind"])?;
            let ids = if kind == "struct" { &it["fields"] } else { it };
            let fields = self.fields(owner, ids)?;
            if !item["attrs"].to_string().contains("non_exhaustive") {
                self.constructor(owner, &path, &fields, kind);
            }
        }
        // Programs may name all variants of an enum that was closed.
        if !is_open {
            self.line(Function {
                is_async: false,
                parameters: &owner.parameters,
                inputs: format!("it: {}", owner.scope.this),
                output: String::new(),
                body: format!("match it {{ {} }}", arms.join(", ")),
            });
        }
        Ok(())
    }

    /// Names and types.
    fn fields(&self, owner: &Owner<'c>, ids: &Value) -> Result<Vec<(String, String)>, String> {
        let krate = owner.scope.krate;
        let ids = array(ids).filter_map(Value::as_u64);
        ids.map(|id| {
            let field = self
                .crates
                .item(Place { krate, id })
                .ok_or("a field without a type")?;
            let ty = owner.scope.ty(&field["inner"]["struct_field"])?;
            Ok((text(&field["name"]), ty))
        })
        .collect()
    }

    /// Makes a value out of all fields.
    fn constructor(
        &mut self,
        owner: &Owner<'c>,
        path: &str,
        fields: &[(String, String)],
        kind: &str,
    ) {
        let inputs: Vec<_> = fields
            .iter()
            .map(|(name, ty)| format!("_{name}: {ty}"))
            .collect();
        let filled: Vec<_> = fields
            .iter()
            .map(|(name, _)| format!("{name}: _{name}"))
            .collect();
        self.line(Function {
            is_async: false,
            parameters: &owner.parameters,
            inputs: inputs.join(", "),
            output: format!(" -> {}", owner.scope.this),
            // Fields of tuples have their numbers as names.
            body: match kind {
                "unit" => path.to_owned(),
                _ => format!("{path} {{ {} }}", filled.join(", ")),
            },
        });
    }

    /// Everything that is implemented for a type.
    fn implementations(&mut self, owner: &Owner<'c>, inner: &Value, place: Place<'c>) {
        // Traits by what they are implemented for, so that each type has few lines.
        let mut traits: Vec<(Owner<'c>, Vec<String>)> = Vec::new();
        for id in array(&inner["impls"]).filter_map(Value::as_u64) {
            let place = Place { id, ..place };
            match self.implementation(owner, place) {
                Ok(None) => {}
                Ok(Some((owner, bound))) => {
                    let same = |other: &&mut (Owner<'c>, Vec<String>)| {
                        other.0.scope.this == owner.scope.this
                            && other.0.parameters == owner.parameters
                    };
                    match traits.iter_mut().find(same) {
                        Some((_, bounds)) => bounds.push(bound),
                        None => traits.push((owner, vec![bound])),
                    }
                }
                Err(why) => self.left_out.push(format!("{}: {why}", owner.scope.this)),
            }
        }
        for (owner, bounds) in traits {
            self.line(Function {
                is_async: false,
                parameters: &owner.parameters,
                inputs: format!("it: {}", owner.scope.this),
                output: format!(" -> impl {}", bounds.join(" + ")),
                body: "it".to_owned(),
            });
        }
    }

    /// Writes the functions of an implementation without a trait; of others, returns the trait.
    fn implementation(
        &mut self,
        owner: &Owner<'c>,
        place: Place<'c>,
    ) -> Result<Option<(Owner<'c>, String)>, String> {
        let Some(inner) = self
            .crates
            .item(place)
            .and_then(|item| item["inner"].get("impl"))
        else {
            return Ok(None);
        };
        let mut scope = owner.scope.clone();
        scope.elided = Some("'of");
        scope.this = scope.ty(&inner["for"])?;
        scope.elided = None;
        let mut parameters = scope.parameters(&inner["generics"])?;
        if scope.this.contains("'of") {
            parameters.lifetimes.insert(0, "'of".to_owned());
        }
        if scope.this == owner.scope.this {
            // What the type itself asks for is not repeated everywhere.
            parameters
                .conditions
                .extend(owner.parameters.declared.iter().cloned());
        }
        let owner = Owner { scope, parameters };
        if inner["trait"].is_null() {
            let target = format!("<{}>", owner.scope.this);
            self.members(&owner, &inner["items"], &target, place)?;
            return Ok(None);
        }
        let path = text(&inner["trait"]["path"]);
        let name = path.rsplit("::").next().unwrap_or_default();
        let is_found_out =
            inner["is_synthetic"] == true && !["Send", "Sync", "Unpin"].contains(&name);
        let is_for_all = !inner["blanket_impl"].is_null();
        if TRAITS_WITHOUT_MEANING.contains(&name)
            || is_found_out
            || is_for_all
            || inner["is_negative"] == true
        {
            return Ok(None);
        }
        let mut associated = Vec::new();
        for id in array(&inner["items"]).filter_map(Value::as_u64) {
            let item = self
                .crates
                .item(Place { id, ..place })
                .unwrap_or(&Value::Null);
            if let Some(ty) = item["inner"].get("assoc_type") {
                associated.push(format!(
                    "{} = {}",
                    text(&item["name"]),
                    owner.scope.ty(&ty["type"])?
                ));
            }
        }
        let mut owner = owner;
        owner.scope.elided = Some("'with");
        let bound = owner.scope.path(&inner["trait"], &associated)?;
        owner.scope.elided = None;
        if bound.contains("'with") {
            owner.parameters.lifetimes.insert(0, "'with".to_owned());
        }
        Ok(Some((owner, bound)))
    }

    fn members(
        &mut self,
        owner: &Owner<'c>,
        ids: &Value,
        target: &str,
        place: Place<'c>,
    ) -> Result<(), String> {
        for id in array(ids).filter_map(Value::as_u64) {
            let Some(item) = self.crates.item(Place { id, ..place }) else {
                continue;
            };
            let path = format!("{target}::{}", text(&item["name"]));
            let (kind, inner) = variant(&item["inner"])?;
            let written = match kind {
                "function" => self.function(owner, inner, &path),
                "assoc_const" => owner
                    .scope
                    .ty(&inner["type"])
                    .map(|ty| self.value(owner, &ty, &path)),
                _ => Ok(()),
            };
            if let Err(why) = written {
                self.left_out.push(format!("{path}: {why}"));
            }
        }
        Ok(())
    }

    /// A constant.
    fn value(&mut self, owner: &Owner<'c>, ty: &str, path: &str) {
        self.line(Function {
            is_async: false,
            parameters: &owner.parameters,
            inputs: String::new(),
            output: format!(" -> {ty}"),
            body: path.to_owned(),
        });
    }

    /// A function with the same parameters and the same result, that calls it.
    fn function(&mut self, owner: &Owner<'c>, inner: &Value, path: &str) -> Result<(), String> {
        let own = owner.scope.parameters(&inner["generics"])?;
        let turbofish = with_arguments(if own.names.is_empty() { "" } else { "::" }, &own.names);
        let mut parameters = owner.parameters.clone().and(own);
        let mut declared = Vec::new();
        let mut passed = Vec::new();
        let mut returns = owner.scope.clone();
        for (at, input) in array(&inner["sig"]["inputs"]).enumerate() {
            let mut scope = owner.scope.clone();
            let borrows = input[1]
                .get("borrowed_ref")
                .is_some_and(|reference| reference["lifetime"].is_null());
            if input[0] == "self" && borrows {
                // What is returned borrows from it, whatever else is passed.
                scope.elided = Some("'this");
                returns.elided = Some("'this");
                parameters.lifetimes.insert(0, "'this".to_owned());
            }
            declared.push(format!("_{at}: {}", scope.ty(&input[1])?));
            passed.push(format!("_{at}"));
        }
        let is_async = inner["header"]["is_async"] == true;
        let waits = if is_async { ".await" } else { "" };
        let output = returns.output(&inner["sig"]["output"])?;
        self.line(Function {
            is_async,
            parameters: &parameters,
            inputs: declared.join(", "),
            output,
            body: format!("{path}{turbofish}({}){waits}", passed.join(", ")),
        });
        Ok(())
    }

    fn line(&mut self, it: Function<'_>) {
        self.functions += 1;
        let number = self.functions;
        let is_async = if it.is_async { "async " } else { "" };
        let generics = it.parameters.declaration();
        let condition = it.parameters.condition();
        let Function {
            inputs,
            output,
            body,
            ..
        } = it;
        self.lines.push(format!(
            "{is_async}fn f{number}{generics}({inputs}){output}{condition} {{ {body} }}"
        ));
    }
}

fn array(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
