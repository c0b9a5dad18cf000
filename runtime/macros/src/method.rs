//! Parses one method of an actor: its marker attribute, parameters and reply.

use proc_macro2::{Span, TokenStream};
use quote::format_ident;
use syn::{
    Attribute, Error, FnArg, GenericParam, Ident, ImplItemFn, Meta, Pat, PatType, Path, Receiver,
    ReceiverKind, Result, ReturnType, Safety, Signature, Type, Visibility, spanned::Spanned,
};

use crate::{
    errors::Errors,
    expand::selected,
    types::{bare, is_unit, last_segment, must_be_owned, result_of, returned, without_self},
};

/// A method that became a message.
pub(crate) struct Method {
    pub(crate) name: Ident,
    pub(crate) variant: Ident,
    pub(crate) vis: Visibility,
    /// `doc`, `cfg`, `deprecated`, `allow` and `expect`.
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) is_async: bool,
    /// Whether other nodes cannot send this message to a remote actor.
    pub(crate) is_local: bool,
    /// The parameters in order.
    pub(crate) inputs: Vec<Input>,
    pub(crate) answer: Answer,
    /// Present if the method returns a `Result` whose error ends the incarnation.
    pub(crate) fails: Option<Fails>,
}

pub(crate) struct Fails {
    /// The span of the return type.
    pub(crate) at: Span,
    /// Whether the return type is an alias that hides the `Ok` type.
    pub(crate) is_alias: bool,
}

pub(crate) enum Input {
    /// The context, with the `cfg` attributes of its parameter.
    Context(TokenStream),
    /// A `Reply<T>` parameter, with its `T`.
    Reply(Type),
    Field {
        name: Ident,
        ty: Type,
    },
}

impl Input {
    /// Returns whether both parameters take the context, or both take the reply.
    fn repeats(&self, other: &Self) -> bool {
        match (self, other) {
            // The macro cannot evaluate `cfg`, so two conditional parameters may be alternatives.
            (Self::Context(cfgs), Self::Context(others)) => cfgs.is_empty() || others.is_empty(),
            (Self::Reply(_), Self::Reply(_)) => true,
            _ => false,
        }
    }
}

pub(crate) enum Answer {
    /// A tell.
    None,
    /// The method returns its reply, of this type.
    Returned(Type),
    /// The method takes a `Reply` of this type.
    Replied(Type),
}

impl Method {
    /// Returns the names and types of the message's fields, without the reply.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&Ident, &Type)> {
        self.inputs.iter().filter_map(|input| match input {
            Input::Field { name, ty } => Some((name, ty)),
            Input::Context(_) | Input::Reply(_) => None,
        })
    }

    pub(crate) fn answer(&self) -> Option<&Type> {
        match &self.answer {
            Answer::None => None,
            Answer::Returned(ty) | Answer::Replied(ty) => Some(ty),
        }
    }

    /// Returns whether a `cfg` attribute can remove the method.
    pub(crate) fn is_conditional(&self) -> bool {
        !selected(&self.attributes, &["cfg"]).is_empty()
    }

    /// Returns whether the method takes the context in every configuration.
    pub(crate) fn always_takes_context(&self) -> bool {
        let is_context = |input: &Input| matches!(input, Input::Context(cfgs) if cfgs.is_empty());
        !self.is_conditional() && self.inputs.iter().any(is_context)
    }

    /// Returns the types of the message's fields and of its reply.
    pub(crate) fn types(&self) -> impl Iterator<Item = &Type> {
        self.fields().map(|(_, ty)| ty).chain(self.answer())
    }

    pub(crate) fn try_name(&self) -> Ident {
        format_ident!("try_{}", self.name)
    }
}

/// The marker attribute of a method.
pub(crate) enum Mark {
    Tell { is_local: bool },
    Ask { fails: bool },
    Hook,
}

/// Removes the marker attributes from `method`. More than one is an error.
pub(crate) fn take_mark(method: &mut ImplItemFn, errors: &mut Errors) -> Option<Mark> {
    let mut found = None;
    method.attrs.retain(|attribute| {
        let mark = match name_of_mark(attribute.path(), errors).as_deref() {
            Some("tell") => Mark::Tell {
                is_local: tells_locally(attribute, errors),
            },
            Some("ask") => Mark::Ask {
                fails: asks_to_fail(attribute, errors),
            },
            Some("hook") => Mark::Hook,
            _ => return true,
        };

        if matches!(mark, Mark::Hook) && attribute.meta.require_path_only().is_err() {
            errors.at(&attribute.meta, "this attribute takes no arguments");
        }
        if found.replace(mark).is_some() {
            errors.at(
                attribute,
                "a method is one of `#[tell]`, `#[ask]` and `#[hook]`: leave one",
            );
        }
        false
    });
    found
}

/// Returns the name of an attribute. A marker has no path, so the common mistake of a
/// `treewarden::` prefix is reported.
fn name_of_mark(path: &Path, errors: &mut Errors) -> Option<String> {
    if let Some(name) = path.get_ident() {
        return Some(name.to_string());
    }
    let first = path.segments.first()?;
    let last = path.segments.last()?;
    let name = last.ident.to_string();
    let is_ours = first.ident == "treewarden" && ["tell", "ask", "hook"].contains(&&*name);
    if is_ours {
        errors.at(path, format!("a mark has no path: write `#[{name}]`"));
    }
    is_ours.then_some(name)
}

fn tells_locally(attribute: &Attribute, errors: &mut Errors) -> bool {
    let is_local = attribute
        .parse_args::<Ident>()
        .is_ok_and(|argument| argument == "local");
    if !is_local && attribute.meta.require_path_only().is_err() {
        errors.at(&attribute.meta, "the only argument of `tell` is `local`");
    }
    is_local
}

fn asks_to_fail(attribute: &Attribute, errors: &mut Errors) -> bool {
    match &attribute.meta {
        Meta::Path(_) => false,
        meta => {
            let argument = attribute.parse_args::<Ident>();
            let fails = argument.is_ok_and(|argument| argument == "fails");
            if !fails {
                errors.at(
                    meta,
                    "the only argument of `ask` is `fails`: `#[ask(fails)]` answers with the `T` of a `Result<T, E>`, \
                     and an error fails the actor",
                );
            }
            fails
        }
    }
}

/// Reads a method that is marked as a tell or an ask.
pub(crate) fn read(method: &ImplItemFn, mark: &Mark, actor: &Type) -> Result<Method> {
    let mut errors = Errors::default();
    let read = read_with(method, mark, actor, &mut errors);
    errors.finish()?;
    read.ok_or_else(|| Error::new_spanned(&method.sig.ident, "this method could not be read"))
}

/// Reads a method, and adds its mistakes to `errors`. Returns `None` if the reply cannot be
/// determined. `Some` can come with errors too, so the caller must check them.
fn read_with(
    method: &ImplItemFn,
    mark: &Mark,
    actor: &Type,
    errors: &mut Errors,
) -> Option<Method> {
    let signature = &method.sig;
    check_signature(method, errors);

    let role = ReplyRole::of(mark, &signature.output);
    let mut inputs: Vec<Input> = Vec::new();
    for argument in signature.inputs.iter().filter_map(typed) {
        let Some(input) = input(argument, role, actor, errors) else {
            continue;
        };
        let is_repeated = inputs.iter().any(|other| input.repeats(other));
        match input {
            Input::Context(_) if is_repeated => {
                errors.at(argument, "the context is taken twice: leave one out");
            }
            Input::Reply(_) if is_repeated => {
                errors.at(argument, "an ask has one answer: take one `Reply`");
            }
            input => inputs.push(input),
        }
    }

    let reply_parameter = inputs.iter().find_map(|input| match input {
        Input::Reply(answer) => Some(answer.clone()),
        Input::Context(_) | Input::Field { .. } => None,
    });
    // An ask either returns its reply or takes a `Reply` parameter. A method *fails* if the error
    // that it returns ends the incarnation, instead of being sent to the caller.
    let (answer, fails) = match (mark, reply_parameter) {
        (Mark::Ask { fails }, None) => returned_answer(signature, *fails, actor, errors)?,
        (Mark::Ask { fails: true }, Some(_)) => {
            errors.at(
                &signature.ident,
                "an ask that takes a `Reply` fails with what it returns: write `#[ask]`, and return a `Result<(), E>`",
            );
            return None;
        }
        // This is a tell, or an ask with a `Reply`. Its return value can only be a failure.
        (_, reply_parameter) => {
            let fails = only_fails(&signature.output, reply_parameter.is_some(), errors);
            (reply_parameter.map_or(Answer::None, Answer::Replied), fails)
        }
    };

    // Only these attributes also apply to the generated variant or client method.
    let copied = ["doc", "cfg", "deprecated", "allow", "expect", "cfg_attr"];
    Some(Method {
        name: signature.ident.clone(),
        variant: variant(&signature.ident),
        vis: method.vis.clone(),
        attributes: method
            .attrs
            .iter()
            .filter(|attribute| copied.iter().any(|name| attribute.path().is_ident(name)))
            .cloned()
            .collect(),
        // `local` is meant for messages such as those of monitors and timers, which are tells.
        // `#[ask]` has no such argument.
        is_local: matches!(mark, Mark::Tell { is_local: true }),
        is_async: signature.asyncness.is_some(),
        inputs,
        answer,
        fails,
    })
}

/// Parses one parameter. Returns `None` if it cannot be part of a message.
fn input(argument: &PatType, role: ReplyRole, actor: &Type, errors: &mut Errors) -> Option<Input> {
    let ty = &*argument.ty;

    // The actor supplies the context, so it is the only parameter that may be borrowed. Any
    // borrowed `Context` is therefore taken to be the actor's, but an owned one that does not
    // name the actor is a user's type and becomes a field.
    if is_lent_context(ty) {
        return Some(Input::Context(selected(&argument.attrs, &["cfg"])));
    }
    if is_context_of(ty, actor) {
        let what = "the context is lent to the method: take `cx: &mut Context<Self>`";
        errors.at(ty, what);
        return None;
    }

    must_be_owned(ty, errors);
    let cfgs = selected(&argument.attrs, &["cfg"]);
    if !cfgs.is_empty() {
        let what = "an argument of a message is always there: put the `cfg` on the method";
        errors.at(&cfgs, what);
    }

    if let Some(answer) = reply_of(ty, role) {
        return Some(Input::Reply(without_self(answer, actor)));
    }
    // The name becomes a parameter of the client's method, so a pattern is not enough.
    match &*argument.pat {
        Pat::Ident(pat) if pat.by_ref.is_none() && pat.subpat.is_none() => Some(Input::Field {
            name: pat.ident.clone(),
            ty: without_self(ty, actor),
        }),
        pat => {
            errors.at(
                pat,
                "an argument of a message needs a name: write `name: Type`, and take it apart in the body",
            );
            None
        }
    }
}

/// How a method borrows `self`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Borrow {
    Shared,
    Mutable,
}

impl Borrow {
    /// Returns `None` unless the receiver is a reference. `self: &mut Self` counts as `&mut self`.
    pub(crate) fn of(receiver: &Receiver) -> Option<Self> {
        let mutability = match &receiver.kind {
            ReceiverKind::Reference(_, _, mutability) => mutability,
            ReceiverKind::Typed(_, ty) => match bare(ty) {
                Type::Reference(this) if names_last(&this.elem, "Self") => &this.mutability,
                _ => return None,
            },
            _ => return None,
        };
        match mutability {
            Some(_) => Some(Self::Mutable),
            None => Some(Self::Shared),
        }
    }
}

fn check_receiver(signature: &Signature, errors: &mut Errors) {
    let lent = "a message is handled by the actor where it is: take `&mut self` or `&self`";
    match signature.receiver() {
        None => errors.at(&signature.ident, lent),
        Some(receiver) => {
            if Borrow::of(receiver).is_none() {
                errors.at(receiver, lent);
            }
        }
    }
}

fn check_signature(method: &ImplItemFn, errors: &mut Errors) {
    let signature = &method.sig;
    check_receiver(signature, errors);

    if !signature.generics.params.is_empty() {
        let mut params = signature.generics.params.iter();
        let what = if params.all(|param| matches!(param, GenericParam::Lifetime(_))) {
            "a message borrows nothing, so its method needs no lifetimes: leave them out"
        } else {
            "a message has one type, so its method has no parameters of its own: put them on the actor, or take a \
             `Box<dyn Trait + Send>`"
        };
        errors.at(&signature.generics, what);
    }
    if let Some(clause) = &signature.generics.where_clause {
        errors.at(
            clause,
            "a `where` clause of a message belongs on the `impl` block",
        );
    }

    if let Safety::Unsafe(unsafety) = &signature.safety {
        errors.at(
            unsafety,
            "anyone can send a message, so its method cannot be `unsafe`",
        );
    }
}

pub(crate) fn typed(argument: &FnArg) -> Option<&PatType> {
    match argument {
        FnArg::Typed(argument) => Some(argument),
        FnArg::Receiver(_) => None,
    }
}

pub(crate) fn takes_context(method: &ImplItemFn) -> bool {
    method
        .sig
        .inputs
        .iter()
        .filter_map(typed)
        .any(|argument| is_lent_context(&argument.ty))
}

/// Returns whether `ty` borrows a `Context`. The actor's context is never lent for `'static`.
fn is_lent_context(ty: &Type) -> bool {
    let Type::Reference(reference) = bare(ty) else {
        return false;
    };
    let lifetime = reference.lifetime.as_ref();
    lifetime.is_none_or(|lifetime| lifetime.ident != "static")
        && names_last(&reference.elem, "Context")
}

pub(crate) fn behind_reference(ty: &Type) -> Option<&Type> {
    match bare(ty) {
        Type::Reference(reference) => Some(&reference.elem),
        _ => None,
    }
}

pub(crate) fn names_last(ty: &Type, name: &str) -> bool {
    last_segment(ty).is_some_and(|(last, _)| last == name)
}

/// Returns whether `ty` is `Context<..>`. A `Context` without type arguments is a user's type.
pub(crate) fn is_context(ty: &Type) -> bool {
    last_segment(ty).is_some_and(|(last, arguments)| last == "Context" && !arguments.is_empty())
}

/// Returns whether `ty` is `Context<Self>`, however it names `Self`.
pub(crate) fn is_context_of(ty: &Type, owner: &Type) -> bool {
    let is_owner = |argument: &Type| {
        let name = |ty| last_segment(ty).map(|(name, _)| name);
        names_last(argument, "Self") || name(argument) == name(owner)
    };
    is_context(ty) && last_segment(ty).is_some_and(|(_, arguments)| is_owner(arguments[0]))
}

/// What a parameter of a type named `Reply` means in a method.
#[derive(Clone, Copy)]
enum ReplyRole {
    /// In a tell, it is an ordinary field.
    Field,
    /// The method replies through it.
    Answer,
    /// The method returns its reply, so the type is another module's, or a mistake to report.
    FieldIfQualified,
}

impl ReplyRole {
    fn of(mark: &Mark, output: &ReturnType) -> Self {
        let can_only_fail = returned(output).is_none_or(|ty| as_failure(ty).is_some());
        match mark {
            Mark::Ask { fails: false } if can_only_fail => Self::Answer,
            Mark::Ask { .. } => Self::FieldIfQualified,
            Mark::Tell { .. } | Mark::Hook => Self::Field,
        }
    }
}

/// Returns the `T` of a `Reply<T>` through which the method replies.
fn reply_of(ty: &Type, role: ReplyRole) -> Option<&Type> {
    let is_field = match role {
        ReplyRole::Field => true,
        ReplyRole::Answer => false,
        ReplyRole::FieldIfQualified => has_foreign_module(ty),
    };
    let (name, arguments) = last_segment(ty)?;
    match *arguments {
        [answer] if name == "Reply" && !is_field => Some(answer),
        _ => None,
    }
}

/// Returns whether `ty` has a module path that does not start with a crate of Treewarden.
fn has_foreign_module(ty: &Type) -> bool {
    let Type::Path(ty) = bare(ty) else {
        return false;
    };
    let segments = &ty.path.segments;
    segments.len() > 1 && !segments[0].ident.to_string().starts_with("treewarden")
}

/// Determines the reply type of an ask that returns its reply.
///
/// `fails` is `true` for `#[ask(fails)]`, which replies with the `T` of a `Result<T, E>` and fails
/// the actor with the `E`. Returns `None`, after an error, if there is no such `T`.
fn returned_answer(
    signature: &Signature,
    fails: bool,
    actor: &Type,
    errors: &mut Errors,
) -> Option<(Answer, Option<Fails>)> {
    let unit = syn::parse_quote!(());
    let returned = returned(&signature.output);
    let ty = returned.unwrap_or(&unit);

    // Without `fails`, even a `Result` is sent to the caller as it is.
    if !fails {
        must_be_owned(ty, errors);
        return Some((Answer::Returned(without_self(ty, actor)), None));
    }

    // The inner `None` is an alias such as `fmt::Result`, which hides the type of the reply.
    let Some(Some(answer)) = result_of(ty) else {
        let what = "`#[ask(fails)]` answers with the `T` of a `Result<T, E>`, and an error fails the actor: return such a \
             `Result`, or write `#[ask]`";
        match returned {
            Some(ty) => errors.at(ty, what),
            None => errors.at(&signature.ident, what),
        }
        return None;
    };

    // The error is never in a message, so it can have any type.
    must_be_owned(answer, errors);
    let answer = Answer::Returned(without_self(answer, actor));
    let fails = Fails {
        at: ty.span(),
        is_alias: false,
    };
    Some((answer, Some(fails)))
}

/// Checks the return type of a method that does not return a reply. It must be `()` or a
/// `Result<(), E>`.
fn only_fails(output: &ReturnType, replies: bool, errors: &mut Errors) -> Option<Fails> {
    let ty = returned(output)?;
    if let Some(fails) = as_failure(ty) {
        return Some(fails);
    }
    errors.at(
        ty,
        if replies {
            "an ask that takes a `Reply` answers through it: return nothing, or a `Result<(), E>` whose error fails the actor; write another type named `Reply` with its module"
        } else {
            "a tell has no answer: return nothing, or a `Result<(), E>` whose error fails the actor; or write `#[ask]`"
        },
    );
    None
}

/// Returns `Some` if `ty` is a `Result<(), E>`, or an alias that may be one.
fn as_failure(ty: &Type) -> Option<Fails> {
    let of = result_of(ty);
    let is_unit = matches!(of, Some(Some(of)) if is_unit(of));
    let is_alias = of.is_some()
        && !is_unit
        && last_segment(ty).is_some_and(|(name, of)| name != "Result" || of.is_empty());
    (is_unit || is_alias).then(|| Fails {
        at: ty.span(),
        is_alias,
    })
}

/// `add_all` becomes `AddAll`.
pub(crate) fn variant(method: &Ident) -> Ident {
    let name = method.to_string();
    let name: String = name
        .trim_start_matches("r#")
        .split('_')
        .flat_map(|word| {
            let mut letters = word.chars();
            let first = letters.next().into_iter().flat_map(char::to_uppercase);
            first.chain(letters).collect::<Vec<_>>()
        })
        .collect();
    // `_1` would become a number, and `self_` would become the keyword `Self`.
    match name.chars().next() {
        _ if name == "Self" => format_ident!("Self_", span = method.span()),
        Some(first) if !first.is_numeric() => Ident::new(&name, method.span()),
        _ => format_ident!("_{name}", span = method.span()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variant_is_named_after_its_method() {
        let named = |name: &str| variant(&syn::parse_str(name).unwrap()).to_string();
        assert_eq!(named("add"), "Add");
        assert_eq!(named("add_all"), "AddAll");
        assert_eq!(named("_x"), "X");
        assert_eq!(named("_1"), "_1");
        assert_eq!(named("r#type"), "Type");
        assert_eq!(named("self_"), "Self_");
    }
}
