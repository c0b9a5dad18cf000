//! Turns common mistakes into working code, or into an error that names the fix.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::{FnArg, ImplItem, Type, TypePath, parse_quote_spanned, spanned::Spanned, visit::Visit};

use super::Entity;
use crate::{
    errors::Errors,
    expand::selected,
    method::names_last,
    types::{bare, bare_mut, last_segment},
};

impl Entity {
    /// Makes each parameter's `Context<Self>` the context of an entity, even if the module has
    /// imported that of an actor or of `anyhow`. Returns items that keep the import in use.
    pub(super) fn qualify_contexts(&mut self) -> TokenStream {
        let krate = self.facade();
        let entity = self.ident.to_string();
        let mut uses = TokenStream::new();
        for item in &mut self.block.items {
            let ImplItem::Fn(method) = item else { continue };

            // A private method can belong to a type that is also an actor.
            let is_command = self.commands.iter().any(|c| c.method == method.sig.ident);
            if !is_command {
                continue;
            }

            for input in &mut method.sig.inputs {
                // Only the unqualified name is rewritten. A longer path states which type is meant.
                if let FnArg::Typed(input) = input
                    && let Type::Reference(reference) = bare_mut(&mut input.ty)
                    && matches!(bare(&reference.elem), Type::Path(ty) if ty.path.segments.len() == 1)
                    && let Some((name, arguments)) = last_segment(&reference.elem)
                    && let [this] = *arguments
                    && name == "Context"
                    && (names_last(this, "Self") || names_last(this, &entity))
                {
                    // The rewrite may remove the last use of the user's import. This item uses it
                    // again under the same `cfg`s, so that the compiler does not report it as
                    // unused.
                    let cfgs = [&self.block.attrs, &method.attrs, &input.attrs];
                    let cfgs = cfgs.map(|attributes| selected(attributes, &["cfg"]));
                    uses.extend(quote! {
                        #(#cfgs)*
                        const _: () = {
                            #[allow(unused_imports)]
                            use #name as _;
                        };
                    });

                    *reference.elem = parse_quote_spanned!(name.span()=> #krate::app::#name<#this>);
                }
            }
        }
        uses
    }

    /// Returns items that check the key and the replies. The compiler reports errors in the order
    /// of the items, so these go first.
    pub(super) fn requirements(&self) -> TokenStream {
        let krate = self.facade();
        let of_block = selected(&self.block.attrs, &["cfg"]);
        let require = |ty: &Type, name: TokenStream| {
            let bound = quote_spanned!(ty.span()=> #ty: __Requirement);
            quote! {
                #of_block
                #[allow(dead_code, deprecated, clippy::all)]
                const _: () = {
                    use #krate::app::requirements::#name as __Requirement;
                    fn check() where #bound {}
                };
            }
        };
        let mut items = TokenStream::new();
        if let Some(key) = &self.arguments.key {
            items.extend(require(key, quote!(EntityKey)));
        }
        for command in &self.commands {
            if let Some(reply) = &command.reply {
                items.extend(selected(&command.attributes, &["cfg"]));
                items.extend(require(reply, quote!(EntityReply)));
            }
        }
        items
    }
}

/// Reports the error types of `anyhow` and `eyre` in a reply.
pub(super) struct OpaqueErrors<'a>(pub(super) &'a mut Errors);

impl Visit<'_> for OpaqueErrors<'_> {
    fn visit_type(&mut self, ty: &Type) {
        if let Type::Path(TypePath { path, .. }) = bare(ty)
            && (path.segments.first()).is_some_and(|s| s.ident == "anyhow" || s.ident == "eyre")
            && last_segment(ty).is_some_and(|(_, arguments)| arguments.len() < 2)
        {
            let what = "a reply is sent between processes, and this error type cannot be encoded: \
                return `Result<T, String>`, or an error enum that derives `Serialize` and \
                `Deserialize`";
            self.0.at(ty, what);
        } else if let Some((name, arguments)) = last_segment(ty)
            && (name == "Result" || name == "Option")
        {
            arguments.into_iter().for_each(|ty| self.visit_type(ty));
        }
    }
}
