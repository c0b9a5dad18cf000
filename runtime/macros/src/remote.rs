//! `#[derive(RemoteMessage)]`, and the implementation of that trait that `#[actor]` shares with it.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DeriveInput, Error, Generics, Ident, LitInt, LitStr, Path, Result, parse::Parse};

use crate::{
    arguments::{facade, key, read_list, set, text, unknown, value},
    errors::Errors,
};

const KNOWN: &str =
    "the arguments of `remote` are `name = \"chat/room\"`, `version = 1` and `crate = path`";

/// The identity of a message type on the wire.
pub(crate) struct WireType {
    name: LitStr,
    version: u32,
    /// The path of the cluster crate.
    pub(crate) cluster: TokenStream,
}

impl WireType {
    pub(crate) fn new(
        name: LitStr,
        version: Option<LitInt>,
        facade: &TokenStream,
        generics: &Generics,
    ) -> Result<Self> {
        if !generics.params.is_empty() {
            return Err(Error::new(
                name.span(),
                "this name identifies one type on all nodes, so the messages cannot be generic: \
                 use concrete types",
            ));
        }
        let version = version.map_or(Ok(1), |version| version.base10_parse())?;
        Ok(Self {
            name,
            version,
            cluster: quote!(#facade::cluster),
        })
    }

    /// Generates `impl RemoteMessage`.
    pub(crate) fn implement(&self, message: &Ident) -> TokenStream {
        let Self {
            name,
            version,
            cluster,
        } = self;

        quote! {
            impl #cluster::remote::RemoteMessage for #message {
                const NAME: &'static str = #name;
                const VERSION: u32 = #version;
                const IS_SELF_DESCRIBING: bool = true;

                #[inline]
                fn encode(
                    &self,
                    out: &mut #cluster::remote::Payload,
                ) -> ::core::result::Result<(), #cluster::remote::CodecError> {
                    out.message_pack(self)
                }

                #[inline]
                fn decode(bytes: &[u8]) -> ::core::result::Result<Self, #cluster::remote::CodecError> {
                    #cluster::remote::from_message_pack(bytes)
                }
            }
        }
    }
}

/// Generates `impl RemoteMessage` from the `#[remote(..)]` attributes of a type.
pub(crate) fn expand(item: TokenStream) -> Result<TokenStream> {
    let item: DeriveInput = syn::parse2(item)?;

    let mut name = None;
    let mut version = None;
    let mut krate = None;
    let mut errors = Errors::default();
    for attribute in item
        .attrs
        .iter()
        .filter(|attribute| attribute.path().is_ident("remote"))
    {
        let list = attribute
            .meta
            .require_list()
            .map_err(|error| Error::new(error.span(), KNOWN))?;
        read_list(list.tokens.clone(), &mut errors, |input| {
            let key = key(KNOWN, input)?;
            let span = key.span();
            match key.to_string().as_str() {
                "name" => set(&mut name, span, text(KNOWN, span, input)?),
                "version" => {
                    let number = value(KNOWN, span, input, "a number", LitInt::parse)?;
                    set(&mut version, span, number)
                }
                "crate" => {
                    let path = value(KNOWN, span, input, "a path", Path::parse_mod_style)?;
                    set(&mut krate, span, path)
                }
                _ => Err(unknown(KNOWN, &key)),
            }
        });
    }
    // These errors come first, because a name that failed to parse would be reported as missing.
    errors.finish()?;

    // The name is not derived from the type's, because renaming a type must not split a cluster.
    let name = name.ok_or_else(|| {
        let what = "a remote message needs a name that is the same on all nodes: add \
                    `#[remote(name = \"chat/room\")]`";
        Error::new(item.ident.span(), what)
    })?;
    let wire_type = WireType::new(name, version, &facade(krate.as_ref()), &item.generics)?;
    Ok(wire_type.implement(&item.ident))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_reported_with_their_remedy() {
        for (item, remedy) in [
            ("struct Ping;", "add `#[remote(name"),
            (
                r#"#[remote = "ping"] struct Ping;"#,
                "the arguments of `remote`",
            ),
            (
                r#"#[remote(name = "ping")] struct Ping<T>(T);"#,
                "use concrete types",
            ),
        ] {
            let error = expand(item.parse().unwrap()).unwrap_err().to_string();
            assert!(error.contains(remedy), "{error}");
        }
    }
}
