//! Generates the typed client of an actor.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;

use super::this;
use crate::{
    input::{Input, Names},
    method::Method,
    remote::WireType,
};

/// Generates the client: a newtype around the actor's reference, with methods for each message.
pub(super) fn expand(input: &Input) -> TokenStream {
    let names = &input.names;
    let Names {
        client,
        vis,
        generics,
        runtime,
        inherited,
        ..
    } = names;
    let message = names.message_type();
    let (bounds, params, where_clause) = generics.split_for_impl();
    let doc = format!(
        " A reference to a `{}`, with a method for each message.",
        names.actor
    );
    // An `ActorHandle` can also refer to an actor on another node, or to a router.
    let reference = match &names.remote {
        Some(WireType { cluster, .. }) => quote!(#cluster::ActorHandle<#message>),
        None => quote!(#runtime::ActorRef<#message>),
    };

    let methods = input.methods.iter().map(|method| match method.answer() {
        None => tell(method, names),
        Some(answer) => ask(method, answer, names),
    });
    let recipient = recipient(input);
    let implement = |of: TokenStream, items: TokenStream| {
        quote! {
            #inherited
            impl #bounds #of #where_clause {
                #items
            }
        }
    };
    let own = implement(
        quote!(#client #params),
        quote! {
            #(#methods)*

            #[doc = " Returns the underlying reference."]
            #vis fn actor_ref(&self) -> &#reference {
                &self.0
            }

            #recipient
        },
    );

    // `Clone` and `Debug` are not derived, because a derive would require these traits of the
    // generic parameters too.
    let clone = implement(
        quote!(::core::clone::Clone for #client #params),
        quote! {
            fn clone(&self) -> Self {
                Self(::core::clone::Clone::clone(&self.0))
            }
        },
    );
    let debug = implement(
        quote!(::core::fmt::Debug for #client #params),
        quote! {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                ::core::fmt::Debug::fmt(&self.0, f)
            }
        },
    );
    let from = implement(
        quote!(::core::convert::From<#reference> for #client #params),
        quote! {
            fn from(actor: #reference) -> Self {
                Self(actor)
            }
        },
    );
    let into = implement(
        quote!(::core::convert::From<#client #params> for #reference),
        quote! {
            fn from(client: #client #params) -> Self {
                client.0
            }
        },
    );
    let actor_client = implement(
        quote!(#runtime::ActorClient for #client #params),
        quote!(type Msg = #message;),
    );
    let remote = names
        .remote
        .as_ref()
        .map(|wire_type| remote_traits(names, wire_type));

    quote! {
        #inherited
        #[doc = #doc]
        #[allow(dead_code)]
        #vis struct #client #bounds (#reference) #where_clause;

        #[allow(dead_code, clippy::all)]
        #own
        #clone
        #debug
        #from
        #into
        #actor_client
        #remote
    }
}

/// Generates the client's `recipient`, unless a message has that name. It is generic, so it costs
/// almost nothing unless it is used.
fn recipient(input: &Input) -> Option<TokenStream> {
    if input
        .methods
        .iter()
        .any(|method| method.name.unraw() == "recipient")
    {
        return None;
    }

    let Names { vis, runtime, .. } = &input.names;
    let message = input.names.message_type();
    let wrap = Ident::new("wrap", Span::mixed_site());
    let (output, body) = match input.names.remote {
        Some(_) => (
            quote!(::core::option::Option<#runtime::Recipient<__T>>),
            quote!(::core::option::Option::Some(self.0.local()?.recipient_with(#wrap))),
        ),
        None => (
            quote!(#runtime::Recipient<__T>),
            quote!(self.0.recipient_with(#wrap)),
        ),
    };
    Some(quote! {
        #[doc = " Returns a recipient that calls one method. `wrap` is the variant of that method."]
        #vis fn recipient<__T: ::core::marker::Send + 'static>(
            &self,
            #wrap: impl ::core::ops::Fn(__T) -> #message
                + ::core::marker::Send + ::core::marker::Sync + 'static,
        ) -> #output {
            #body
        }
    })
}

/// Generates the traits by which the client of a remote actor is created, sent, compared and
/// monitored like its handle.
fn remote_traits(names: &Names, wire_type: &WireType) -> TokenStream {
    let Names {
        client,
        message,
        runtime,
        inherited,
        ..
    } = names;
    let cluster = &wire_type.cluster;
    let serde = quote!(#cluster::__private::serde);
    let sources = [
        quote!(#runtime::ActorRef),
        quote!(#runtime::Router),
        quote!(#cluster::remote::RemoteRef),
        quote!(#cluster::groups::ClusterRef),
        quote!(#cluster::groups::GroupRouter),
    ];

    // The anonymous constant lets one set of attributes cover all implementations. They have
    // no generics, because the messages of a remote actor cannot be generic.
    quote! {
        #inherited
        const _: () = {
            #(impl ::core::convert::From<#sources<#message>> for #client {
                fn from(source: #sources<#message>) -> Self {
                    Self(::core::convert::From::from(source))
                }
            })*

            impl #serde::Serialize for #client {
                fn serialize<S: #serde::Serializer>(
                    &self,
                    serializer: S,
                ) -> ::core::result::Result<S::Ok, S::Error> {
                    #serde::Serialize::serialize(&self.0, serializer)
                }
            }

            impl<'de> #serde::Deserialize<'de> for #client {
                fn deserialize<D: #serde::Deserializer<'de>>(
                    deserializer: D,
                ) -> ::core::result::Result<Self, D::Error> {
                    #serde::Deserialize::deserialize(deserializer).map(Self)
                }
            }

            impl ::core::cmp::PartialEq for #client {
                fn eq(&self, other: &Self) -> bool {
                    self.0 == other.0
                }
            }

            impl ::core::cmp::Eq for #client {}

            impl ::core::hash::Hash for #client {
                fn hash<H: ::core::hash::Hasher>(&self, state: &mut H) {
                    ::core::hash::Hash::hash(&self.0, state);
                }
            }

            impl #runtime::Monitorable<#message> for #client {
                fn attach_monitor(&self, request: #runtime::plumbing::MonitorRequest<'_>) {
                    #runtime::Monitorable::attach_monitor(&self.0, request);
                }
            }
        };
    }
}

/// Generates the two client methods of a tell: one that waits for capacity, and a `try_` one that
/// does not.
fn tell(method: &Method, names: &Names) -> TokenStream {
    let Names { runtime, .. } = names;
    let Method { name, vis, .. } = method;
    let message = names.message_type();
    let arguments = arguments(method);
    // A tell has no reply field, hence `None`.
    let made = made(method, names, None);
    let inherited = method.inherited();
    let deprecated = method.attributes(&["deprecated"]);
    let doc = method.doc(&names.actor);
    // With the span of the method's name, errors in these calls are reported at that method.
    let this = this(name.span());
    let tell = quote_spanned!(name.span()=> #this.0.tell(#made));
    let try_tell = quote_spanned!(name.span()=> #this.0.try_tell(#made));
    let try_name = method.try_name();
    let try_doc = format!(
        " [`{name}`](Self::{name}) without waiting. The error contains a rejected message.",
    );

    let future = match &names.remote {
        Some(WireType { cluster, .. }) => quote!(#cluster::groups::HandleTell),
        None => quote!(#runtime::Tell),
    };
    let error = match &names.remote {
        Some(WireType { cluster, .. }) => quote!(#cluster::groups::ClusterTellError),
        None => quote!(#runtime::TellError),
    };

    quote! {
        #inherited
        #deprecated
        #doc
        #vis fn #name(&self #arguments) -> #future<'_, #message> {
            #tell
        }

        #inherited
        #deprecated
        #[doc = #try_doc]
        #vis fn #try_name(&self #arguments) -> ::core::result::Result<(), #error<#message>> {
            #try_tell
        }
    }
}

/// Generates the client method of an ask. `answer` is the type of the reply.
fn ask(method: &Method, answer: &syn::Type, names: &Names) -> TokenStream {
    let Names { runtime, .. } = names;
    let Method { name, vis, .. } = method;
    let message = names.message_type();
    let arguments = arguments(method);
    let inherited = method.inherited();
    let deprecated = method.attributes(&["deprecated"]);
    let doc = method.doc(&names.actor);
    // The mixed-site span keeps this name distinct from an argument that is named `reply`.
    let reply = Ident::new("reply", Span::mixed_site());

    // Without arguments, the reply is the variant's only field, so the variant's constructor
    // already is the function that `ask` needs.
    let question = if method.fields().next().is_some() {
        let made = made(method, names, Some(&reply));
        quote!(move |#reply| #made)
    } else {
        made(method, names, None)
    };
    let this = this(name.span());
    let ask = quote_spanned!(name.span()=> #this.0.ask(#question));

    let future = match &names.remote {
        Some(WireType { cluster, .. }) => {
            quote!(#cluster::groups::HandleAsk<'_, #message, #answer>)
        }
        // `Ask` has the type of the closure as a parameter, and that type cannot be named.
        None => quote! {
            #runtime::Ask<
                '_,
                #message,
                #answer,
                impl ::core::ops::FnOnce(#runtime::Reply<#answer>) -> #message,
            >
        },
    };

    quote! {
        #inherited
        #deprecated
        #doc
        #vis fn #name(&self #arguments) -> #future {
            #ask
        }
    }
}

/// Generates the parameter list after `self`, such as `, n: u64`.
fn arguments(method: &Method) -> TokenStream {
    let fields = method.fields().map(|(name, ty)| quote!(, #name: #ty));
    fields.collect()
}

/// Generates the message expression, such as `CounterMsg::Add(n)`.
fn made(method: &Method, names: &Names, reply: Option<&Ident>) -> TokenStream {
    let message = &names.message;
    let variant = &method.variant;
    let fields: Vec<_> = method.fields().map(|(name, _)| name).chain(reply).collect();
    if fields.is_empty() {
        quote!(#message::#variant)
    } else {
        quote!(#message::#variant(#(#fields),*))
    }
}
