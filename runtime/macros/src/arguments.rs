//! The arguments of `#[actor(..)]`, and the parsers that the other macros share with it.

use proc_macro2::{Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{
    Error, Ident, LitInt, LitStr, Path, Result, Token, Type, Visibility,
    ext::IdentExt,
    parenthesized,
    parse::{Parse, ParseStream, Parser},
    punctuated::Punctuated,
    token::Paren,
};

use crate::errors::Errors;

/// The arguments, each as it was given.
#[derive(Default)]
pub(crate) struct Arguments {
    pub(crate) message: Option<Ident>,
    pub(crate) client: Option<Ident>,
    pub(crate) error: Option<Type>,
    pub(crate) vis: Option<Visibility>,
    pub(crate) derive: Option<Punctuated<Path, Token![,]>>,
    pub(crate) krate: Option<Path>,
    pub(crate) remote: Option<LitStr>,
    pub(crate) version: Option<LitInt>,
}

const KNOWN: &str = "the arguments of `actor` are `message = Name`, `client = Name`, `error = Type`, `vis = pub`, \
     `derive(Trait, ..)`, `remote = \"name\"`, `version = 1` and `crate = path`";

impl Arguments {
    /// Returns the valid arguments, and the errors of the invalid ones.
    pub(crate) fn read(tokens: TokenStream) -> (Self, Errors) {
        let mut arguments = Self::default();
        let mut errors = Errors::default();
        read_list(tokens, &mut errors, |input| arguments.parse_one(input));
        (arguments, errors)
    }

    fn parse_one(&mut self, input: ParseStream<'_>) -> Result<()> {
        // `crate` is a keyword, so it does not parse as an `Ident` like the other names.
        if input.peek(Token![crate]) {
            let span = input.parse::<Token![crate]>()?.span;
            let path = value(KNOWN, span, input, "a path", Path::parse_mod_style)?;
            return set(&mut self.krate, span, path);
        }

        let name: Ident = input
            .parse()
            .map_err(|error| Error::new(error.span(), KNOWN))?;
        let span = name.span();

        let a_name = "a name, without quotes and not reserved";
        match name.to_string().as_str() {
            "message" => {
                let message = value(KNOWN, span, input, a_name, Ident::parse)?;
                set(&mut self.message, span, message)
            }
            "client" => {
                let client = value(KNOWN, span, input, a_name, Ident::parse)?;
                set(&mut self.client, span, client)
            }
            "error" => {
                let error = value(KNOWN, span, input, "a type", Type::parse)?;
                set(&mut self.error, span, error)
            }
            "vis" => {
                let vis = value(KNOWN, span, input, "`pub`, or `pub(crate)`", visibility)?;
                set(&mut self.vis, span, vis)
            }
            "remote" => set(&mut self.remote, span, text(KNOWN, span, input)?),
            "version" => {
                let version = value(KNOWN, span, input, "a number", LitInt::parse)?;
                set(&mut self.version, span, version)
            }
            "derive" if input.peek(Paren) => {
                let traits;
                parenthesized!(traits in input);
                let traits = traits.parse_terminated(Path::parse_mod_style, Token![,])?;
                set(&mut self.derive, span, traits)
            }
            "derive" => Err(Error::new(
                span,
                "the traits stand in parentheses: `derive(Clone, Debug)`",
            )),
            _ => Err(unknown(KNOWN, &name)),
        }
    }
}

/// Calls `parse_one` for each element of a comma-separated list, and continues after an error.
pub(crate) fn read_list(
    tokens: TokenStream,
    errors: &mut Errors,
    mut parse_one: impl FnMut(ParseStream<'_>) -> Result<()>,
) {
    let read = |input: ParseStream<'_>| {
        while !input.is_empty() {
            if errors.keep(parse_one(input)).is_none() {
                skip_to_comma(input)?;
            }
            if !input.is_empty() && input.parse::<Token![,]>().is_err() {
                errors.add(input.error("a comma is missing before this"));
                if !input.peek(Ident) {
                    skip_to_comma(input)?;
                }
            }
        }
        Ok(())
    };
    let read = read.parse2(tokens);
    errors.keep(read);
}

/// Parses the name of an argument, which can be a keyword. `known` lists the valid arguments.
pub(crate) fn key(known: &str, input: ParseStream<'_>) -> Result<Ident> {
    Ident::parse_any(input).map_err(|error| Error::new(error.span(), known))
}

pub(crate) fn unknown(known: &str, key: &Ident) -> Error {
    Error::new(key.span(), format!("unknown argument `{key}`: {known}"))
}

/// Parses `= "text"`, where the text is not empty.
pub(crate) fn text(known: &str, span: Span, input: ParseStream<'_>) -> Result<LitStr> {
    let text = value(
        known,
        span,
        input,
        "a string in quotes",
        <LitStr as Parse>::parse,
    )?;
    if text.value().is_empty() {
        Err(Error::new(text.span(), "a name cannot be empty"))
    } else {
        Ok(text)
    }
}

/// Returns the path of the facade.
pub(crate) fn facade(krate: Option<&Path>) -> TokenStream {
    krate.map_or_else(|| quote!(::treewarden), ToTokens::to_token_stream)
}

/// Parses `= value`. `what` describes a valid value, and `known` lists the valid arguments.
pub(crate) fn value<T>(
    known: &str,
    span: Span,
    input: ParseStream<'_>,
    what: &str,
    parse: fn(ParseStream<'_>) -> Result<T>,
) -> Result<T> {
    if input.parse::<Token![=]>().is_err() || input.is_empty() {
        return Err(Error::new(
            span,
            format!("this argument needs a value: {known}"),
        ));
    }
    parse(input).map_err(|error| Error::new(error.span(), format!("this has to be {what}")))
}

fn visibility(input: ParseStream<'_>) -> Result<Visibility> {
    if input.peek(Token![pub]) {
        input.parse()
    } else {
        Err(input.error("no visibility"))
    }
}

pub(crate) fn set<T>(slot: &mut Option<T>, span: Span, value: T) -> Result<()> {
    match slot.replace(value) {
        None => Ok(()),
        Some(_) => Err(Error::new(
            span,
            "this argument is given twice: leave one out",
        )),
    }
}

/// Skips the rest of an invalid argument, up to the next comma.
fn skip_to_comma(input: ParseStream<'_>) -> Result<()> {
    while !input.is_empty() && !input.peek(Token![,]) {
        input.parse::<TokenTree>()?;
    }
    Ok(())
}
