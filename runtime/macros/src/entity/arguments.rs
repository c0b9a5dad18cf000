//! The arguments of `#[entity(..)]` and of `#[command(..)]`.

use std::num::NonZeroU64;

use proc_macro2::{Span, TokenStream};
use syn::{
    Attribute, Error, Expr, Ident, LitBool, LitInt, LitStr, Path, Result, Token, Type,
    parse::{Parse, ParseStream},
    parse_quote_spanned,
};

use crate::{
    arguments::{key, read_list, set, text, unknown, value},
    errors::Errors,
};

const OF_ENTITY: &str = "the arguments of `entity` are `name = \"orders\"`, `key = Type`, \
    `event = Type`, `rollback_on_err = false`, `snapshot_every = 100`, \
    `snapshots = expression`, `repeatable`, `command = Name`, `client = Name` and `crate = path`";

const OF_COMMAND: &str = "the arguments of `command` are `name = \"..\"`, `alias = \"..\"`, \
    `rollback_on_err = false` and, on a parameter, `default` or `default = expression`";

/// The arguments of `#[entity(..)]`. After [`Self::read`], `name` and `key` are present.
#[derive(Default)]
pub(super) struct Arguments {
    pub(super) name: Option<LitStr>,
    pub(super) key: Option<Type>,
    pub(super) event: Option<Type>,
    pub(super) rollback_on_err: Option<LitBool>,
    pub(super) repeatable: Option<()>,
    pub(super) snapshots: Option<(Span, Snapshots)>,
    pub(super) command: Option<Ident>,
    pub(super) client: Option<Ident>,
    pub(super) krate: Option<Path>,
}

pub(super) enum Snapshots {
    Every(LitInt),
    Policy(Expr),
}

impl Arguments {
    /// Returns `None` if an argument is invalid or missing.
    pub(super) fn read(tokens: TokenStream, errors: &mut Errors) -> Option<Self> {
        let mut arguments = Self::default();
        read_list(tokens, errors, |input| arguments.parse_one(input));
        if !errors.is_empty() {
            return None;
        }
        if arguments.name.is_none() || arguments.key.is_none() {
            let what = "an entity needs the name under which it is stored, and the type of its \
                key: write `entity(name = \"orders\", key = u64)`";
            errors.add(Error::new(Span::call_site(), what));
        }
        if let (Some((span, _)), None) = (&arguments.snapshots, &arguments.event) {
            let what = "a state-stored entity needs no snapshots: remove this, or add \
                `event = Type` to store events";
            errors.add(Error::new(*span, what));
        }
        errors.is_empty().then_some(arguments)
    }

    fn parse_one(&mut self, input: ParseStream<'_>) -> Result<()> {
        let key = key(OF_ENTITY, input)?;
        let span = key.span();

        // The key determines how its value is parsed, so these run only on demand.
        let ty = || value(OF_ENTITY, span, input, "a type", Type::parse);
        let ident = || {
            value(
                OF_ENTITY,
                span,
                input,
                "a name without quotes",
                Ident::parse,
            )
        };

        match key.to_string().as_str() {
            "name" => set(&mut self.name, span, text(OF_ENTITY, span, input)?),
            "key" => set(&mut self.key, span, ty()?),
            "event" => set(&mut self.event, span, ty()?),
            "repeatable" if input.peek(Token![=]) => {
                Err(Error::new(span, format!("`{key}` takes no value")))
            }
            "rollback_on_err" => set(
                &mut self.rollback_on_err,
                span,
                flag(OF_ENTITY, span, input)?,
            ),
            "repeatable" => set(&mut self.repeatable, span, ()),
            "command" => set(&mut self.command, span, ident()?),
            "client" => set(&mut self.client, span, ident()?),

            // Both keys set the same field, so using both is reported as a duplicate.
            "snapshot_every" => {
                let events = value(OF_ENTITY, span, input, "a number above 0", positive)?;
                set(&mut self.snapshots, span, (span, Snapshots::Every(events)))
            }
            "snapshots" => {
                let policy = value(OF_ENTITY, span, input, "an expression", Expr::parse)?;
                set(&mut self.snapshots, span, (span, Snapshots::Policy(policy)))
            }

            "crate" => {
                let path = value(OF_ENTITY, span, input, "a path", Path::parse_mod_style)?;
                set(&mut self.krate, span, path)
            }
            _ => Err(unknown(OF_ENTITY, &key)),
        }
    }
}

/// Reads the value of a flag, which is `true` if it has none.
fn flag(usage: &str, span: Span, input: ParseStream<'_>) -> Result<LitBool> {
    if input.peek(Token![=]) {
        value(usage, span, input, "`true` or `false`", LitBool::parse)
    } else {
        Ok(LitBool::new(true, span))
    }
}

fn positive(input: ParseStream<'_>) -> Result<LitInt> {
    let number: LitInt = input.parse()?;
    number.base10_parse::<NonZeroU64>()?;
    Ok(number)
}

/// The `#[command(..)]` attributes of a method or a parameter.
#[derive(Default)]
pub(super) struct Options {
    /// The first attribute, if there is one.
    pub(super) attribute: Option<Attribute>,
    pub(super) name: Option<LitStr>,
    pub(super) aliases: Vec<LitStr>,
    pub(super) default: Option<DefaultValue>,
    pub(super) rollback_on_err: Option<LitBool>,
}

pub(super) struct DefaultValue {
    pub(super) expression: Expr,
    /// Whether the user wrote the expression.
    pub(super) is_explicit: bool,
}

impl Options {
    /// Removes the `command` attributes from `attributes`.
    pub(super) fn take(attributes: &mut Vec<Attribute>, errors: &mut Errors) -> Self {
        let mut options = Self::default();
        for attribute in attributes.extract_if(.., |a| a.path().is_ident("command")) {
            match attribute.meta.require_list() {
                Ok(list) => read_list(list.tokens.clone(), errors, |i| options.parse_one(i)),
                Err(_) => errors.at(&attribute, OF_COMMAND),
            }
            options.attribute.get_or_insert(attribute);
        }
        options
    }

    fn parse_one(&mut self, input: ParseStream<'_>) -> Result<()> {
        let key = key(OF_COMMAND, input)?;
        let span = key.span();
        match key.to_string().as_str() {
            "name" => set(&mut self.name, span, text(OF_COMMAND, span, input)?),
            "alias" => text(OF_COMMAND, span, input).map(|alias| self.aliases.push(alias)),
            "rollback_on_err" => set(
                &mut self.rollback_on_err,
                span,
                flag(OF_COMMAND, span, input)?,
            ),
            "default" => {
                let is_explicit = input.peek(Token![=]);
                let expression = if is_explicit {
                    value(OF_COMMAND, span, input, "an expression", Expr::parse)?
                } else {
                    parse_quote_spanned!(span=> ::core::default::Default::default())
                };
                set(
                    &mut self.default,
                    span,
                    DefaultValue {
                        expression,
                        is_explicit,
                    },
                )
            }
            _ => Err(unknown(OF_COMMAND, &key)),
        }
    }
}
