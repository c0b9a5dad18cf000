//! Types, bounds and generic parameters, written as a program would write them.

use serde_json::Value;

use crate::crates::{Crates, Place};

/// Text, or why an item cannot be written.
pub type Text = Result<String, String>;

/// Where a type stands.
#[derive(Clone)]
pub struct Scope<'c> {
    pub crates: &'c Crates,
    pub krate: &'c str,
    /// What `Self` is here.
    pub this: String,
    /// The lifetime that those have which are left out; none where the usual rules do.
    pub elided: Option<&'static str>,
}

impl Scope<'_> {
    pub fn ty(&self, ty: &Value) -> Text {
        let (kind, it) = variant(ty)?;
        Ok(match kind {
            "resolved_path" => self.path(it, &[])?,
            "generic" if it == "Self" => self.this.clone(),
            "generic" | "primitive" if it == "never" => "!".to_owned(),
            "generic" | "primitive" => it.as_str().unwrap_or_default().to_owned(),
            "tuple" => {
                let parts = self.each(it, |part| Ok(self.ty(part)? + ","))?;
                format!("({})", parts.concat())
            }
            "slice" => format!("[{}]", self.ty(it)?),
            "array" => format!("[{}; {}]", self.ty(&it["type"])?, text(&it["len"])),
            "impl_trait" => format!("(impl {})", self.bounds(it)?),
            "dyn_trait" => {
                let mut parts = self.each(&it["traits"], |part| {
                    Ok(higher(&part["generic_params"]) + &self.path(&part["trait"], &[])?)
                })?;
                parts.extend(it["lifetime"].as_str().map(str::to_owned));
                format!("(dyn {})", parts.join(" + "))
            }
            "borrowed_ref" => {
                let lifetime = it["lifetime"].as_str().filter(|name| *name != "'_");
                let lifetime = lifetime.or(self.elided).unwrap_or_default();
                let mutable = if it["is_mutable"] == true { "mut " } else { "" };
                format!("&{lifetime} {mutable}{}", self.ty(&it["type"])?)
            }
            "qualified_path" => {
                let this = self.ty(&it["self_type"])?;
                let name = text(&it["name"]);
                if it["trait"].is_null() || it["trait"]["path"] == "" {
                    format!("{this}::{name}")
                } else {
                    format!("<{this} as {}>::{name}", self.path(&it["trait"], &[])?)
                }
            }
            "function_pointer" => {
                let inputs = self.each(&it["sig"]["inputs"], |input| self.ty(&input[1]))?;
                let output = self.output(&it["sig"]["output"])?;
                format!(
                    "{}fn({}){output}",
                    higher(&it["generic_params"]),
                    inputs.join(", ")
                )
            }
            other => return Err(format!("a type of the kind {other}")),
        })
    }

    /// What a function returns, with the arrow.
    pub fn output(&self, output: &Value) -> Text {
        if output.is_null() {
            Ok(String::new())
        } else {
            Ok(format!(" -> {}", self.ty(output)?))
        }
    }

    /// A type or a trait with its arguments; `more` are further bindings of associated types.
    pub fn path(&self, path: &Value, more: &[String]) -> Text {
        let id = path["id"].as_u64().ok_or("a path without an item")?;
        let krate = self.krate;
        let name = self.crates.name(Place { krate, id })?;
        let Some((_, arguments)) = path["args"]
            .as_object()
            .and_then(|arguments| arguments.iter().next())
        else {
            return Ok(with_arguments(&name, more));
        };
        if !arguments["inputs"].is_null() {
            let inputs = self.each(&arguments["inputs"], |input| self.ty(input))?;
            let output = self.output(&arguments["output"])?;
            return Ok(format!("{name}({}){output}", inputs.join(", ")));
        }
        let mut all = self.each(&arguments["args"], |argument| {
            let (kind, it) = variant(argument)?;
            Ok(match kind {
                "lifetime" if it == "'_" => self.elided.unwrap_or("'_").to_owned(),
                "lifetime" => text(it),
                "type" => self.ty(it)?,
                "const" => format!("{{ {} }}", text(&it["expr"])),
                other => return Err(format!("an argument of the kind {other}")),
            })
        })?;
        all.extend(self.each(&arguments["constraints"], |constraint| {
            let (kind, it) = variant(&constraint["binding"])?;
            let name = text(&constraint["name"]);
            Ok(match kind {
                "equality" => format!("{name} = {}", self.ty(&it["type"])?),
                _ => format!("{name}: {}", self.bounds(it)?),
            })
        })?);
        all.extend_from_slice(more);
        Ok(with_arguments(&name, &all))
    }

    pub fn bounds(&self, bounds: &Value) -> Text {
        let parts = self.each(bounds, |bound| {
            let (kind, it) = variant(bound)?;
            Ok(match kind {
                "outlives" => text(it),
                "use" => format!("use<{}>", captured(it)),
                _ => {
                    let maybe = if it["modifier"] == "maybe" { "?" } else { "" };
                    let path = self.path(&it["trait"], &[])?;
                    format!("{maybe}{}{path}", higher(&it["generic_params"]))
                }
            })
        })?;
        Ok(parts.join(" + "))
    }

    /// The parameters that have to be declared: lifetimes, then types and constants, with their bounds.
    pub fn parameters(&self, generics: &Value) -> Result<Parameters, String> {
        let mut all = Parameters::default();
        for parameter in generics["params"].as_array().into_iter().flatten() {
            let name = text(&parameter["name"]);
            let (kind, it) = variant(&parameter["kind"])?;
            match kind {
                "lifetime" => {
                    for outlived in it["outlives"].as_array().into_iter().flatten() {
                        all.conditions.push(format!("{name}: {}", text(outlived)));
                    }
                    all.lifetimes.push(name);
                }
                "const" => {
                    all.declared
                        .push(format!("const {name}: {}", self.ty(&it["type"])?));
                    all.names.push(name);
                }
                // Written as `impl Trait` where it is used.
                _ if it["is_synthetic"] == true => {}
                _ => {
                    all.declared
                        .push(format!("{name}: {}", self.bounds(&it["bounds"])?));
                    all.names.push(name);
                }
            }
        }
        for predicate in generics["where_predicates"]
            .as_array()
            .into_iter()
            .flatten()
        {
            let (kind, it) = variant(predicate)?;
            all.conditions.push(match kind {
                "bound_predicate" => {
                    let subject = self.ty(&it["type"])?;
                    let bounds = self.bounds(&it["bounds"])?;
                    format!("{}{subject}: {bounds}", higher(&it["generic_params"]))
                }
                "lifetime_predicate" => {
                    let outlived = it["outlives"].as_array().into_iter().flatten().map(text);
                    let outlived: Vec<_> = outlived.collect();
                    format!("{}: {}", text(&it["lifetime"]), outlived.join(" + "))
                }
                other => return Err(format!("a condition of the kind {other}")),
            });
        }
        Ok(all)
    }

    fn each(&self, list: &Value, write: impl Fn(&Value) -> Text) -> Result<Vec<String>, String> {
        list.as_array().into_iter().flatten().map(write).collect()
    }
}

/// Generic parameters of an item, or of several at once.
#[derive(Clone, Default, PartialEq)]
pub struct Parameters {
    pub lifetimes: Vec<String>,
    /// With bounds.
    pub declared: Vec<String>,
    pub names: Vec<String>,
    pub conditions: Vec<String>,
}

impl Parameters {
    pub fn and(mut self, other: Self) -> Self {
        self.lifetimes.extend(other.lifetimes);
        self.declared.extend(other.declared);
        self.names.extend(other.names);
        self.conditions.extend(other.conditions);
        self
    }

    /// `<'a, T: Bound>`
    pub fn declaration(&self) -> String {
        let all: Vec<_> = self
            .lifetimes
            .iter()
            .chain(&self.declared)
            .cloned()
            .collect();
        with_arguments("", &all)
    }

    /// ` where ...`
    pub fn condition(&self) -> String {
        if self.conditions.is_empty() {
            String::new()
        } else {
            format!(" where {}", self.conditions.join(", "))
        }
    }
}

pub fn with_arguments(name: &str, arguments: &[String]) -> String {
    if arguments.is_empty() {
        name.to_owned()
    } else {
        format!("{name}<{}>", arguments.join(", "))
    }
}

/// `for<'a> `
fn higher(parameters: &Value) -> String {
    let names = parameters.as_array().into_iter().flatten();
    let names: Vec<_> = names.map(|parameter| text(&parameter["name"])).collect();
    if names.is_empty() {
        String::new()
    } else {
        format!("{} ", with_arguments("for", &names))
    }
}

fn captured(parameters: &Value) -> String {
    let names = parameters.as_array().into_iter().flatten();
    let names = names.filter_map(|name| name.as_object()?.values().next().map(text));
    names.collect::<Vec<_>>().join(", ")
}

/// The one key of an object, or a plain word, and what it holds.
pub fn variant(value: &Value) -> Result<(&str, &Value), String> {
    match value {
        Value::String(kind) => Ok((kind, &Value::Null)),
        Value::Object(map) if map.len() == 1 => {
            let (kind, it) = map.iter().next().expect("there is one");
            Ok((kind, it))
        }
        other => Err(format!("something unknown: {other}")),
    }
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
