// Imports the shop that the examples in the API documentation use.
//
// Each copy of an entity type takes seconds to compile, so the workspace compiles the shop once, as
// an unpublished crate. The published package lacks that crate, and each example includes the source.

#[allow(unexpected_cfgs)]
mod fixture {
    #[cfg(treewarden_doc_fixture)]
    pub use treewarden_doc_fixture::*;
    #[cfg(not(treewarden_doc_fixture))]
    include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/shop.rs"));
}

use std::time::Duration;

use self::fixture::{
    Level, Order, OrderClient, OrderEvent, Receipt, Shop, Stock, charge_card, place_order, run_app,
    run_shop, start,
};
use treewarden_app::prelude::*;
