//! What stands in the parentheses of `#[actor(..)]`.

use proc_macro2::{Span, TokenStream, TokenTree};
use syn::{
    Error, Ident, Path, Result, Token, Type, Visibility, parenthesized,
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
}

const KNOWN: &str = "the arguments of `actor` are `message = Name`, `client = Name`, `error = Type`, `vis = pub`, \
     `derive(Trait, ..)` and `crate = path`";

impl Arguments {
    /// Those that are good, and what is wrong with the others.
    pub(crate) fn read(tokens: TokenStream) -> (Self, Errors) {
        let (mut arguments, mut errors) = (Self::default(), Errors::default());
        let read = |input: ParseStream<'_>| {
            while !input.is_empty() {
                let one = arguments.parse_one(input);
                if errors.keep(one).is_none() {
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
        (arguments, errors)
    }

    fn parse_one(&mut self, input: ParseStream<'_>) -> Result<()> {
        if input.peek(Token![crate]) {
            let span = input.parse::<Token![crate]>()?.span;
            let path = value(span, input, "a path", Path::parse_mod_style)?;
            return set(&mut self.krate, span, path);
        }
        let name: Ident = input
            .parse()
            .map_err(|error| Error::new(error.span(), KNOWN))?;
        let span = name.span();
        let a_name = "a name, without quotes and not reserved";
        match name.to_string().as_str() {
            "message" => {
                let message = value(span, input, a_name, Ident::parse)?;
                set(&mut self.message, span, message)
            }
            "client" => {
                let client = value(span, input, a_name, Ident::parse)?;
                set(&mut self.client, span, client)
            }
            "error" => {
                let error = value(span, input, "a type", Type::parse)?;
                set(&mut self.error, span, error)
            }
            "vis" => {
                let vis = value(span, input, "`pub`, or `pub(crate)`", visibility)?;
                set(&mut self.vis, span, vis)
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
            other => Err(Error::new(
                span,
                format!("unknown argument `{other}`: {KNOWN}"),
            )),
        }
    }
}

/// What comes behind `=`. `what` says what that has to be.
fn value<T>(
    span: Span,
    input: ParseStream<'_>,
    what: &str,
    parse: fn(ParseStream<'_>) -> Result<T>,
) -> Result<T> {
    if input.parse::<Token![=]>().is_err() || input.is_empty() {
        return Err(Error::new(
            span,
            format!("this argument needs a value: {KNOWN}"),
        ));
    }
    parse(input).map_err(|error| Error::new(error.span(), format!("this has to be {what}")))
}

fn visibility(input: ParseStream<'_>) -> Result<Visibility> {
    match input.peek(Token![pub]) {
        true => input.parse(),
        false => Err(input.error("no visibility")),
    }
}

fn set<T>(slot: &mut Option<T>, span: Span, value: T) -> Result<()> {
    match slot.replace(value) {
        None => Ok(()),
        Some(_) => Err(Error::new(
            span,
            "this argument is given twice: leave one out",
        )),
    }
}

/// To the next argument, behind one that is wrong.
fn skip_to_comma(input: ParseStream<'_>) -> Result<()> {
    while !input.is_empty() && !input.peek(Token![,]) {
        input.parse::<TokenTree>()?;
    }
    Ok(())
}
