//! Compiles the shop of the doctests of `treewarden-app` once. See `app/docs/fixture.rs`.

#![allow(missing_docs, reason = "the examples show how each item is used")]

#[path = "../../../app/docs/shop.rs"]
mod shop;

pub use self::shop::*;
