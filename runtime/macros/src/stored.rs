//! `#[derive(Stored)]`.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{
    Attribute, Data, DeriveInput, Error, Expr, ExprLit, Ident, Lit, LitInt, LitStr, Meta,
    MetaNameValue, Path, Result, Token, Type, Variant,
    ext::IdentExt,
    parenthesized,
    parse::{Parse, ParseStream},
    parse_quote,
    punctuated::Punctuated,
    spanned::Spanned,
    token::Paren,
};

use crate::{
    arguments::{facade, key, read_list, set, text, unknown, value},
    errors::Errors,
    types::bare,
};

const KNOWN: &str = "the arguments of `stored` are `name = \"order\"`, `version = 2`, \
    `from(1 = OrderV1, ..)`, `drops(\"field\", ..)` and `crate = path`";

/// Separates the name of an enum from the name of its variant. `cbor::check_format` relies on it.
const SEPARATOR: &str = "::";

#[derive(Default)]
struct Arguments {
    name: Option<LitStr>,
    version: Option<u32>,
    from: Vec<OtherVersion>,
    drops: Vec<LitStr>,
    krate: Option<Path>,
}

/// `1 = OrderV1`
struct OtherVersion {
    version: u32,
    span: Span,
    ty: Type,
}

impl Parse for OtherVersion {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let span = input.span();
        let version = version(input).map_err(|_| {
            Error::new(span, "expected a version and its type: `from(1 = OrderV1)`")
        })?;
        let ty = value(KNOWN, span, input, "a type", Type::parse)?;
        Ok(Self { version, span, ty })
    }
}

fn version(input: ParseStream<'_>) -> Result<u32> {
    input.parse::<LitInt>()?.base10_parse()
}

impl Arguments {
    fn parse_one(&mut self, input: ParseStream<'_>) -> Result<()> {
        let key = key(KNOWN, input)?;
        let span = key.span();

        match key.to_string().as_str() {
            "name" => {
                let name = text(KNOWN, span, input)?;
                if name.value().contains(SEPARATOR) {
                    let what = "a name cannot contain `::`, which precedes the name of a variant";
                    return Err(Error::new(name.span(), what));
                }
                set(&mut self.name, span, name)
            }
            "version" => {
                let version = value(KNOWN, span, input, "a number that fits a `u32`", version)?;
                set(&mut self.version, span, version)
            }

            // Unlike the other keys, the two lists may be repeated, and their entries accumulate.
            "from" if input.peek(Paren) => {
                let list;
                parenthesized!(list in input);
                let others = list.parse_terminated(OtherVersion::parse, Token![,])?;
                self.from.extend(others);
                Ok(())
            }
            "from" => Err(Error::new(
                span,
                "list the versions in parentheses: `from(1 = OrderV1)`",
            )),
            "drops" if input.peek(Paren) => {
                let list;
                parenthesized!(list in input);
                let fields = list.parse_terminated(<LitStr as Parse>::parse, Token![,])?;
                self.drops.extend(fields);
                Ok(())
            }
            "drops" => Err(Error::new(
                span,
                "list the fields in parentheses: `drops(\"fax\")`",
            )),

            "crate" => {
                let path = value(KNOWN, span, input, "a path", Path::parse_mod_style)?;
                set(&mut self.krate, span, path)
            }
            _ => Err(unknown(KNOWN, &key)),
        }
    }
}

/// Returns the implementation, after the errors if there are any. The implementation keeps the
/// compiler from reporting each use of the type as another error.
pub(crate) fn expand(item: TokenStream) -> TokenStream {
    let item: DeriveInput = match syn::parse2(item) {
        Ok(item) => item,
        Err(error) => return error.into_compile_error(),
    };
    let mut errors = Errors::default();
    let arguments = read(&item, &mut errors);
    let implementation = implement(&item, &arguments);
    let error = errors.finish().err().map(Error::into_compile_error);
    quote!(#error #implementation)
}

/// Reads the `#[stored(..)]` attributes, and adds their mistakes to `errors`. The result may lack
/// the name or the version in that case.
fn read(item: &DeriveInput, errors: &mut Errors) -> Arguments {
    let mut arguments = Arguments::default();
    for attribute in item.attrs.iter().filter(is_stored) {
        if let Some(list) = errors.keep(attribute.meta.require_list()) {
            read_list(list.tokens.clone(), errors, |input| {
                arguments.parse_one(input)
            });
        }
    }

    // After a syntax error, a key may be missing only because it could not be parsed.
    if errors.is_empty() && (arguments.name.is_none() || arguments.version.is_none()) {
        let what = "a stored type needs a name and a version that do not depend on its Rust name: \
            write `#[stored(name = \"order\", version = 1)]`";
        match item.attrs.iter().find(is_stored) {
            Some(attribute) => errors.at(attribute, what),
            None => errors.at(&item.ident, what),
        }
    }

    // A version can have only one type, and the current version already has this one. Duplicates
    // are also removed, so that the generated code causes no further errors.
    let mut seen: Vec<_> = arguments.version.into_iter().collect();
    arguments.from.retain(|other| {
        let is_new = !seen.contains(&other.version);
        if !is_new {
            let what = format!("version {} already has a type", other.version);
            errors.add(Error::new(other.span, what));
        }
        seen.push(other.version);
        is_new
    });

    // The compiler accepts the attribute on fields and variants, where it would have no effect.
    for attribute in inner_attributes(item).into_iter().filter(is_stored) {
        let what = "`stored` goes on the type: name a variant or a field with \
            `#[serde(rename = \"..\")]`";
        errors.at(attribute, what);
    }
    arguments
}

/// Returns the attributes of all variants and fields.
fn inner_attributes(item: &DeriveInput) -> Vec<&Attribute> {
    match &item.data {
        Data::Struct(data) => data.fields.iter().flat_map(|field| &field.attrs).collect(),
        Data::Enum(data) => {
            let variants = data.variants.iter();
            let fields = variants.clone().flat_map(|variant| &variant.fields);
            let of_variants = variants.flat_map(|variant| &variant.attrs);
            of_variants
                .chain(fields.flat_map(|field| &field.attrs))
                .collect()
        }
        Data::Union(_) => Vec::new(),
    }
}

fn is_skip(attribute: &Attribute) -> bool {
    let has = |key| find(&attribute.meta, key).is_some();
    attribute.path().is_ident("serde")
        && (has("skip") || has("skip_serializing") && has("skip_deserializing"))
}

fn is_stored(attribute: &&Attribute) -> bool {
    attribute.path().is_ident("stored")
}

/// Generates `impl Stored`, which encodes the value as CBOR. `decode` accepts the current version
/// and those in `from(..)`, which it converts with `TryFrom`.
fn implement(item: &DeriveInput, arguments: &Arguments) -> TokenStream {
    let krate = facade(arguments.krate.as_ref());
    let actor = quote!(#krate::persistence::actor);
    let result = quote!(::core::result::Result);

    // The name or the version is missing only after `read` has reported an error.
    let name = arguments.name.as_ref().map(LitStr::value);
    let name = name.unwrap_or_default();
    let current = arguments.version.unwrap_or(u32::MAX);
    // The format is the name and the version that are stored with a value. For an enum, the name
    // includes the variant, as serde names it.
    let format = match &item.data {
        Data::Enum(data) => {
            let rule = serde_name(&item.attrs, "rename_all");
            let arms = data.variants.iter().map(|variant| {
                let stored = format!(
                    "{name}{SEPARATOR}{}",
                    variant_name(variant, rule.as_deref())
                );
                let variant = &variant.ident;
                quote!(Self::#variant { .. } => (#stored, #current),)
            });
            quote!(match *self { #(#arms)* })
        }
        _ => quote!((#name, #current)),
    };

    // A version that is listed with this type itself needs no conversion. It is decoded like the
    // current version.
    let is_self = |ty: &Type| matches!(bare(ty), Type::Path(it) if it.path.is_ident("Self") || it.path.is_ident(&item.ident));
    let converted = arguments.from.iter().filter(|other| !is_self(&other.ty));
    let converted_versions = converted.clone().map(|other| other.version);
    // `drops` lists the stored fields that are ignored on purpose. Any other field that the type
    // does not have is logged, and kept for the next write.
    let drops = &arguments.drops;
    let input = quote!(bytes, #name, &[#(#drops),*]);
    // Fields that serde skips exist only in memory, so a decoded copy lacks their values.
    let has_skipped_fields = inner_attributes(item).into_iter().any(is_skip);
    let conversion_arms = converted.map(|OtherVersion { version, ty, .. }| {
        let convert = quote_spanned!(ty.span()=> <Self as ::core::convert::TryFrom<#ty>>::try_from);
        let decode = quote!(#actor::cbor::internal::decode_former::<#ty>);
        quote!(#version => {
            let (former, unknown) = #decode(#input)?;
            #result::Ok((#convert(former)?, unknown))
        })
    });
    let versions = arguments.from.iter().map(|other| other.version);
    let ident = &item.ident;
    // A generic type implements the serde traits only for some of its parameters, so the
    // implementation is limited to those.
    let mut generics = item.generics.clone();
    if !generics.params.is_empty() {
        let serde = quote!(#krate::__private::serde);
        let bound = parse_quote!(Self: #serde::Serialize + #serde::de::DeserializeOwned);
        generics.make_where_clause().predicates.push(bound);
    }
    let (bounds, params, where_clause) = generics.split_for_impl();
    quote! {
        #[automatically_derived]
        #[allow(deprecated, clippy::all)]
        impl #bounds #actor::Stored for #ident #params #where_clause {
            fn format(&self) -> (&'static str, u32) {
                #format
            }

            fn encode(&self, into: &mut ::std::vec::Vec<u8>) -> #result<(), #actor::CodecError> {
                #actor::cbor::encode_checked::<#ident #params>(self, into)
            }

            fn decode(name: &str, version: u32, bytes: &[u8]) -> #result<Self, #actor::CodecError> {
                #result::Ok(<Self as #actor::Stored>::decode_keeping(name, version, bytes)?.0)
            }

            fn decode_keeping(
                name: &str,
                version: u32,
                bytes: &[u8],
            ) -> #result<(Self, ::core::option::Option<#actor::UnknownFields>), #actor::CodecError> {
                #actor::cbor::check_format((name, version), #name, &[#(#versions,)* #current])?;
                match version {
                    #(#conversion_arms)*
                    _ => #actor::cbor::internal::decode_keeping::<#ident #params>(#input),
                }
            }

            const HAS_SKIPPED_FIELDS: bool = #has_skipped_fields;

            fn encode_and_decode(
                &self,
                into: &mut ::std::vec::Vec<u8>,
            ) -> #result<Self, #actor::CodecError> {
                #actor::cbor::internal::round_trip::<#ident #params>(self, into)
            }

            fn field_missing_in(
                &self,
                version: u32,
                bytes: &[u8],
            ) -> ::core::option::Option<::std::string::String> {
                match version {
                    #(#converted_versions => ::core::option::Option::None,)*
                    _ => #actor::cbor::internal::added_field::<#ident #params>(self, bytes),
                }
            }
        }
    }
}

/// Returns the name under which serde serializes a variant. `rule` is the enum's `rename_all`.
fn variant_name(variant: &Variant, rule: Option<&str>) -> String {
    serde_name(&variant.attrs, "rename").unwrap_or_else(|| renamed(&variant.ident, rule))
}

fn renamed(variant: &Ident, rule: Option<&str>) -> String {
    let name = variant.unraw().to_string();
    let words = |separator: char| {
        let mut words = String::new();
        for (at, letter) in name.char_indices() {
            if at > 0 && letter.is_uppercase() {
                words.push('_');
            }
            words.push(letter.to_ascii_lowercase());
        }
        words.replace('_', &separator.to_string())
    };
    match rule {
        Some("lowercase") => name.to_ascii_lowercase(),
        Some("UPPERCASE") => name.to_ascii_uppercase(),
        Some("camelCase") => {
            let mut letters = name.chars();
            let first = letters.next().map(|first| first.to_ascii_lowercase());
            first.into_iter().chain(letters).collect()
        }
        Some("snake_case") => words('_'),
        Some("SCREAMING_SNAKE_CASE") => words('_').to_ascii_uppercase(),
        Some("kebab-case") => words('-'),
        Some("SCREAMING-KEBAB-CASE") => words('-').to_ascii_uppercase(),
        _ => name,
    }
}

fn find(list: &Meta, key: &str) -> Option<Meta> {
    let parser = Punctuated::<Meta, Token![,]>::parse_terminated;
    let list = list.require_list().ok()?.parse_args_with(parser).ok()?;
    list.into_iter().find(|meta| meta.path().is_ident(key))
}

/// Returns the text of `#[serde(key = "text")]` or `#[serde(key(serialize = "text"))]`. Serde
/// reports malformed attributes.
fn serde_name(attributes: &[Attribute], key: &str) -> Option<String> {
    let attributes = attributes.iter().filter(|a| a.path().is_ident("serde"));
    let found = attributes.filter_map(|a| find(&a.meta, key)).next_back()?;
    match find(&found, "serialize").unwrap_or(found) {
        Meta::NameValue(MetaNameValue {
            value:
                Expr::Lit(ExprLit {
                    lit: Lit::Str(text),
                    ..
                }),
            ..
        }) => Some(text.value()),
        _ => None,
    }
}
