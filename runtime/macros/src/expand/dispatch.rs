//! Generates the `impl Actor` that dispatches messages to methods.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};

use super::{attributes::conditions_of_item, this};
use crate::{
    input::{Input, Names},
    method::{self, Answer, Method},
};

pub(super) fn expand(input: &Input) -> TokenStream {
    let names = &input.names;
    let Names {
        runtime, inherited, ..
    } = names;
    let (generics, _, where_clause) = input.block.generics.split_for_impl();
    let actor = &input.block.self_ty;
    let message = names.message_type();
    let error = match &names.error {
        Some(error) => quote!(#error),
        None => quote!(#runtime::Failure),
    };
    // The underscore avoids a warning about an unused parameter.
    let takes_context = input.methods.iter().any(Method::always_takes_context);
    let cx = local(if takes_context { "cx" } else { "_cx" });
    let msg = local("msg");
    let arms = input.methods.iter().map(|method| arm(method, names, &cx));
    let label = label_unless_hooked(input);
    // With this span, unmet trait bounds are reported at the actor's name.
    let at = names.actor.span();
    let this = this(at);
    let types = quote_spanned! {at=>
        type Msg = #message;
        type Error = #error;
    };
    let handle = quote_spanned! {at=>
        async fn handle(
            &mut #this,
            #msg: #message,
            #cx: &mut #runtime::Context<Self>,
        ) -> ::core::result::Result<(), #error>
    };
    let hooks = &input.hooks;
    quote! {
        #inherited
        impl #generics #runtime::Actor for #actor #where_clause {
            #types

            #(#hooks)*

            #[allow(clippy::all, deprecated, unreachable_code)]
            #handle {
                match #msg {
                    #(#arms)*
                }
                ::core::result::Result::Ok(())
            }

            #label
        }
    }
}

/// Returns a hygienic identifier that cannot collide with the user's.
fn local(name: &str) -> Ident {
    Ident::new(name, Span::mixed_site())
}

/// Generates the arm of `handle` that calls `method`, and sends the reply if the method returns it.
/// `cx` is the name of the context parameter of `handle`.
fn arm(method: &Method, names: &Names, cx: &Ident) -> TokenStream {
    let Method { name, variant, .. } = method;
    let message = &names.message;
    let reply = local("reply");
    let inherited = method.inherited();

    // A message without arguments or a reply is a unit variant, which takes no parentheses.
    let mut bindings: Vec<_> = method.fields().map(|(name, _)| quote!(#name)).collect();
    if method.answer().is_some() {
        bindings.push(quote!(#reply));
    }
    let pattern = if bindings.is_empty() {
        TokenStream::new()
    } else {
        quote!((#(#bindings),*))
    };

    let inputs = method.inputs.iter().map(|input| match input {
        method::Input::Context(cfgs) => quote!(#cfgs #cx),
        method::Input::Reply(_) => quote!(#reply),
        method::Input::Field { name, .. } => quote!(#name),
    });

    // Give the call the method's span, so that errors are reported there. A `Failure` records the
    // line of its `?`.
    let at = match &method.fails {
        Some(fails) => fails.at,
        None => name.span(),
    };
    let this = this(at);
    let wait = method.is_async.then(|| quote_spanned!(at=> .await));
    let fail = method.fails.as_ref().map(|_| quote_spanned!(at=> ?));
    let call = quote_spanned!(at=> Self::#name(#this #(, #inputs)*) #wait #fail);

    let is_alias = method.fails.as_ref().is_some_and(|fails| fails.is_alias);
    let body = match method.answer {
        Answer::Returned(_) => quote!(#reply.send(#call)),
        // An alias hides the `Ok` type, so make the compiler check that it is `()`.
        Answer::None | Answer::Replied(_) if is_alias => quote_spanned!(at=> { let () = #call; }),
        // A tell has no reply, and a method that takes a `Reply` sends the reply itself.
        Answer::None | Answer::Replied(_) => call,
    };
    quote!(#inherited #message::#variant #pattern => #body,)
}

/// Generates `Actor::label` for the configurations in which no hook of the user replaces it.
fn label_unless_hooked(input: &Input) -> Option<TokenStream> {
    let mut unless_hooked = TokenStream::new();
    for hook in input.hooks.iter().filter(|hook| hook.sig.ident == "label") {
        let conditions = conditions_of_item(&hook.attrs);
        if conditions.is_empty() {
            return None;
        }
        unless_hooked.extend(quote!(#[cfg(not(all(#(#conditions),*)))]));
    }

    let label = label(input);
    Some(quote!(#unless_hooked #label))
}

/// Generates `Actor::label`, which returns the name of a message's variant.
fn label(input: &Input) -> TokenStream {
    let names = &input.names;
    let message = names.message_type();
    let name = &names.message;
    let msg = local("msg");
    let arms = input.methods.iter().map(|method| {
        let cfgs = method.attributes(&["cfg"]);
        let variant = &method.variant;
        let label = variant.to_string();
        quote!(#cfgs #name::#variant { .. } => #label,)
    });
    quote! {
        fn label(#msg: &#message) -> &'static str {
            match *#msg {
                #(#arms)*
            }
        }
    }
}
