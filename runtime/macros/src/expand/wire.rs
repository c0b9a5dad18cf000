//! Generates the encoding of a remote actor's messages.
//!
//! The message enum has tuple variants, like that of a local actor. On the wire, each argument has
//! its name, so that a later version can add one. Serde derives that form for two private enums: one
//! that borrows the arguments for encoding, and one that owns them for decoding.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Ident, ext::IdentExt};

use crate::{
    input::{Input, Names},
    method::Method,
    remote::WireType,
};

/// The wire name of an ask's reply. No argument can have this name.
const REPLY: &str = "@";

/// Generates `Serialize`, `Deserialize` and `RemoteMessage` for the message enum.
pub(super) fn expand(input: &Input, wire_type: &WireType) -> TokenStream {
    let Names {
        message, inherited, ..
    } = &input.names;
    let cluster = &wire_type.cluster;
    let remote_message = wire_type.implement(message);

    let mut parts = Parts::default();
    for method in &input.methods {
        parts.add(method, &input.names);
    }
    let Parts {
        borrowed,
        owned,
        to_wire,
        from_wire,
    } = parts;

    // The anonymous constant keeps the two enums and the import out of the user's module. The
    // import is needed because the user's crate may not depend on serde.
    quote! {
        #inherited
        #[allow(clippy::all, dead_code, unreachable_code, unused_imports, unused_variables)]
        const _: () = {
            use #cluster::__private::serde as __serde;

            #[derive(__serde::Serialize)]
            #[serde(crate = "__serde")]
            enum __Borrowed<'message> {
                #borrowed
                // The lifetime needs a use even if no message has an argument.
                #[serde(skip)]
                __Unused(&'message ()),
            }

            #[derive(__serde::Deserialize)]
            // The decoder knows this name.
            #[serde(crate = "__serde", rename = "$methods")]
            enum __Owned {
                #owned
            }

            impl __serde::Serialize for #message {
                #[inline]
                fn serialize<S: __serde::Serializer>(
                    &self,
                    serializer: S,
                ) -> ::core::result::Result<S::Ok, S::Error> {
                    let borrowed: __Borrowed<'_> = match *self { #to_wire };
                    __serde::Serialize::serialize(&borrowed, serializer)
                }
            }

            impl<'de> __serde::Deserialize<'de> for #message {
                #[inline]
                fn deserialize<D: __serde::Deserializer<'de>>(
                    deserializer: D,
                ) -> ::core::result::Result<Self, D::Error> {
                    let owned: __Owned = __serde::Deserialize::deserialize(deserializer)?;
                    ::core::result::Result::Ok(match owned { #from_wire })
                }
            }

            #remote_message
        };
    }
}

/// The variants of the two private enums, and the match arms that convert them.
#[derive(Default)]
struct Parts {
    borrowed: TokenStream,
    owned: TokenStream,
    to_wire: TokenStream,
    from_wire: TokenStream,
}

impl Parts {
    /// Adds the variants and the conversion arms for one message.
    fn add(&mut self, method: &Method, names: &Names) {
        let runtime = &names.runtime;
        let variant = &method.variant;
        let inherited = method.inherited();

        // A `#[tell(local)]` message has no variant on the wire, so its arguments need no serde
        // traits and no other node can send it. An attempt to encode it fails.
        if method.is_local {
            let error = format!("`{}::{}` is marked `local`", names.actor, method.name);
            self.to_wire.extend(quote! {
                #inherited Self::#variant { .. } => {
                    return ::core::result::Result::Err(__serde::ser::Error::custom(#error));
                }
            });
            return;
        }

        let mut keys = wire_names(&method.fields().map(|(name, _)| name).collect::<Vec<_>>());
        let mut types: Vec<TokenStream> = method.fields().map(|(_, ty)| quote!(#ty)).collect();
        if let Some(answer) = method.answer() {
            keys.push(REPLY.to_owned());
            types.push(quote!(#runtime::Reply<#answer>));
        }

        // Numbered fields in braces match both a unit variant and a tuple variant.
        let positions: Vec<_> = (0..keys.len()).map(syn::Index::from).collect();
        let fields: Vec<_> = (0..keys.len())
            .map(|position| format_ident!("field{position}"))
            .collect();

        self.borrowed.extend(quote! {
            #inherited #variant { #(#[serde(rename = #keys)] #fields: &'message #types,)* },
        });
        self.owned.extend(quote! {
            #inherited #variant { #(#[serde(rename = #keys)] #fields: #types,)* },
        });
        self.to_wire.extend(quote! {
            #inherited Self::#variant { #(#positions: ref #fields,)* } => __Borrowed::#variant { #(#fields,)* },
        });
        self.from_wire.extend(quote! {
            #inherited __Owned::#variant { #(#fields,)* } => Self::#variant { #(#positions: #fields,)* },
        });
    }
}

/// Returns the names of a method's arguments on the wire. Marking an argument as unused does not
/// change its name, unless another argument would then have the same one.
fn wire_names(arguments: &[&Ident]) -> Vec<String> {
    let names: Vec<String> = arguments
        .iter()
        .map(|name| name.unraw().to_string())
        .collect();
    let wire_name = |name: &String| {
        let trimmed = name.trim_start_matches('_');
        let equal = names
            .iter()
            .filter(|other| other.trim_start_matches('_') == trimmed);
        if equal.count() > 1 {
            name.clone()
        } else {
            trimmed.to_owned()
        }
    };
    names.iter().map(wire_name).collect()
}
