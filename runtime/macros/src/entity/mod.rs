//! `#[entity]`: reads the block, and checks what concerns more than one method.

mod arguments;
mod command;
mod generate;
mod guidance;

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Error, Ident, ImplItem, Item, ItemImpl, Result};

use self::{arguments::Arguments, command::Command};
use crate::{errors::Errors, types::last_segment};

/// The input of the code generator.
struct Entity {
    ident: Ident,
    /// The user's block, without the `command` attributes.
    block: ItemImpl,
    arguments: Arguments,
    commands: Vec<Command>,
}

/// Returns the code that replaces the block. Valid commands are generated even if others are not,
/// so that the compiler reports each mistake once.
pub(crate) fn expand(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut block = match block(item.clone()) {
        Ok(block) => block,
        Err(error) => {
            let error = error.into_compile_error();
            return quote!(#error #item);
        }
    };

    let mut errors = Errors::default();
    let arguments = Arguments::read(arguments, &mut errors);
    let is_event_sourced = arguments.as_ref().is_some_and(|a| a.event.is_some());
    // This runs even if the arguments are invalid, because it also removes the `command`
    // attributes, which the compiler would report as unknown.
    let commands = commands(&mut block, is_event_sourced, &mut errors);
    let ident = errors.keep(ident(&block, is_event_sourced));

    // After another error, the list may be empty only because a command was rejected.
    if commands.is_empty() && errors.is_empty() {
        let what = "this entity has no commands: a command is a `pub` method that takes `&self` \
            or `&mut self`";
        errors.at(&block.self_ty, what);
    }

    // The block is emitted in any case, so that callers of its methods get no further errors.
    let error = errors.finish().err().map(Error::into_compile_error);
    let (Some(arguments), Some(ident)) = (arguments, ident) else {
        return quote!(#error #block);
    };

    let mut entity = Entity {
        ident,
        block,
        arguments,
        commands,
    };
    // `qualify_contexts` changes the block, so it runs before `generate` emits it. The compiler
    // reports errors in the order of the items, so the clearer errors of `requirements` go first.
    let imports = entity.qualify_contexts();
    let requirements = entity.requirements();
    let generated = entity.generate();
    quote!(#error #imports #requirements #generated)
}

fn block(item: TokenStream) -> Result<ItemImpl> {
    let what = "`entity` goes on an `impl` block of the entity's own methods, `impl Order { .. }`";
    match syn::parse2(item)? {
        Item::Impl(ItemImpl {
            trait_: Some((of, _)),
            ..
        }) => Err(Error::new_spanned(of, what)),
        Item::Impl(block) => Ok(block),
        other => Err(Error::new_spanned(other, what)),
    }
}

/// Returns the name of the entity's type, if the trait can be implemented for it.
fn ident(block: &ItemImpl, is_event_sourced: bool) -> Result<Ident> {
    if !block.generics.params.is_empty() {
        let what = "an entity type has one name and one stored format, so it cannot be generic: \
            wrap the generic type in a struct";
        return Err(Error::new_spanned(&block.generics, what));
    }
    let is_apply = |item: &ImplItem| matches!(item, ImplItem::Fn(f) if f.sig.ident == "apply");
    if is_event_sourced && !block.items.iter().any(is_apply) {
        let what =
            "an event-sourced entity needs `fn apply(&mut self, event: &Event)` in this block";
        return Err(Error::new_spanned(&block.self_ty, what));
    }
    let what = "an entity is a type of your own: `impl Order { .. }`";
    let name = last_segment(&block.self_ty).map(|(name, _)| name.clone());
    name.ok_or_else(|| Error::new_spanned(&block.self_ty, what))
}

fn commands(block: &mut ItemImpl, is_event_sourced: bool, errors: &mut Errors) -> Vec<Command> {
    let mut commands: Vec<Command> = Vec::new();
    for item in &mut block.items {
        let ImplItem::Fn(method) = item else { continue };
        let read = command::take(method, &block.self_ty, is_event_sourced);
        let Some(command) = errors.keep(read).flatten() else {
            continue;
        };
        // Methods of one name have different `cfg` attributes, or the compiler rejects them.
        let mut others = commands
            .iter()
            .filter(|other| other.method != command.method);
        let clash = others.find_map(|other| {
            let variant = (other.variant == command.variant).then(|| other.variant.to_string());
            let name = other.names.shared_with(&command.names).or(variant)?;
            Some(format!(
                "`{}` and `{}` both define the command `{name}`: rename one of them",
                other.method, command.method
            ))
        });
        match clash {
            Some(what) => errors.at(&command.method, what),
            None => commands.push(command),
        }
    }
    commands
}
