//! Runs the Rust blocks of the book as doctests: `cargo test -p treewarden-book`.
//!
//! Rustdoc merges all blocks into one test program. `CONTRIBUTING.md` explains how to write them.

// Only the blocks use these crates, so Cargo would report them as unused.
use {tonic_health as _, treewarden as _};

macro_rules! pages {
    ($($name:ident: $path:literal,)*) => {$(
        #[cfg(doctest)]
        #[doc = include_str!(concat!("../../../docs/", $path))]
        mod $name {}
    )*};
}

// One line per page, in alphabetical order.
pages! {
    activities: "concepts/activities.md",
    app: "concepts/app.md",
    chaos: "operations/chaos.md",
    choosing_storage: "guides/choosing-storage.md",
    cluster: "guides/cluster.md",
    consensus: "concepts/consensus.md",
    deleting: "operations/deleting.md",
    durable_entities: "guides/durable-entities.md",
    durable_messages: "concepts/durable-messages.md",
    embedding: "guides/embedding.md",
    http_and_grpc: "guides/http-and-grpc.md",
    entities: "concepts/entities.md",
    introduction: "README.md",
    kit: "guides/kit.md",
    leases: "concepts/leases.md",
    monitoring: "operations/monitoring.md",
    outbox: "concepts/outbox.md",
    overload: "concepts/overload.md",
    partitions: "concepts/partitions.md",
    patterns: "guides/patterns.md",
    persistence: "concepts/persistence.md",
    postgresql: "guides/postgresql.md",
    projections: "concepts/projections.md",
    read_models: "concepts/read-models.md",
    remote: "concepts/remote.md",
    resilience: "concepts/resilience.md",
    sagas: "guides/sagas.md",
    schedules: "concepts/schedules.md",
    schema_evolution: "guides/schema-evolution.md",
    sharding: "concepts/sharding.md",
    sql: "guides/sql.md",
    standby: "concepts/standby.md",
    subscriptions: "guides/subscriptions.md",
    supervision: "concepts/supervision.md",
    support: "operations/support.md",
    testing: "guides/testing.md",
    volumes: "concepts/volumes.md",
    workflows: "guides/workflows.md",
}

// The READMEs that contain Rust blocks.
pages! {
    readme: "../README.md",
    readme_membership: "../cluster/membership/README.md",
    readme_treewarden: "../treewarden/README.md",
}

// Other pages outside the book.
pages! {
    upgrading_stores: "../state/persistence/UPGRADING.md",
}

// The macro crate does not run its own doctests by default.
pages! {
    derive_stored: "../runtime/macros/src/stored.md",
}
