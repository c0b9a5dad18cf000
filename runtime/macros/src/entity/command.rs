//! Reads one method of an entity.

use quote::format_ident;
use syn::{
    Attribute, FnArg, Ident, ImplItemFn, Lifetime, LitStr, Pat, PatType, Result, Safety, Signature,
    Type, TypeImplTrait, TypeReference, Visibility, ext::IdentExt, parse_quote,
    parse_quote_spanned, spanned::Spanned, visit::Visit,
};

use super::{
    arguments::{DefaultValue, Options},
    guidance::OpaqueErrors,
};
use crate::{
    errors::Errors,
    expand::selected,
    method::{Borrow, behind_reference, is_context, is_context_of, names_last, variant},
    types::{bare, returned, without_self},
};

pub(super) struct Command {
    pub(super) method: Ident,
    pub(super) variant: Ident,
    pub(super) names: Names,
    pub(super) vis: Visibility,
    pub(super) attributes: Vec<Attribute>,
    pub(super) is_async: bool,
    /// Whether the method takes `&mut self`.
    pub(super) is_mutating: bool,
    pub(super) parameters: Vec<Parameter>,
    /// The type that the caller receives, unless it is `()`.
    pub(super) reply: Option<Type>,
    /// Whether the method returns `&T` for a reply of type `T`.
    pub(super) returns_reference: bool,
    /// Overrides the setting of the entity.
    pub(super) rollback_on_err: Option<bool>,
}

pub(super) struct Parameter {
    pub(super) attributes: Vec<Attribute>,
    /// `None` for the context.
    pub(super) field: Option<Field>,
}

pub(super) struct Field {
    pub(super) ident: Ident,
    pub(super) names: Names,
    /// The type in the command.
    pub(super) owned: Type,
    /// The type of the parameter, if it is `&str` or `&[T]`.
    pub(super) borrowed: Option<Type>,
    pub(super) default: Option<DefaultValue>,
}

/// The names of a command or an argument in its encoding.
pub(super) struct Names {
    pub(super) written: String,
    pub(super) aliases: Vec<String>,
}

impl Names {
    /// Leading underscores are not part of a name, so that a parameter can become unused.
    fn new(ident: &Ident, options: &Options) -> Self {
        let of_ident = || ident.unraw().to_string().trim_start_matches('_').to_owned();
        Self {
            written: options.name.as_ref().map_or_else(of_ident, LitStr::value),
            aliases: options.aliases.iter().map(LitStr::value).collect(),
        }
    }

    fn all(&self) -> impl Iterator<Item = &String> {
        self.aliases.iter().chain([&self.written])
    }

    pub(super) fn shared_with(&self, other: &Self) -> Option<String> {
        self.all()
            .find(|name| other.all().any(|other| other == *name))
            .cloned()
    }
}

impl Command {
    pub(super) fn fields(&self) -> impl Iterator<Item = (&[Attribute], &Field)> {
        let parameters = self.parameters.iter();
        parameters.filter_map(|p| Some((&*p.attributes, p.field.as_ref()?)))
    }
}

/// Removes the `command` attributes from `method`, and returns its command, or `None` for a helper.
pub(super) fn take(
    method: &mut ImplItemFn,
    entity: &Type,
    is_event_sourced: bool,
) -> Result<Option<Command>> {
    let mut errors = Errors::default();

    // The attributes are removed before any return, because the compiler does not know them.
    let options = Options::take(&mut method.attrs, &mut errors);
    let inputs = method.sig.inputs.iter_mut();
    let inputs = inputs.filter_map(|input| match input {
        FnArg::Typed(input) => Some((Options::take(&mut input.attrs, &mut errors), input.clone())),
        FnArg::Receiver(_) => None,
    });
    let inputs: Vec<_> = inputs.collect();

    let signature = &method.sig;
    // The `apply` of an event-sourced entity is never a command, even if it is `pub`.
    let is_apply = is_event_sourced && signature.ident == "apply";
    if is_apply && let Some(asyncness) = &signature.asyncness {
        errors.at(
            asyncness,
            "`apply` runs again in each recovery, so it cannot be `async`",
        );
    }

    let is_private = matches!(method.vis, Visibility::Inherited);
    let is_helper = is_apply || signature.receiver().is_none() || is_private;
    if is_helper {
        let all = inputs.iter().map(|(options, _)| options).chain([&options]);
        for attribute in all.filter_map(|options| options.attribute.as_ref()) {
            let what = "this method is not a command: a command is `pub` and takes `&self` or \
                `&mut self`";
            errors.at(attribute, what);
        }
        return errors.finish().map(|()| None);
    }

    if let Some(default) = &options.default {
        let what = "`default` goes on a parameter: `#[command(default)] note: String`";
        errors.at(&default.expression, what);
    }

    let command = Command {
        method: signature.ident.clone(),
        variant: variant(&signature.ident),
        names: Names::new(&signature.ident, &options),
        vis: method.vis.clone(),
        attributes: method.attrs.clone(),
        is_async: signature.asyncness.is_some(),
        is_mutating: check_signature(signature, is_event_sourced, &mut errors),
        parameters: parameters(inputs, entity, &mut errors),
        reply: returned(&signature.output).map(|ty| reply_type(ty, entity, &mut errors)),
        returns_reference: returned(&signature.output)
            .is_some_and(|ty| behind_reference(ty).is_some() && owned(ty).is_none()),
        rollback_on_err: options.rollback_on_err.map(|flag| flag.value),
    };

    // `pub` marks a command, even if the entity's type is private.
    method.attrs.push(parse_quote!(#[allow(unreachable_pub)]));
    errors.finish().map(|()| Some(command))
}

/// Returns the owned type into which a client decodes the method's result.
fn reply_type(returned: &Type, entity: &Type, errors: &mut Errors) -> Type {
    let ty = without_self(returned, entity);
    let owned = owned(&ty).unwrap_or_else(|| behind_reference(&ty).unwrap_or(&ty).clone());

    Encodable(errors).visit_type(&owned);
    OpaqueErrors(errors).visit_type(&owned);
    owned
}

/// Reports the parts of a signature that a command cannot have. Returns whether the method takes
/// `&mut self`.
fn check_signature(signature: &Signature, is_event_sourced: bool, errors: &mut Errors) -> bool {
    let generics = &signature.generics;
    let what = "a command has one encoding, so it cannot be generic: use concrete types, or \
        remove `pub` to make this method a helper";
    if !generics.params.is_empty() {
        errors.at(generics, what);
    } else if let Some(clause) = &generics.where_clause {
        errors.at(clause, what);
    }

    if let Safety::Unsafe(unsafety) = &signature.safety {
        errors.at(
            unsafety,
            "any client can send a command, so it cannot be `unsafe`",
        );
    }

    // `take` treats a function without a receiver as a helper, so a command always has one.
    let Some(receiver) = signature.receiver() else {
        return false;
    };
    let is_mutating = match Borrow::of(receiver) {
        Some(borrow) => borrow == Borrow::Mutable,
        None => {
            let what = "a command takes `&self` or `&mut self`: remove `pub` to make this method \
                a helper";
            errors.at(receiver, what);
            false
        }
    };

    if is_mutating && is_event_sourced {
        let what = "an event-sourced entity changes only in `apply`, so this change would not be \
            stored: take `&self` and `cx: &mut Context<Self>`, and call `cx.persist(event)`";
        errors.at(receiver, what);
    }
    is_mutating
}

/// Reads the parameters after `self`, in order, and reports duplicates. The context keeps its
/// position in the list, as a parameter without a field.
fn parameters(
    inputs: Vec<(Options, PatType)>,
    entity: &Type,
    errors: &mut Errors,
) -> Vec<Parameter> {
    let mut parameters: Vec<Parameter> = Vec::new();
    for (index, (options, input)) in inputs.into_iter().enumerate() {
        let field = if behind_reference(&input.ty).is_some_and(is_context) {
            if let Some(attribute) = &options.attribute {
                errors.at(attribute, "the context is not an argument of the command");
            }
            None
        } else {
            Some(field(index, options, &input, entity, errors))
        };

        // The macro cannot evaluate `cfg`, so two conditional parameters may be alternatives.
        let is_conditional = |all: &[Attribute]| !selected(all, &["cfg"]).is_empty();
        let is_alternative =
            |other: &Parameter| is_conditional(&input.attrs) && is_conditional(&other.attributes);
        for other in parameters.iter().filter(|other| !is_alternative(other)) {
            match (&other.field, &field) {
                (None, None) => errors.at(&input, "the context is taken twice: remove one"),
                (Some(other), Some(field)) => {
                    if let Some(name) = other.names.shared_with(&field.names) {
                        errors.at(&input.pat, format!("two arguments have the name `{name}`"));
                    }
                }
                _ => {}
            }
        }

        parameters.push(Parameter {
            attributes: input.attrs,
            field,
        });
    }
    parameters
}

/// Converts a parameter to a field of the command's variant. `index` is its position after `self`,
/// and names the field if the parameter is a pattern.
fn field(
    index: usize,
    options: Options,
    input: &PatType,
    entity: &Type,
    errors: &mut Errors,
) -> Field {
    if let Some(flag) = &options.rollback_on_err {
        let what = "`rollback_on_err` does not apply to a parameter; move it to the method";
        errors.at(flag, what);
    }

    let ident = match &*input.pat {
        Pat::Ident(pat) => pat.ident.clone(),
        pat => {
            if options.name.is_none() {
                let what = "arguments are stored by name, and this pattern has none: put \
                    `#[command(name = \"..\")]` before it";
                errors.at(pat, what);
            }
            format_ident!("argument_{index}")
        }
    };

    // The command owns its arguments. A borrowed type is kept for the signature of the client.
    let ty = without_self(&input.ty, entity);
    let (owned, borrowed) = match owned(&ty) {
        Some(owned) => (owned, Some(ty)),
        None => (ty, None),
    };
    // `parameters` has already recognized a borrowed context, so this one is taken by value.
    if is_context_of(&owned, entity) {
        errors.at(
            &owned,
            "the context is borrowed: take `cx: &mut Context<Self>`",
        );
    }
    Encodable(errors).visit_type(&owned);

    Field {
        names: Names::new(&ident, &options),
        ident,
        owned,
        borrowed,
        default: options.default,
    }
}

/// Returns `String` for `&str`, and `Vec<T>` for `&[T]`.
fn owned(ty: &Type) -> Option<Type> {
    let Type::Reference(TypeReference {
        mutability: None,
        elem,
        ..
    }) = bare(ty)
    else {
        return None;
    };
    match bare(elem) {
        Type::Slice(slice) => {
            let element = &slice.elem;
            Some(parse_quote_spanned!(ty.span()=> ::std::vec::Vec<#element>))
        }
        elem if names_last(elem, "str") => Some(parse_quote!(::std::string::String)),
        _ => None,
    }
}

/// Reports the parts of a type that cannot be decoded.
struct Encodable<'a>(&'a mut Errors);

const BORROWS: &str = "arguments and replies are sent between processes, so this cannot be \
    borrowed: use an owned type, such as `String` or `Vec<T>`";

impl Visit<'_> for Encodable<'_> {
    fn visit_type_reference(&mut self, reference: &TypeReference) {
        self.0.at(reference, BORROWS);
    }

    fn visit_lifetime(&mut self, lifetime: &Lifetime) {
        if lifetime.ident != "static" {
            self.0.at(lifetime, BORROWS);
        }
    }

    fn visit_type_impl_trait(&mut self, ty: &TypeImplTrait) {
        let what = "arguments and replies are decoded, so they need a concrete type; a command \
            that waits is an `async fn`";
        self.0.at(ty, what);
    }
}

#[cfg(test)]
mod tests {
    use syn::parse_quote;

    use super::*;

    #[test]
    fn arguments_share_a_name_only_if_both_are_conditional() {
        let is_accepted = |mut method: ImplItemFn| {
            let is_event_sourced = false;
            take(&mut method, &parse_quote!(Cart), is_event_sourced).is_ok()
        };
        assert!(!is_accepted(parse_quote!(
            pub fn add(&self, x: u8, #[cfg(all())] _x: u8) {}
        )));
        assert!(is_accepted(parse_quote!(
            pub fn add(&self, #[cfg(test)] x: u8, #[cfg(not(test))] _x: u8) {}
        )));
    }
}
