//! Generates the command enum, the trait implementation and the client of an entity.
//!
//! The macro cannot see the visibility of the entity's type. The enum and the client are associated
//! types of a public trait, so they are always `pub`, with the lints for private types allowed.

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::{Ident, ext::IdentExt, spanned::Spanned};

use super::{
    Entity,
    arguments::Snapshots,
    command::{Command, Field, Names},
};
use crate::{
    arguments::facade,
    expand::{copied_doc, inherited, selected, this},
    method::names_last,
};

/// Returns a local variable that cannot collide with a parameter of the user's.
fn local(name: &str, shown_at: Span) -> Ident {
    Ident::new(name, Span::mixed_site().located_at(shown_at))
}

/// A path for an attribute of serde, which takes it as a string.
struct PathText {
    text: String,
    /// The item that defines `text`, if the path contains `$crate`, which a string cannot express.
    alias: Option<TokenStream>,
}

impl PathText {
    /// `define` is the item that makes `name` an alias of `path`.
    fn new(path: &TokenStream, name: &Ident, define: &TokenStream) -> Self {
        let text = path.to_string();
        if !text.contains("$crate") {
            return Self { text, alias: None };
        }
        Self {
            text: name.to_string(),
            alias: Some(quote!(#[allow(dead_code, non_camel_case_types)] #define)),
        }
    }
}

impl Entity {
    pub(super) fn generate(&self) -> TokenStream {
        let block = &self.block;
        let inherited = inherited(&block.attrs);
        let mut items = vec![self.command_enum()];
        items.extend(self.serde_path().alias);
        items.extend(self.entity_path().alias);
        items.extend(self.defaults());
        items.push(self.implementation());
        items.extend(self.client());
        quote!(#block #(#inherited #items)*)
    }

    pub(super) fn facade(&self) -> TokenStream {
        facade(self.arguments.krate.as_ref())
    }

    fn command_name(&self) -> Ident {
        let name = self.arguments.command.clone();
        name.unwrap_or_else(|| format_ident!("{}Command", self.ident))
    }

    fn client_name(&self) -> Ident {
        let name = self.arguments.client.clone();
        name.unwrap_or_else(|| format_ident!("{}Client", self.ident))
    }

    /// The user's crate may not depend on serde, so the derives use the facade's re-export.
    fn serde(&self) -> TokenStream {
        let krate = self.facade();
        quote!(#krate::__private::serde)
    }

    fn serde_path(&self) -> PathText {
        let serde = self.serde();
        let name = format_ident!("__serde_of_{}", self.command_name());
        PathText::new(&serde, &name, &quote!(use #serde as #name;))
    }

    fn entity_path(&self) -> PathText {
        let entity = &self.block.self_ty;
        let name = format_ident!("__entity_of_{}", self.command_name());
        PathText::new(&quote!(#entity), &name, &quote!(type #name = #entity;))
    }

    /// Generates the enum with one variant for each command. A command without arguments is a
    /// struct variant too, so that it can gain one.
    fn command_enum(&self) -> TokenStream {
        let serde = self.serde();
        let serde_path = self.serde_path().text.replace(' ', "");
        let doc = format!(" The commands of `{}`.", self.ident);
        let name = self.command_name();

        let variants = self.commands.iter().map(|command| {
            let inherited = inherited(&command.attributes);
            let doc = format!(" Calls `{}::{}`.", self.ident, command.method);
            let names = serde_names(&command.names);
            let variant = &command.variant;
            let fields = command.fields().map(|(attributes, field)| {
                let cfgs = selected(attributes, &["cfg"]);
                let doc = format!(" The argument `{}`.", field.names.written);
                let names = serde_names(&field.names);
                let default = self.serde_default(command, field);
                let Field { ident, owned, .. } = field;
                quote!(#cfgs #[doc = #doc] #[serde(#names #default)] #ident: #owned,)
            });
            quote!(#inherited #[doc = #doc] #[serde(#names)] #variant { #(#fields)* },)
        });

        // Unknown fields are rejected, so that an older node does not silently ignore a new
        // argument.
        quote! {
            #[doc = #doc]
            #[derive(#serde::Serialize, #serde::Deserialize)]
            #[serde(crate = #serde_path, deny_unknown_fields)]
            #[allow(unreachable_pub, private_interfaces, clippy::all)]
            pub enum #name {
                #(#variants)*
            }
        }
    }

    /// A default is only for a command that lacks the argument. The argument is written even if it
    /// equals the default, because the release that reads it may have another one.
    ///
    /// `None` is omitted, so that a release without the argument accepts the command.
    fn serde_default(&self, command: &Command, field: &Field) -> Option<TokenStream> {
        if let Some(get) = default_function(command, field) {
            let get = format!("<{}>::{get}", self.entity_path().text);
            return Some(quote!(, default = #get));
        }
        names_last(&field.owned, "Option")
            .then(|| quote!(, skip_serializing_if = "::core::option::Option::is_none"))
    }

    /// Generates the function that returns each default, which `serde_default` names in its
    /// attribute. It belongs to the entity, so that a default can name `Self`.
    fn defaults(&self) -> Vec<TokenStream> {
        let entity = &self.block.self_ty;
        let of_command = |command: &Command| -> Vec<_> {
            let of_method = inherited(&command.attributes);
            let fields = command.fields().filter_map(|(attributes, field)| {
                let get = default_function(command, field)?;
                let default = field.default.as_ref()?;
                let cfgs = selected(attributes, &["cfg"]);
                let ty = &field.owned;
                let expression = &default.expression;

                // The default of a borrowed argument may have the borrowed type, such as a string
                // literal for `&str`, but the field owns its value.
                let expression = if default.is_explicit && field.borrowed.is_some() {
                    quote!(::core::convert::From::from(#expression))
                } else {
                    quote!(#expression)
                };
                Some(quote! {
                    #of_method
                    #cfgs
                    #[allow(non_snake_case, clippy::all)]
                    impl #entity {
                        fn #get() -> #ty {
                            #expression
                        }
                    }
                })
            });
            fields.collect()
        };
        self.commands.iter().flat_map(of_command).collect()
    }

    /// Generates `impl DurableEntity`, which dispatches each command to its method.
    fn implementation(&self) -> TokenStream {
        let krate = self.facade();
        let app = quote!(#krate::app);
        let entity = &self.block.self_ty;
        let name = &self.arguments.name;
        let key = &self.arguments.key;
        let command_name = self.command_name();
        let client_name = self.client_name();
        let at = entity.span();
        let this = this(at);
        let event = local("event", at);

        // Without an event type, the entity stores its whole state, so each event is the next
        // state.
        let (model, event_type, apply) = match &self.arguments.event {
            Some(ty) => {
                let apply = quote_spanned!(ty.span()=> <#entity>::apply(#this, #event));
                (quote!(EventSourced), quote!(#ty), apply)
            }
            None => {
                let apply = quote_spanned!(at=> ::core::clone::Clone::clone_from(#this, #event));
                (quote!(StateStored), quote!(#entity), apply)
            }
        };
        // An event that is the whole state can be moved into place, which avoids a clone.
        let apply_owned =
            self.arguments.event.is_none().then(
                || quote!(fn apply_owned(&mut #this, #event: Self::Event) { *#this = #event; }),
            );

        // The dashboard shows this text. A state-stored entity needs none, because the dashboard
        // reads its stored state. The three references let method resolution choose the form: JSON
        // if the state implements `Serialize`, otherwise its `Debug` text, otherwise none.
        let state_as_text = self.arguments.event.is_some().then(|| {
            quote! {
                fn state_as_text(&#this) -> ::core::option::Option<::std::string::String> {
                    use #app::requirements::AsText as _;
                    (&&&#app::requirements::Shown(#this)).text()
                }
            }
        });
        // This yields at most one item. Without one, the trait's default `snapshots` applies.
        let snapshots = self
            .arguments
            .snapshots
            .iter()
            .map(|(span, snapshots)| match snapshots {
                Snapshots::Every(events) => quote_spanned!(*span=> #app::Snapshots::every(#events)),
                Snapshots::Policy(policy) => quote!(#policy),
            });
        let command = local("command", at);
        let cx = local("cx", at);
        let arms = self.commands.iter().map(|command| self.arm(command));
        let repeatable = self.commands.iter().map(|command| {
            let cfgs = selected(&command.attributes, &["cfg"]);
            let variant = &command.variant;
            let has_context = command
                .parameters
                .iter()
                .any(|parameter| parameter.field.is_none());

            // A cluster may run a repeatable handler again after a node is lost. An async handler
            // may have effects in other systems, so it must opt in. A `&self` method can still
            // store events through its context, which is the only parameter without a field.
            let value = if command.is_async && self.arguments.repeatable.is_none() {
                quote!(No)
            } else if command.is_mutating || has_context {
                quote!(Yes)
            } else {
                quote!(ReadOnly)
            };
            quote!(#cfgs #command_name::#variant { .. } => #app::Repeatable::#value,)
        });
        quote! {
            #[allow(deprecated, unreachable_code, unused_variables, clippy::all)]
            impl #app::DurableEntity for #entity {
                const NAME: &'static str = #name;
                const MODEL: #app::Model = #app::Model::#model;
                type Key = #key;
                type Command = #command_name;
                type Event = #event_type;
                type Client = #client_name;

                fn apply(&mut #this, #event: &Self::Event) {
                    #apply
                }

                #apply_owned

                #state_as_text

                async fn handle(
                    &#this,
                    #command: #command_name,
                    #cx: &mut #app::Context<Self>,
                ) -> ::core::result::Result<(), #krate::runtime::Failure> {
                    match #command {
                        #(#arms)*
                    }
                    ::core::result::Result::Ok(())
                }

                fn repeatable(#command: &#command_name) -> #app::Repeatable {
                    match *#command {
                        #(#repeatable)*
                    }
                }

                #(fn snapshots() -> #app::Snapshots<Self> {
                    #snapshots
                })*
            }
        }
    }

    /// Generates the arm of `handle` that calls the method of `command` and records its reply. For
    /// a `&mut self` method, the arm also persists the changed state.
    fn arm(&self, command: &Command) -> TokenStream {
        let Command {
            method, variant, ..
        } = command;
        let at = method.span();
        let this = this(at);
        let cx = local("cx", at);
        let next = local("next", at);

        let arguments = command.parameters.iter().map(|parameter| {
            let cfgs = selected(&parameter.attributes, &["cfg"]);
            match &parameter.field {
                // The context is the only parameter without a field.
                None => quote!(#cfgs #cx),
                Some(Field {
                    ident,
                    borrowed: Some(_),
                    ..
                }) => quote!(#cfgs &#ident),
                Some(Field { ident, .. }) => quote!(#cfgs #ident),
            }
        });
        let receiver = if command.is_mutating {
            quote!(&mut #next)
        } else {
            quote!(#this)
        };
        let wait = command.is_async.then(|| quote_spanned!(at=> .await));
        let entity = &self.block.self_ty;
        let call = quote_spanned!(at=> <#entity>::#method(#receiver #(, #arguments)*) #wait);

        // The reply is checked for an error only if a rollback or a state change depends on that:
        // `persist_changed` stores nothing for an `Err` that left the state unchanged. The macro
        // cannot see through type aliases, so `Returned` lets the compiler decide whether the reply
        // is a `Result`. For any other type, its `is_err` returns `false`.
        let krate = self.facade();
        let is_err = local("is_err", at);
        let (mut body, is_err) = match &command.reply {
            None => (quote!(#call;), quote!(false)),
            Some(ty) => {
                let reply = local("reply", ty.span());
                let of_entity = self
                    .arguments
                    .rollback_on_err
                    .as_ref()
                    .map(|flag| flag.value);
                let rolls_back = command.rollback_on_err.or(of_entity).unwrap_or(true);
                let rollback = rolls_back.then(|| quote!(if #is_err { #cx.roll_back(); }));
                let dereference = command.returns_reference.then(|| quote!(*));
                let check = (command.is_mutating || rollback.is_some()).then(
                    || quote!(let #is_err = #krate::app::Returned(&#dereference #reply).is_err();),
                );
                let body = quote_spanned! {ty.span()=>
                    let #reply = #call;
                    #check
                    #rollback
                    #cx.reply_checked::<#ty>(&#reply);
                };
                (body, quote!(#is_err))
            }
        };

        // The method changes a clone, so the current state stays intact until the change is stored.
        if command.is_mutating {
            body = quote_spanned! {at=>
                let mut #next = <#entity as ::core::clone::Clone>::clone(#this);
                #body
                #cx.persist_changed(#this, #next, #is_err);
            };
        }

        let inherited = inherited(&command.attributes);
        let fields = command.fields().map(|(attributes, Field { ident, .. })| {
            let cfgs = selected(attributes, &["cfg"]);
            quote!(#cfgs #ident)
        });
        let name = self.command_name();
        quote!(#inherited #name::#variant { #(#fields),* } => { #body })
    }

    /// Generates the client's struct and its three `impl` blocks. They are separate items, because
    /// `generate` puts the block's attributes before each one.
    ///
    /// The client has no inherent methods but the commands, so that every name is available.
    fn client(&self) -> [TokenStream; 4] {
        let krate = self.facade();
        let entity = &self.block.self_ty;
        let reference = quote!(#krate::app::EntityRef<#entity>);
        let client = self.client_name();
        let doc = format!(
            " A reference to one `{}`, with a method for each command.",
            self.ident
        );
        let methods = self
            .commands
            .iter()
            .map(|command| self.client_method(command));

        [
            quote! {
                #[doc = #doc]
                #[derive(::core::clone::Clone, ::core::fmt::Debug)]
                #[allow(dead_code, unreachable_pub)]
                pub struct #client(#reference);
            },
            quote! {
                #[allow(dead_code, unreachable_pub, private_interfaces, private_bounds, clippy::all)]
                impl #client {
                    #(#methods)*
                }
            },
            quote! {
                impl ::core::convert::From<#reference> for #client {
                    fn from(entity: #reference) -> Self {
                        Self(entity)
                    }
                }
            },
            quote! {
                impl ::core::convert::AsRef<#reference> for #client {
                    fn as_ref(&self) -> &#reference {
                        &self.0
                    }
                }
            },
        ]
    }

    /// Generates the client's method for `command`, which builds the command and returns its
    /// `Call`.
    fn client_method(&self, command: &Command) -> TokenStream {
        let krate = self.facade();
        let Command {
            method,
            variant,
            vis,
            ..
        } = command;
        let inherited = inherited(&command.attributes);
        let deprecated = selected(&command.attributes, &["deprecated"]);
        let doc = copied_doc(&command.attributes, &self.ident, method);

        // The client takes the same types as the method, but the command must own its arguments.
        let mut parameters = Vec::new();
        let mut fields = Vec::new();
        for (attributes, field) in command.fields() {
            let cfgs = selected(attributes, &["cfg"]);
            let ident = &field.ident;
            let ty = field.borrowed.as_ref().unwrap_or(&field.owned);
            parameters.push(quote!(#cfgs #ident: #ty));
            fields.push(match field.borrowed {
                Some(_) => quote!(#cfgs #ident: ::std::borrow::ToOwned::to_owned(#ident)),
                None => quote!(#cfgs #ident),
            });
        }

        let reply = command.reply.as_ref().map_or(quote!(()), |ty| quote!(#ty));
        // Without this bound, a reply that cannot be decoded would be reported at each `.await`.
        let bound = command.reply.as_ref().map(|ty| {
            quote_spanned!(ty.span()=> where #ty: #krate::__private::serde::de::DeserializeOwned,)
        });

        let entity = &self.block.self_ty;
        let name = self.command_name();
        quote! {
            #inherited
            #deprecated
            #doc
            #vis fn #method(&self #(, #parameters)*) -> #krate::app::Call<#entity, #reply> #bound {
                self.0.call(#name::#variant { #(#fields),* })
            }
        }
    }
}

fn serde_names(Names { written, aliases }: &Names) -> TokenStream {
    quote!(rename = #written #(, alias = #aliases)*)
}

/// Returns the name of the function that creates the default of an argument. An `Option` that
/// defaults to `None` needs none.
fn default_function(command: &Command, field: &Field) -> Option<Ident> {
    let default = field.default.as_ref()?;
    let name = format!("{}__{}", command.method.unraw(), field.ident.unraw());
    (default.is_explicit || !names_last(&field.owned, "Option"))
        .then(|| format_ident!("__default_{name}"))
}
