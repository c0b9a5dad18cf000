//! Runs the Rust blocks of the book as doctests: `cargo test -p treewarden-book`.
//!
//! Rustdoc merges all blocks into one test program. `CONTRIBUTING.md` explains how to write them.
#![cfg(doctest)]

macro_rules! pages {
    ($($name:ident: $path:literal,)*) => {$(
        #[doc = include_str!(concat!("../../../docs/", $path))]
        mod $name {}
    )*};
}

// One line per page, in alphabetical order.
pages! {
    chaos: "operations/chaos.md",
    choosing_storage: "guides/choosing-storage.md",
    cluster: "guides/cluster.md",
    introduction: "README.md",
    partitions: "concepts/partitions.md",
    postgresql: "guides/postgresql.md",
    read_models: "concepts/read-models.md",
    regions: "concepts/regions.md",
    remote: "concepts/remote.md",
    standby: "concepts/standby.md",
}
