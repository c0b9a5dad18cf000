//! Code generation for `#[actor]`: the message enum, the client and the dispatch.

mod client;
mod dispatch;
mod message;
#[cfg(test)]
mod tests;
mod wire;

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote};
use syn::{Attribute, Expr, ExprLit, Ident, Lit, LitStr, Meta, MetaNameValue};

use crate::{
    arguments::Arguments,
    input::{Input, Names, Output},
    method::Method,
};

/// Returns the code that replaces the block.
pub(crate) fn actor(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let (arguments, errors) = Arguments::read(arguments);
    let Output { input, error } = Input::read(arguments, errors, item);
    let error = error.map(syn::Error::into_compile_error);
    match input {
        Ok(input) => {
            let block = &input.block;
            let message = message::expand(&input);
            let dispatch = dispatch::expand(&input);
            let client = client::expand(&input);
            let remote = input.names.remote.as_ref();
            let wire = remote.map(|wire_type| wire::expand(&input, wire_type));
            quote!(#error #block #message #dispatch #client #wire)
        }
        Err(rest) => quote!(#error #rest),
    }
}

/// Returns the `self` of generated methods, with diagnostics located at `shown_at`. It has
/// call-site hygiene, because the user's names may come from another macro with a different `self`.
pub(crate) fn this(shown_at: Span) -> Ident {
    Ident::new("self", Span::call_site().located_at(shown_at))
}

impl Names {
    /// Returns the message enum's type, with its generic parameters.
    fn message_type(&self) -> TokenStream {
        let name = &self.message;
        let (_, generics, _) = self.generics.split_for_impl();
        quote!(#name #generics)
    }
}

impl Method {
    fn attributes(&self, names: &[&str]) -> TokenStream {
        selected(&self.attributes, names)
    }

    fn inherited(&self) -> TokenStream {
        inherited(&self.attributes)
    }

    fn doc(&self, actor: &Ident) -> TokenStream {
        copied_doc(&self.attributes, actor, &self.name)
    }
}

/// Returns a method's documentation, with links from `Self` redirected to `owner`. An undocumented
/// method gets a line that refers to it.
pub(crate) fn copied_doc(attributes: &[Attribute], owner: &Ident, method: &Ident) -> TokenStream {
    let mut docs = attributes
        .iter()
        .filter(|attribute| is_one_of(attribute, &["doc"]))
        .peekable();
    if docs.peek().is_none() {
        let line = format!(" See `{owner}::{method}`.");
        return quote!(#[doc = #line]);
    }
    docs.map(|doc| match text(doc) {
        Some(line) if line.value().contains("Self::") => {
            let line = line.value().replace("Self::", &format!("{owner}::"));
            quote!(#[doc = #line])
        }
        _ => quote!(#doc),
    })
    .collect()
}

/// Returns the attributes that have one of these names.
pub(crate) fn selected(attributes: &[Attribute], names: &[&str]) -> TokenStream {
    attributes
        .iter()
        .filter(|attribute| is_one_of(attribute, names))
        .map(ToTokens::to_token_stream)
        .collect()
}

/// Returns the attributes of a block or a method that also apply to the code generated from it: its
/// `cfg`s, and the lints that it allows.
///
/// An `expect` becomes an `allow`, because the lint may not occur in the generated code.
pub(crate) fn inherited(attributes: &[Attribute]) -> TokenStream {
    let cfgs = selected(attributes, &["cfg"]);
    let allowed = attributes
        .iter()
        .filter(|attribute| is_one_of(attribute, &["allow", "expect"]))
        .filter_map(|attribute| attribute.meta.require_list().ok())
        .map(|list| &list.tokens);
    quote!(#cfgs #(#[allow(#allowed)])*)
}

/// Returns the text of a `doc` attribute.
fn text(doc: &Attribute) -> Option<&LitStr> {
    match &doc.meta {
        Meta::NameValue(MetaNameValue {
            value:
                Expr::Lit(ExprLit {
                    lit: Lit::Str(line),
                    ..
                }),
            ..
        }) => Some(line),
        _ => None,
    }
}

fn is_one_of(attribute: &Attribute, names: &[&str]) -> bool {
    names.iter().any(|name| attribute.path().is_ident(name))
}
