//! Code generation for `#[actor]`: the message enum, the client and the dispatch.

mod attributes;
mod client;
mod dispatch;
mod message;
#[cfg(test)]
mod tests;
mod wire;

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::Ident;

pub(crate) use self::attributes::{copied_doc, inherited, selected};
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
