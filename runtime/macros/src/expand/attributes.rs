//! Copies the user's attributes to the generated code.
//!
//! A macro cannot evaluate a `cfg_attr`, so an attribute inside one is copied with its condition.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote;
use syn::{
    AttrStyle, Attribute, Expr, ExprLit, Ident, Lit, LitStr, Meta, MetaNameValue, Result, Token,
    parse::ParseStream, punctuated::Punctuated,
};

/// One attribute, and the conditions of the `cfg_attr`s around it.
struct Found {
    attribute: Attribute,
    conditions: Vec<TokenStream>,
}

impl Found {
    fn copy(&self) -> TokenStream {
        let attribute = &self.attribute;
        if self.conditions.is_empty() {
            return quote!(#attribute);
        }
        let meta = &attribute.meta;
        self.replaced_by(&quote!(#meta))
    }

    /// Returns an attribute with this content, which applies under the same conditions.
    fn replaced_by(&self, content: &TokenStream) -> TokenStream {
        let conditions = &self.conditions;
        if conditions.is_empty() {
            quote!(#[#content])
        } else {
            quote!(#[cfg_attr(all(#(#conditions),*), #content)])
        }
    }

    /// Returns the tokens in the attribute's parentheses.
    fn arguments(&self) -> Option<&TokenStream> {
        Some(&self.attribute.meta.require_list().ok()?.tokens)
    }
}

/// Returns the attributes that have one of these names, including those inside a `cfg_attr`.
fn find(attributes: &[Attribute], names: &[&str]) -> Vec<Found> {
    let mut found = Vec::new();
    for attribute in attributes {
        if names.iter().any(|name| attribute.path().is_ident(name)) {
            found.push(Found {
                // An inner attribute is copied as an outer one, in front of the generated item.
                attribute: Attribute {
                    style: AttrStyle::Outer,
                    ..attribute.clone()
                },
                conditions: Vec::new(),
            });
            continue;
        }

        // The compiler reports a malformed `cfg_attr` at the user's own item.
        if attribute.path().is_ident("cfg_attr")
            && let Ok(cfg_attr) = attribute.parse_args_with(CfgAttr::parse)
        {
            let inner = cfg_attr.contents.into_iter().map(|meta| Attribute {
                meta,
                ..attribute.clone()
            });
            for mut one in find(&inner.collect::<Vec<_>>(), names) {
                one.conditions.push(cfg_attr.condition.clone());
                found.push(one);
            }
        }
    }
    found
}

/// The arguments of a `cfg_attr`.
struct CfgAttr {
    condition: TokenStream,
    contents: Punctuated<Meta, Token![,]>,
}

impl CfgAttr {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        // A condition is not always a `Meta`: it can be `true`.
        let mut condition = TokenStream::new();
        while !input.peek(Token![,]) {
            condition.extend([input.parse::<TokenTree>()?]);
        }
        input.parse::<Token![,]>()?;

        let contents = Punctuated::parse_terminated(input)?;
        Ok(Self {
            condition,
            contents,
        })
    }
}

/// Returns the attributes that have one of these names.
pub(crate) fn selected(attributes: &[Attribute], names: &[&str]) -> TokenStream {
    find(attributes, names).iter().map(Found::copy).collect()
}

/// Returns the `cfg` conditions that must all hold for an item with these attributes to exist.
pub(super) fn conditions_of_item(attributes: &[Attribute]) -> Vec<TokenStream> {
    let condition = |cfg: &Found| {
        // The arguments have their own `all`, because they can end with a comma.
        let arguments = cfg.arguments()?;
        let around = &cfg.conditions;
        Some(quote!(any(not(all(#(#around),*)), all(#arguments))))
    };
    let cfgs = find(attributes, &["cfg"]);
    cfgs.iter().filter_map(condition).collect()
}

/// Returns the attributes of a block or a method that also apply to the code generated from it: its
/// `cfg`s, and the lints that it allows.
///
/// An `expect` becomes an `allow`, because the lint may not occur in the generated code.
pub(crate) fn inherited(attributes: &[Attribute]) -> TokenStream {
    let mut inherited = selected(attributes, &["cfg"]);
    for level in find(attributes, &["allow", "expect"]) {
        let lints = level.arguments();
        inherited.extend(lints.map(|lints| level.replaced_by(&quote!(allow(#lints)))));
    }
    inherited
}

/// Returns a method's documentation, with links from `Self` redirected to `owner`. A method that is
/// undocumented in some configuration gets a line that refers to it.
pub(crate) fn copied_doc(attributes: &[Attribute], owner: &Ident, method: &Ident) -> TokenStream {
    let docs = find(attributes, &["doc"]);
    let mut copied = TokenStream::new();
    if docs.iter().all(|doc| !doc.conditions.is_empty()) {
        let line = format!(" See `{owner}::{method}`.");
        copied.extend(quote!(#[doc = #line]));
    }

    copied.extend(docs.iter().map(|doc| match text(&doc.attribute) {
        Some(line) if line.value().contains("Self::") => {
            let line = line.value().replace("Self::", &format!("{owner}::"));
            doc.replaced_by(&quote!(doc = #line))
        }
        _ => doc.copy(),
    }));
    copied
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
