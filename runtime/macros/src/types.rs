//! Inspects the types of message fields and replies: whether they are owned, and which generic
//! parameters they use.

use std::mem;

use proc_macro2::{TokenStream, TokenTree};
use syn::{
    AssocType, Expr, ExprPath, GenericArgument, GenericParam, Generics, Ident, Lifetime, Macro,
    Path, PathArguments, PredicateType, QSelf, ReturnType, TraitBound, Type, TypeFnPtr,
    TypeImplTrait, TypeInfer, TypeParam, TypeParamBound, TypePath, TypeReference, WherePredicate,
    punctuated::Punctuated,
    visit::{self, Visit},
    visit_mut::{self, VisitMut},
};

use crate::errors::Errors;

/// Common bounds that cannot be the source of an associated type.
const WITHOUT_ASSOCIATED_TYPES: &[&str] = &[
    "Any",
    "AsMut",
    "AsRef",
    "Borrow",
    "Clone",
    "Copy",
    "Debug",
    "Default",
    "DeserializeOwned",
    "Display",
    "Eq",
    "Error",
    "From",
    "Hash",
    "Into",
    "Ord",
    "PartialEq",
    "PartialOrd",
    "RefUnwindSafe",
    "Send",
    "Serialize",
    "Sized",
    "Sync",
    "Unpin",
    "UnwindSafe",
];

/// Strips parentheses, and the invisible group that `macro_rules` puts around a type.
pub(crate) fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Group(group) => bare(&group.elem),
        Type::Paren(paren) => bare(&paren.elem),
        _ => ty,
    }
}

/// Like [`bare`], for a type that is rewritten.
pub(crate) fn bare_mut(ty: &mut Type) -> &mut Type {
    match ty {
        Type::Group(group) => bare_mut(&mut group.elem),
        Type::Paren(paren) => bare_mut(&mut paren.elem),
        _ => ty,
    }
}

/// Returns the `Name` of `path::Name<..>`, and its type arguments.
pub(crate) fn last_segment(ty: &Type) -> Option<(&Ident, Vec<&Type>)> {
    let Type::Path(TypePath { path, .. }) = bare(ty) else {
        return None;
    };
    let last = path.segments.last()?;
    let arguments = match &last.arguments {
        PathArguments::AngleBracketed(arguments) => arguments
            .args
            .iter()
            .filter_map(|argument| match argument {
                GenericArgument::Type(ty) => Some(ty),
                _ => None,
            })
            .collect(),
        _ => Vec::new(),
    };
    Some((&last.ident, arguments))
}

/// Returns the `T` of `Result<T, E>`, or of an alias whose name ends in `Result`. Returns
/// `Some(None)` for an alias without type arguments.
pub(crate) fn result_of(ty: &Type) -> Option<Option<&Type>> {
    let (name, arguments) = last_segment(ty)?;
    name.to_string()
        .ends_with("Result")
        .then(|| arguments.first().copied())
}

/// Returns the type after `->`, or `None` if it is missing or `()`.
pub(crate) fn returned(output: &ReturnType) -> Option<&Type> {
    match output {
        ReturnType::Type(_, ty) if !is_unit(ty) => Some(ty),
        _ => None,
    }
}

pub(crate) fn is_unit(ty: &Type) -> bool {
    matches!(bare(ty), Type::Tuple(tuple) if tuple.elems.is_empty())
}

/// Adds an error for each part of `ty` that cannot be in a message.
pub(crate) fn must_be_owned(ty: &Type, errors: &mut Errors) {
    let mut owned = Owned {
        errors,
        bound: Vec::new(),
    };
    owned.visit_type(ty);
}

struct Owned<'a> {
    errors: &'a mut Errors,
    /// The lifetimes of the enclosing `for<'a>` binders. They do not make the message borrow.
    bound: Vec<Ident>,
}

impl Owned<'_> {
    fn is_lent(&self, lifetime: &Lifetime) -> bool {
        lifetime.ident != "static" && !self.bound.contains(&lifetime.ident)
    }
}

const BORROWS: &str = "a message outlives the call that sends it, so it cannot borrow: take and return values that are owned \
     (`String`, `Vec<T>`, `Arc<T>`)";

impl<'ast> Visit<'ast> for Owned<'_> {
    fn visit_type_reference(&mut self, reference: &'ast TypeReference) {
        match &reference.lifetime {
            Some(lifetime) if !self.is_lent(lifetime) => {
                visit::visit_type_reference(self, reference);
            }
            _ => self.errors.at(reference, BORROWS),
        }
    }

    fn visit_lifetime(&mut self, lifetime: &'ast Lifetime) {
        if self.is_lent(lifetime) {
            self.errors.at(lifetime, BORROWS);
        }
    }

    fn visit_trait_bound(&mut self, bound: &'ast TraitBound) {
        let outer = self.bound.len();
        for param in bound.lifetimes.iter().flat_map(|bound| &bound.lifetimes) {
            self.bound.push(name(param).clone());
        }
        self.visit_path(&bound.path);
        self.bound.truncate(outer);
    }

    fn visit_type_impl_trait(&mut self, ty: &'ast TypeImplTrait) {
        self.errors.at(
            ty,
            "a message has one type, which has to be named: write the type, or `Box<dyn Trait + Send>`; a method \
             that waits is an `async fn`",
        );
    }

    fn visit_type_infer(&mut self, ty: &'ast TypeInfer) {
        self.errors
            .at(ty, "the type becomes part of a message: write it out");
    }

    // References in `fn(&str)` and `Fn(&str)` are borrowed only during a call.
    fn visit_type_fn_ptr(&mut self, _: &'ast TypeFnPtr) {}

    fn visit_parenthesized_generic_arguments(
        &mut self,
        _: &'ast syn::ParenthesizedGenericArguments,
    ) {
    }
}

/// Replaces `Self` in `ty` with the actor's type, because `Self` means another type in the enum and
/// the client.
pub(crate) fn without_self(ty: &Type, actor: &Type) -> Type {
    let mut ty = ty.clone();
    WithoutSelf { actor }.visit_type_mut(&mut ty);
    ty
}

struct WithoutSelf<'a> {
    actor: &'a Type,
}

impl VisitMut for WithoutSelf<'_> {
    fn visit_type_mut(&mut self, ty: &mut Type) {
        if let Type::Path(TypePath {
            qself: None, path, ..
        }) = ty
            && path.segments.first().is_some_and(|s| s.ident == "Self")
        {
            if path.segments.len() == 1 {
                *ty = self.actor.clone();
                return;
            }
            let rest = mem::take(&mut path.segments).into_iter().skip(1);
            path.segments = rest.collect();
            let actor = self.actor;
            *ty = syn::parse_quote!(<#actor>::#path);
        }
        visit_mut::visit_type_mut(self, ty);
    }

    /// Replaces `Self` in the length of an array.
    fn visit_expr_mut(&mut self, length: &mut Expr) {
        if let Expr::Path(ExprPath {
            qself: None, path, ..
        }) = length
            && path.segments.len() > 1
            && path.segments[0].ident == "Self"
        {
            let rest = mem::take(&mut path.segments).into_iter().skip(1);
            path.segments = rest.collect();
            let actor = self.actor;
            *length = syn::parse_quote!(<#actor>::#path);
        }
        visit_mut::visit_expr_mut(self, length);
    }
}

/// Returns the generics of the enum and the client: the actor's parameters that `types` use, with
/// the bounds that mention no other parameters.
pub(crate) fn generics_of<'a>(
    generics: &Generics,
    types: impl Iterator<Item = &'a Type>,
) -> Generics {
    let mut in_types = Mentions::default();
    types.for_each(|ty| in_types.visit_type(ty));
    let mut used = in_types.clone();
    for param in generics.type_params() {
        if in_types.projected.contains(&param.ident) {
            let defining = defining_bounds(generics, param, &in_types);
            defining.into_iter().for_each(|path| used.visit_path(path));
        }
    }

    let params = generics.params.iter().map(name);
    let unused: Vec<_> = params.filter(|name| !used.names.contains(name)).collect();

    // A parameter loses its associated types together with the bounds that define them.
    let undefined: Vec<_> = generics
        .type_params()
        .filter(|param| !defining_bounds(generics, param, &used).is_empty())
        .map(|param| &param.ident)
        .collect();
    let is_out_of_scope = |mentions: Mentions| {
        let Mentions {
            names, projected, ..
        } = mentions;
        names
            .iter()
            .any(|name| name == "Self" || unused.contains(&name))
            || projected.iter().any(|name| undefined.contains(&name))
    };
    let is_kept = |bound: &mut TypeParamBound, is_projected: bool| {
        // A type that uses `I::Item` needs `I: Iterator`, even if `Item = T` is out of scope.
        if let TypeParamBound::Trait(TraitBound { path, .. }) = bound
            && let Some(last) = path.segments.last_mut()
            && let PathArguments::AngleBracketed(list) = &mut last.arguments
        {
            for argument in &mut list.args {
                if let GenericArgument::AssocType(AssocType { ident, ty, .. }) = argument
                    && in_types.associated.contains(ident)
                    && is_out_of_scope(Mentions::of(|it| it.visit_type(ty)))
                {
                    *argument = syn::parse_quote!(#ident: ::core::marker::Send + 'static);
                }
            }

            // `S::Key` may need `S: Store<Error = E>` in the same way. Other parameters lose the
            // whole bound, because generic code that names the client would have to repeat it.
            if is_projected {
                retain(&mut list.args, |argument| match argument {
                    GenericArgument::AssocType(_) | GenericArgument::Constraint(_) => {
                        !is_out_of_scope(Mentions::of(|it| it.visit_generic_argument(argument)))
                    }
                    _ => true,
                });
            }
        }
        !is_out_of_scope(Mentions::of(|it| it.visit_type_param_bound(bound)))
    };

    // The compiler rejects a type that has an unused parameter.
    let mut kept = generics.clone();
    kept.params = mem::take(&mut kept.params)
        .into_iter()
        .filter(|param| !unused.contains(&name(param)))
        .collect();

    // Bounds cannot refer to a removed parameter, or to `Self`, which is now a different type.
    for param in &mut kept.params {
        if let GenericParam::Type(param) = param {
            let is_projected = in_types.projected.contains(&param.ident);
            retain(&mut param.bounds, |bound| is_kept(bound, is_projected));
        }
    }
    if let Some(clause) = &mut kept.where_clause {
        retain(&mut clause.predicates, |predicate| match predicate {
            WherePredicate::Type(PredicateType {
                bounded_ty, bounds, ..
            }) => {
                let mut projected = in_types.projected.iter();
                let is_projected = projected.any(|param| is_param(bounded_ty, param));
                retain(bounds, |bound| is_kept(bound, is_projected));
                !bounds.is_empty() && !is_out_of_scope(Mentions::of(|it| it.visit_type(bounded_ty)))
            }
            // The only other kind of predicate bounds a lifetime, and an actor has no lifetimes.
            _ => false,
        });
    }
    kept
}

/// The identifiers in a type or a bound that can refer to a generic parameter.
#[derive(Clone, Default)]
struct Mentions {
    /// Lifetimes and the first segments of paths. The `Error` of `io::Error` is not among them.
    names: Vec<Ident>,
    /// The `I` of `I::Item` and of `<I as Iterator>::Item`.
    projected: Vec<Ident>,
    /// The `Item` of both.
    associated: Vec<Ident>,
}

impl Mentions {
    fn of(visit: impl FnOnce(&mut Self)) -> Self {
        let mut mentions = Self::default();
        visit(&mut mentions);
        mentions
    }

    /// Adds every identifier, because the meaning of a macro's input is unknown.
    fn add_tokens(&mut self, tokens: TokenStream) {
        for token in tokens {
            match token {
                TokenTree::Ident(ident) => self.names.push(ident),
                TokenTree::Group(group) => self.add_tokens(group.stream()),
                TokenTree::Punct(_) | TokenTree::Literal(_) => {}
            }
        }
    }
}

impl Visit<'_> for Mentions {
    fn visit_path(&mut self, path: &Path) {
        if let (None, Some(first)) = (path.leading_colon, path.segments.first()) {
            self.names.push(first.ident.clone());
            if let Some(second) = path.segments.get(1) {
                self.projected.push(first.ident.clone());
                self.associated.push(second.ident.clone());
            }
        }
        visit::visit_path(self, path);
    }

    fn visit_qself(&mut self, qself: &QSelf) {
        if let Type::Path(ty) = bare(&qself.ty) {
            self.projected.extend(ty.path.get_ident().cloned());
        }
        visit::visit_qself(self, qself);
    }

    fn visit_lifetime(&mut self, lifetime: &Lifetime) {
        self.names.push(lifetime.ident.clone());
    }

    fn visit_macro(&mut self, call: &Macro) {
        self.add_tokens(call.tokens.clone());
    }
}

/// Returns the bounds of `param` that can define its associated types, so that their parameters are
/// kept too. Returns none if one of them needs only the parameters in `known`.
fn defining_bounds<'a>(
    generics: &'a Generics,
    param: &'a TypeParam,
    known: &Mentions,
) -> Vec<&'a Path> {
    let predicates = generics.where_clause.iter().flat_map(|it| &it.predicates);
    let in_clause = predicates.filter_map(|predicate| match predicate {
        WherePredicate::Type(it) if is_param(&it.bounded_ty, &param.ident) => Some(&it.bounds),
        _ => None,
    });

    let mut defining = Vec::new();
    for bound in param.bounds.iter().chain(in_clause.flatten()) {
        let TypeParamBound::Trait(TraitBound { path, .. }) = bound else {
            continue;
        };
        let last = path.segments.last().map(|last| last.ident.to_string());
        if last.is_some_and(|last| WITHOUT_ASSOCIATED_TYPES.contains(&&*last)) {
            continue;
        }

        let needed = Mentions::of(|it| it.visit_path(path));
        let mut params = generics.params.iter().map(name);
        if params.all(|other| !needed.names.contains(other) || known.names.contains(other)) {
            return Vec::new();
        }
        defining.push(path);
    }
    defining
}

/// Adds `Send + 'static` to each parameter that is one of `types`.
///
/// Other types get no bound, because a `where` clause on a type with lifetimes can be ambiguous.
pub(crate) fn require_send<'a>(generics: &mut Generics, types: impl Iterator<Item = &'a Type>) {
    let types: Vec<_> = types.collect();
    for param in generics.type_params_mut() {
        if types.iter().any(|ty| is_param(ty, &param.ident)) {
            param.bounds.push(syn::parse_quote!(::core::marker::Send));
            param.bounds.push(syn::parse_quote!('static));
        }
    }
}

fn is_param(ty: &Type, param: &Ident) -> bool {
    matches!(bare(ty), Type::Path(ty) if ty.path.is_ident(param))
}

fn retain<T, P: Default>(list: &mut Punctuated<T, P>, mut good: impl FnMut(&mut T) -> bool) {
    let kept = mem::take(list).into_iter();
    list.extend(kept.filter_map(|mut element| good(&mut element).then_some(element)));
}

fn name(param: &GenericParam) -> &Ident {
    match param {
        GenericParam::Type(param) => &param.ident,
        GenericParam::Const(param) => &param.ident,
        GenericParam::Lifetime(param) => &param.lifetime.ident,
    }
}

#[cfg(test)]
mod tests {
    use quote::{ToTokens, quote};
    use syn::{ItemImpl, parse_quote};

    use super::*;

    #[test]
    fn self_is_replaced_in_every_position() {
        let without = |ty: Type| {
            without_self(&ty, &parse_quote!(Counter<T>))
                .to_token_stream()
                .to_string()
        };
        assert_eq!(without(parse_quote!(Self)), "Counter < T >");
        assert_eq!(
            without(parse_quote!(Vec<(Self, u8)>)),
            "Vec < (Counter < T > , u8) >"
        );
        assert_eq!(
            without(parse_quote!(<Self as Iterator>::Item)),
            "< Counter < T > as Iterator > :: Item"
        );
        assert_eq!(
            without(parse_quote!(Option<Self::Item>)),
            "Option < < Counter < T > > :: Item >"
        );
        assert_eq!(
            without(parse_quote!([Self; 2 * Self::LENGTH])),
            "[Counter < T > ; 2 * < Counter < T > > :: LENGTH]"
        );
    }

    #[test]
    fn bounds_on_omitted_parameters_are_dropped() {
        let block: ItemImpl = parse_quote! {
            impl<A: Send + From<B>, B, C: Into<A>, const N: usize> Actor<A, B, C, N>
            where
                A: Clone + Into<B>,
                B: Send,
                [A; N]: Default,
                Self: Sized,
            {}
        };
        let types: [Type; 1] = [parse_quote!(Option<A>)];
        let generics = generics_of(&block.generics, types.iter());
        let where_clause = &generics.where_clause;
        assert_eq!(quote!(#generics).to_string(), "< A : Send >");
        assert_eq!(quote!(#where_clause).to_string(), "where A : Clone");
        let none = generics_of(&block.generics, [].iter());
        let where_clause = &none.where_clause;
        assert_eq!(quote!(#none #where_clause).to_string(), "");
    }
}
