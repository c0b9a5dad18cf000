//! `#[derive(EntityKey)]`.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Attribute, Data, DeriveInput, Error, Path, Result, ext::IdentExt};

use crate::{
    arguments::{facade, key, read_list, set, unknown, value},
    errors::Errors,
};

const KNOWN: &str = "the only argument of `entity_key` is `crate = path`";

/// Generates `Display` and `FromStr` for a key, whose text is its escaped fields joined by `/`.
/// Each field but the last also gets a `<field>_prefix` function, which returns the start of all
/// keys with the given leading fields.
pub(crate) fn expand(item: TokenStream) -> Result<TokenStream> {
    let DeriveInput {
        attrs,
        ident,
        vis,
        generics,
        data,
    } = syn::parse2(item)?;
    // Every unsupported type yields no fields, so that one error covers them all. That includes a
    // tuple struct, whose fields have no names.
    let (fields, types): (Vec<_>, Vec<_>) = match data {
        Data::Struct(data) if generics.params.is_empty() => data
            .fields
            .into_iter()
            .filter_map(|field| Some((field.ident?, field.ty)))
            .unzip(),
        _ => Default::default(),
    };
    if fields.is_empty() {
        let what = "a derived key is a struct with named fields and no generics; for any other \
            type, implement `Display` and `FromStr`";
        return Err(Error::new(ident.span(), what));
    }
    let krate = facade(crate_of(&attrs)?.as_ref());
    let app = quote!(#krate::app);
    let parts = quote!(#krate::app::key_parts);
    let names: Vec<_> = fields
        .iter()
        .map(|field| field.unraw().to_string())
        .collect();

    // The empty last part ends each prefix with the separator, so the prefix for `a` does not match
    // the keys of `ab`.
    let prefixes = (1..fields.len()).map(|count| {
        let fields = &fields[..count];
        let types = &types[..count];
        let last = &names[count - 1];
        let function = format_ident!("{last}_prefix");
        let doc = format!(" Returns the start of all keys of one `{last}`.");
        quote! {
            #[doc = #doc]
            #vis fn #function(#(#fields: impl #app::IntoKey<#types>),*) -> ::std::string::String {
                #parts::join(&[#(&#app::IntoKey::<#types>::into_text(#fields),)* &""])
            }
        }
    });
    let indexes = 0..fields.len();
    Ok(quote! {
        #[allow(dead_code, unreachable_pub)]
        impl #ident {
            #(#prefixes)*
        }

        impl ::core::fmt::Display for #ident {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                f.write_str(&#parts::join(&[#(&self.#fields),*]))
            }
        }

        impl ::core::str::FromStr for #ident {
            type Err = #app::KeyError;

            fn from_str(text: &str) -> ::core::result::Result<Self, Self::Err> {
                let parts = #parts::split(text, &[#(#names),*])?;
                ::core::result::Result::Ok(Self {
                    #(#fields: #parts::parse(parts[#indexes], #names)?,)*
                })
            }
        }
    })
}

/// Returns the path in `#[entity_key(crate = path)]`.
fn crate_of(attributes: &[Attribute]) -> Result<Option<Path>> {
    let mut krate = None;
    let mut errors = Errors::default();
    let is_ours = |attribute: &&Attribute| attribute.path().is_ident("entity_key");
    for attribute in attributes.iter().filter(is_ours) {
        let list = attribute.meta.require_list();
        let list = list.map_err(|error| Error::new(error.span(), KNOWN))?;
        read_list(list.tokens.clone(), &mut errors, |input| {
            let key = key(KNOWN, input)?;
            if key != "crate" {
                return Err(unknown(KNOWN, &key));
            }
            let path = value(KNOWN, key.span(), input, "a path", Path::parse_mod_style)?;
            set(&mut krate, key.span(), path)
        });
    }
    errors.finish().map(|()| krate)
}
