//! Checks that the expansions in the documentation match the generated code.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::ItemImpl;

/// Flattens the tokens into a list, without trailing commas.
fn flat(tokens: TokenStream, into: &mut Vec<String>) {
    for token in tokens {
        let TokenTree::Group(group) = token else {
            if token.to_string() == ">" && into.last().is_some_and(|last| last == ",") {
                into.pop();
            }
            into.push(token.to_string());
            continue;
        };
        let (open, close) = match group.delimiter() {
            Delimiter::Parenthesis => ("(", ")"),
            Delimiter::Brace => ("{", "}"),
            Delimiter::Bracket => ("[", "]"),
            Delimiter::None => ("", ""),
        };
        into.push(open.into());
        flat(group.stream(), into);
        if into.last().is_some_and(|last| last == ",") {
            into.pop();
        }
        into.push(close.into());
    }
}

/// Returns one line per item or statement, with paths shortened as if they were imported.
fn lines(tokens: TokenStream) -> Vec<String> {
    let mut flattened = Vec::new();
    flat(tokens, &mut flattened);
    let text = flattened
        .join(" ")
        .replace(": : treewarden : : runtime : : ", "")
        .replace(": : treewarden : : app : : ", "")
        .replace(": : treewarden : : __private : : ", "")
        .replace("crate = \"::treewarden::__private::serde\" , ", "")
        .replace(": : core : : fmt : : ", "fmt : : ")
        .replace(": : core : : clone : : ", "")
        .replace(": : core : : convert : : ", "")
        .replace(": : core : : marker : : ", "")
        .replace(": : core : : ops : : ", "")
        .replace(": : core : : result : : Result : : ", "")
        .replace(": : core : : result : : ", "");
    text.split_inclusive([';', '{', '}'])
        .map(|line| line.trim().to_owned())
        .collect()
}

#[test]
fn actor_in_the_docs_is_what_is_generated() {
    let mut block: ItemImpl = syn::parse_str(include_str!("../written/input.rs")).unwrap();
    block.attrs.clear();
    let generated = super::actor(TokenStream::new(), block.into_token_stream());
    let by_hand: TokenStream = include_str!("../written/output.rs").parse().unwrap();
    let generated = lines(generated);
    let by_hand = lines(by_hand);
    for (generated, by_hand) in generated.iter().zip(&by_hand) {
        assert_eq!(generated, by_hand);
    }
    assert_eq!(generated.len(), by_hand.len());
}

#[test]
fn entity_in_the_docs_is_what_is_generated() {
    let mut block: ItemImpl = syn::parse_str(include_str!("../written/entity_input.rs")).unwrap();
    let attribute = block.attrs.remove(0);
    let arguments = attribute.meta.require_list().unwrap().tokens.clone();
    let generated = crate::entity::expand(arguments, block.into_token_stream());
    // The constants only improve the compiler's errors.
    let mut generated: syn::File = syn::parse2(generated).unwrap();
    generated
        .items
        .retain(|item| !matches!(item, syn::Item::Const(_)));
    let mut generated = lines(generated.into_token_stream()).join("\n");
    while let Some(start) = generated.find("# [ allow") {
        let length = generated[start..].find("] ").unwrap() + 2;
        generated.replace_range(start..start + length, "");
    }
    let by_hand = include_str!("../written/entity_output.rs").parse().unwrap();
    assert_eq!(generated, lines(by_hand).join("\n"));
}

#[test]
fn entity_sees_through_the_types_that_macro_rules_passes() {
    let passed = |ty: TokenStream| proc_macro2::Group::new(Delimiter::None, ty);
    let reference = passed(quote!(&mut Context<Self>));
    let context = passed(quote!(Context<Self>));
    let opaque = passed(quote!(anyhow::Result<u8>));
    let expand = |method: TokenStream| {
        let arguments = quote!(name = "order", key = String);
        crate::entity::expand(arguments, quote!(impl Order { #method })).to_string()
    };

    for ty in [
        quote!(#reference),
        quote!(&mut #context),
        quote!(&Context<Order>),
    ] {
        let generated = expand(quote!(pub fn pay(&self, cx: #ty) {}));
        assert!(generated.contains("use Context as _"), "{ty}");
    }
    let generated = expand(quote!(pub fn pay(&self) -> #opaque {}));
    assert!(generated.contains("this error type cannot be encoded"));
}
