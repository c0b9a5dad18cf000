//! The examples of Treewarden, and the code they share.
//!
//! These examples are packages that build only what they use. Run one with `cargo run -p NAME`.
//!
//! | Name | Shows |
//! |---|---|
//! | `hello` | A supervised actor |
//! | `chat` | A cluster of three processes, with a group, a singleton and keys that kill nodes |
//! | `service` | An order service behind HTTP, on plain actors |
//! | `gateway` | An API gateway with retries, breakers, a fallback and a rate for each tenant |
//! | `embedded-server` | A TCP server whose listener, connections and writer are supervised |
//! | `counter` | A durable counter that runs alone, on PostgreSQL or as a cluster |
//! | `auction` | Live bids in a browser, a slow job, a nightly report and an indexed view |
//! | `treewarden-bank` | With `-- kill`, books that balance although their process is killed |
//!
//! The others share a larger build. Run one with `cargo run -p treewarden-examples --example NAME`.
//!
//! | Name | Shows |
//! |---|---|
//! | `macro` | The actor of `hello`, written as methods |
//! | `embed` | A supervision tree inside a web service |
//! | `adopting` | Background loops that move from `tokio::spawn` to a tree |
//! | `overload` | A service under ten times its load |
//! | `orders` | Durable orders with a saga, an expiry timer and a read model |
//! | `assistant` | A multi-tenant AI chat with streamed answers, quotas, billing and erasure |
//! | `auction` | The same auction, which here also runs on PostgreSQL and as a cluster |
//! | `transfers` | Money that stays exact while nodes are killed; add `--release` |
//! | `node` | A cluster node, and the command that starts the next one |
//! | `placement` | Actors that keep running while nodes die and leave |
//! | `cluster` | Three processes that count words while parts of them are killed; add `--release` |
//!
//! The example files are short. Longer code, and code that is tested elsewhere, is in this library.
#![forbid(unsafe_code)]

pub mod adopting;
pub mod by_hand;
pub mod embed;
pub mod transfers;

// The order service is a separate crate, so that it builds without the cluster.
pub use order_service::{self as service, web};

// The word count is as large as all other examples together, so it is a separate crate.
pub use treewarden_wordcount::{self as wordcount, netns};
