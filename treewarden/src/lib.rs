//! Supervised actors and durable services for tokio.
//!
//! - **[Supervised actors](#a-supervised-actor)** keep their state in memory, handle one message at
//!   a time, and restart after a failure, as in Erlang/OTP.
//! - **[Clusters](cluster/index.html)** let actors call each other by name across nodes.
//! - **[Durable services](#a-durable-service)** store their state, messages and timers. The same
//!   program runs alone, on PostgreSQL or as a cluster.
//!
//! **Maturity: stable.** This applies to the default build. Each optional feature has the maturity
//! of its own crate.
//!
//! # Common tasks
//!
//! Start with the item that these tables name. Where another item can do the same task, its first
//! lines say when it is the better choice.
//!
//! | To | Use | Cargo features |
//! |---|---|---|
//! | supervise an actor | [`Child::actor`](supervisor::Child::actor) in a [`Supervisor`](supervisor::Supervisor), as [below](#a-supervised-actor) | |
//! | supervise a loop or another future | [`Tree::spawn`](supervisor::Tree::spawn), in place of `tokio::spawn` | |
//! | serve TCP or Unix connections | [`Tree::serve`](supervisor/struct.Tree.html#method.serve) | `server` |
//! | call an actor on another node | the client that `#[treewarden::actor(remote = "..")]` generates, as in [`cluster`](cluster/index.html) | `cluster`, `macros` |
//! | protect a call to an outside service | [`Dependency`](resilience::dependency::Dependency), which combines a timeout, a circuit breaker, retries and limits | |
//! | keep one actor for each key, such as a room, across a cluster and only in memory | [`Keyed`](keyed/struct.Keyed.html) | `cluster` |
//! | keep one actor for each key, such as a user, and store its state | [`#[treewarden::entity]`](attr.entity.html) in an app, as [below](#a-durable-service) | `app` |
//!
//! These tasks usually come next:
//!
//! | To | Use |
//! |---|---|
//! | send a message, or wait for a reply | [`tell`](runtime::ActorRef::tell), [`ask`](runtime::ActorRef::ask) |
//! | send a message later or periodically | [`Context::send_after`](runtime::Context::send_after), [`send_every`](runtime::Context::send_every) |
//! | restart several children when one fails | [`Supervisor::one_for_all`](supervisor::Supervisor::one_for_all), with each loop as a [`Child::spawned`](supervisor::Child::spawned) |
//! | run a job once, and wait for it at the shutdown | [`Tree::spawn_once`](supervisor::Tree::spawn_once) |
//! | supervise a blocking function | [`Child::blocking`](supervisor::Child::blocking) |
//! | move an existing tokio program into a tree | [Embedding in a tokio application](https://github.com/treewarden/treewarden/blob/main/docs/guides/embedding.md) |
//! | give an actor a database pool or configuration | a factory that captures it, wrapped in [`cloning`](supervisor::cloning) |
//! | supervise an actor that owns a connection | [`Tree::start_actor`](supervisor::Tree::start_actor) |
//! | keep state across restarts | [`Child::keeping`](supervisor::Child::keeping); see [Keeping state](#keeping-state) |
//! | reach an actor from its sibling | [`Child::using`](supervisor::Child::using); see [Reaching a sibling](#reaching-a-sibling) |
//! | delay a restart while a database is down | [`Child::waits_for`](supervisor::Child::waits_for) |
//! | handle several reads concurrently | [`Shared`](runtime::Shared) |
//! | run an actor without restarts | [`System::spawn`](runtime::System::spawn) |
//! | spread work over several workers | [`Pool`](supervisor::Pool), [`Router`](runtime::Router), [`WorkQueue`](runtime::WorkQueue) |
//! | publish to subscribers | [`System::topic`](runtime::System::topic), or `Node::topic` for all nodes (feature `cluster`) |
//! | keep one actor for each key in one process, without storing its state | [`entities`](entities/index.html) (feature `entities`) |
//! | write and test an entity with a timer and an activity | the program in [`app`](app/index.html) (features `app` and `testkit`) |
//! | stop on Ctrl-C or `SIGTERM` | `supervisor::run` or `supervisor::terminated` (feature `signal`) |
//! | finish an operation after its client disconnects | [`steps`] |
//! | list the running actors | [`System::snapshot`](runtime::System::snapshot) |
//! | monitor circuit breakers and limits | [`protection::register`] |
//! | log crashes and restarts | a `tracing` subscriber, and [`record_panic_locations`](runtime::record_panic_locations) for the file and line of each panic |
//!
//! See also [Items by purpose](#items-by-purpose), [Errors of calls](#errors-of-calls) and the
//! [building blocks](#building-blocks). The search accepts terms of Erlang, Akka, Orleans, Temporal,
//! Restate, ractor and kameo.
//!
//! # A supervised actor
//!
//! ```
//! use std::time::Duration;
//! use treewarden::prelude::*;
//!
//! struct Counter {
//!     total: u64,
//! }
//!
//! enum CounterMsg {
//!     Add(u64),
//!     Total(Reply<u64>),
//! }
//!
//! impl Actor for Counter {
//!     type Msg = CounterMsg;
//!     type Error = Failure;
//!
//!     async fn handle(&mut self, msg: CounterMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
//!         match msg {
//!             CounterMsg::Add(n) => self.total += n,
//!             CounterMsg::Total(reply) => reply.send(self.total),
//!         }
//!         Ok(())
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Failure> {
//!     let system = System::new("demo");
//!     let tree = Supervisor::one_for_one("app")
//!         .child(Child::actor("counter", |_| async { Ok(Counter { total: 0 }) }))
//!         .start(&system)
//!         .await?;
//!
//!     let counter = tree.actor::<CounterMsg>("counter")?;
//!     counter.tell(CounterMsg::Add(2)).await?;
//!     let total = counter.ask(CounterMsg::Total).timeout(Duration::from_secs(1)).await?;
//!     assert_eq!(total, 2);
//!
//!     tree.shutdown().await;
//!     Ok(())
//! }
//! ```
//!
//! The same actor can be written as methods: see [With the macro](#with-the-macro).
//!
//! # A durable service
//!
//! With the feature `app`, this is a complete HTTP service with one stored counter for each key. A
//! reply means that the new total survives a crash. Start with the module [`app`](app/index.html).
//!
#![cfg_attr(feature = "app-local", doc = "```no_run")]
#![cfg_attr(not(feature = "app-local"), doc = "```ignore")]
//! use axum::{Json, Router, extract::Path, routing::post};
//! use serde::{Deserialize, Serialize};
//! use treewarden::app::{App, IdempotencyKey, Stored};
//!
//! #[derive(Clone, Default, Serialize, Deserialize, Stored)]
//! #[stored(name = "counter", version = 1)]
//! struct Counter {
//!     total: u64,
//! }
//!
//! #[treewarden::entity(name = "counters", key = String)]
//! impl Counter {
//!     /// Returns the new total once it is stored.
//!     pub(crate) fn add(&mut self, n: u64) -> u64 {
//!         self.total += n;
//!         self.total
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> std::process::ExitCode {
//!     App::run("counter", async |app| {
//!         let counters = app.entities::<Counter>()?;
//!         let add = async move |Path(key): Path<String>, id: IdempotencyKey| {
//!             counters.of(key).add(1).idempotency_key(id).await.map(Json)
//!         };
//!         Ok(Router::new().route("/counters/{key}", post(add)))
//!     })
//!     .await
//! }
//! ```
//!
//! A method that returns `Err` changes nothing.
//!
//! # What to know about actors
//!
//! - **References survive restarts.** If the counter above crashes, `counter` stays valid. Queued
//!   messages wait for the next incarnation. An ask that was being handled fails with an error.
//! - **State does not survive restarts by default.** The factory given to `Child::actor` builds each
//!   incarnation from scratch. A durable entity (feature `app`) recovers its state, even
//!   after a crash of the process.
//! - **Mailboxes are bounded.** `tell` waits for capacity, and `try_tell` returns the message. The
//!   receiver's [`Overflow`](runtime::Overflow) policy decides what a full mailbox does.
//! - **No message is lost silently.** A message that is not handled is returned to its sender, or
//!   counted with a reason in [`DeadLetters`](runtime::DeadLetters).
//! - **Stop and kill overtake messages.** A stop takes effect after the current handler, and a kill
//!   at its next await. Rust cannot stop code that never awaits, so run such code on a
//!   [dedicated thread](runtime::Dispatcher::OwnThread).
//! - **Your application keeps its own `main`.** Starting a tree returns a handle. It installs
//!   nothing, opens no port and starts no runtime, so it runs beside your other tokio tasks.
//! - **Do not use `panic = "abort"`.** A panic can only be isolated if it unwinds.
//!
//! # Items by purpose
//!
//! - **Writing actors:** [`Actor`](runtime::Actor), [`Context`](runtime::Context),
//!   [`Reply`](runtime::Reply), [`Failure`](runtime::Failure).
//! - **Running and calling actors:** [`System`](runtime::System), [`ActorRef`](runtime::ActorRef),
//!   [`Mailbox`](runtime::Mailbox), [`Router`](runtime::Router).
//! - **Supervision:** [`Supervisor`](supervisor::Supervisor), [`Child`](supervisor::Child),
//!   [`Tree`](supervisor::Tree), [`Pool`](supervisor::Pool).
//! - **Clusters:** `Node`, `NodeConfig` and `ActorHandle` in [`cluster`](cluster/index.html),
//!   `Singleton` in [`singleton`](singleton/index.html), and `Keyed` in [`keyed`](keyed/index.html).
//! - **Durable services:** [`entity`](attr.entity.html), [`App`](app/struct.App.html),
//!   [`Entities`](app/struct.Entities.html), [`app::Context`](app/struct.Context.html),
//!   [`View`](app/struct.View.html).
//! - **Tests:** `Probe`, `TestCluster` and `Simulation` in [`testkit`](testkit/index.html).
//!
//! The [`prelude`] has the items of the first three groups. Durable services use `app::prelude`.
//!
//! # Errors of calls
//!
//! | Type | Is the error of |
//! |---|---|
//! | [`AskError`](runtime::AskError) | An ask to a local actor |
//! | `cluster::remote::RemoteAskError` | An ask through a remote client |
//! | [`app::CallError`](app/enum.CallError.html) | A call to a durable entity |
//! | [`supervisor::SupervisorError`] | A request to a supervisor, such as [`Tree::start_child`](supervisor::Tree::start_child) |
//! | [`resilience::breaker::BreakerError`] | A call through a circuit breaker that you use by itself |
//! | `cluster::agent::AgentCallError` | A command to the membership agent, such as `Node::leave` |
//! | `cluster::groups::BlockingCallError` | A remote tell or ask that ends with `.blocking(timeout)` |
//!
//! # Reaching a sibling
//!
//! A child names its dependencies and receives references to them at each start. It can name earlier
//! siblings, pools, and children of its ancestors. A wrong name or message type makes `start` fail
//! before any child has started.
//!
//! ```
//! use treewarden::prelude::*;
//!
//! # struct Store;
//! # impl Actor for Store {
//! #     type Msg = String;
//! #     type Error = Failure;
//! #     async fn handle(&mut self, _: String, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
//! # }
//! struct Api {
//!     store: ActorRef<String>, // stays valid when the store restarts
//! }
//! # impl Actor for Api {
//! #     type Msg = String;
//! #     type Error = Failure;
//! #     async fn handle(&mut self, line: String, _: &mut Context<Self>) -> Result<(), Failure> {
//! #         Ok(self.store.tell(line).await?)
//! #     }
//! # }
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Failure> {
//! # let system = System::new("demo");
//! let tree = Supervisor::one_for_one("app")
//!     .child(Child::actor("store", |_| async { Ok(Store) }))
//!     .child(Child::using("store").actor("api", |_, store| async { Ok(Api { store }) }))
//!     .start(&system)
//!     .await?;
//! # tree.actor::<String>("api")?.tell("a line".into()).await?;
//! # tree.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! # Keeping state
//!
//! A restarted actor normally starts with fresh state, because its old state may have caused the
//! crash. Use [`Kept`](supervisor::Kept) for the values that should survive:
//!
//! ```
//! use treewarden::prelude::*;
//!
//! struct Counter {
//!     total: Kept<u64>,
//! }
//!
//! impl Actor for Counter {
//!     type Msg = (u64, Reply<u64>); // the amount to add, and the reply channel
//!     type Error = Failure;
//!
//!     async fn handle(&mut self, (n, reply): Self::Msg, _cx: &mut Context<Self>) -> Result<(), Failure> {
//!         *self.total = self.total.checked_add(n).ok_or(Failure::msg("overflow"))?;
//!         reply.send(*self.total);
//!         Ok(())
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Failure> {
//!     let counter = Child::keeping("counter", 0, |total| Counter { total });
//!     let tree = Supervisor::one_for_one("app").child(counter).start(&System::new("state")).await?;
//!     let counter = tree.actor::<(u64, Reply<u64>)>("counter")?;
//!     counter.ask(|reply| (2, reply)).await?;
//!     assert!(counter.ask(|reply| (u64::MAX, reply)).await.is_err()); // crashes the counter
//!     assert_eq!(counter.ask(|reply| (3, reply)).await?, 5); // 3 with `Child::actor`
//!     tree.shutdown().await;
//!     Ok(())
//! }
//! ```
//!
//! [Supervision](https://github.com/treewarden/treewarden/blob/main/docs/concepts/supervision.md) describes other places for state, and what is unsafe to keep.
//!
//! # With the macro
//!
//! `#[treewarden::actor]` (feature `macros`) generates the enum, the dispatch, and a typed client with a method for each message.
//! The [documentation of `treewarden-macros`](../treewarden_macros/index.html) shows the generated code; you can write all of it
//! by hand.
//!
#![cfg_attr(feature = "macros", doc = "```")]
#![cfg_attr(not(feature = "macros"), doc = "```ignore")]
//! use treewarden::prelude::*;
//!
//! struct Counter {
//!     total: u64,
//! }
//!
//! #[treewarden::actor]
//! impl Counter {
//!     #[tell]
//!     fn add(&mut self, n: u64) {
//!         self.total += n;
//!     }
//!
//!     #[ask]
//!     async fn total(&mut self) -> u64 {
//!         self.total
//!     }
//! }
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Failure> {
//! # let system = System::new("demo");
//! let counter = CounterClient::from(system.spawn(Counter { total: 0 }));
//! counter.add(2).await?;
//! assert_eq!(counter.total().await?, 2);
//! # Ok(())
//! # }
//! ```
//!
//! # Modules and features
//!
//! Depend on this crate alone, because it re-exports the others. No feature is on by default.
//! [Cargo features](https://github.com/treewarden/treewarden/blob/main/docs/reference/features.md) lists every feature, including the integrations with other crates.
//!
//! | Module | Feature | Contents |
//! |---|---|---|
//! | [`runtime`] | | Actors, mailboxes, references, monitors, names and dead letters |
//! | [`supervisor`] | | Supervision trees of actors, tasks and supervisors |
//! | [`resilience`] | | Circuit breakers, retries, budgets and limits, also without actors |
//! | [`protection`] | | Monitoring for the policies of `resilience` |
//! | [`classify`] | | Classifiers of asks, HTTP responses and gRPC statuses, for retries and breakers |
//! | `layers` | `tower`, `http` | The policies of `resilience` as tower layers, for clients and servers |
//! | [`steps`] | | Multi-step operations that must not stop halfway |
//! | `actor` | `macros` | The macro shown above |
//! | `http` | `http`, `axum`, `tonic` | Status codes for actor errors, and deadline propagation |
//! | `config` | `config` | Typed configuration from TOML and the environment |
//! | `app` | `app` | Durable entities that run unchanged in one process or on a cluster |
//! | `operate` | `operate` | A dashboard, metrics, health checks, logs, traces and alerts |
//! | `testkit` | `testkit` | Probes, injected faults and seeded schedules for tests |
//!
//! # Building blocks
//!
//! An app assembles most of these modules. Use them directly only for a design that an app does not
//! offer.
//!
//! | Module | Feature | Contents |
//! |---|---|---|
//! | [`lease`] | | The lease trait and fencing tokens |
//! | `persistence` | `persistence` | Event sourcing, an outbox, durable timers, read models and backups |
//! | `Stored` | `serde`, `macros` | A trait and its derive that give a serde type a versioned format |
//! | `entities` | `entities` | Virtual actors that are addressed by key and passivated when idle |
//! | `cluster` | `cluster` | SWIM membership and references to actors on other nodes |
//! | `singleton` | `cluster` | A tree that runs on one node at a time, with failover |
//! | `keyed` | `cluster` | One actor for each key across a cluster, without disks |
//! | `placement` | `cluster` | Children on other nodes, kept at a number of replicas |
//! | `leases` | `leases` | Leader election and distributed locks |
//! | `consensus` | `consensus` | A built-in Raft store for leases and small values |
//! | `sharding` | `sharding` | Entities across a cluster, with rebalancing and failover |
//! | `volumes` | `volumes` | Raft-replicated storage for stores |
//! | `standby` | `standby` | A hot standby that takes over a store |
//! | `regions` | `regions` | Active-active entities built from CRDTs |
//! | `chaos` | `chaos` | Fault injection and chaos experiments |
//!
//! # Feature labels
//!
//! The label of an item names the feature of its module, and then any feature of the crate that
//! defines the item. Some of the latter have another name in this crate:
//!
//! | Module | Label | Feature of this crate |
//! |---|---|---|
//! | `app` | `cluster`, `cron`, `postgres`, `replicas` | The same name after `app-`; `app` enables all four |
//! | `leases` | `consul`, `etcd`, `kubernetes`, `postgres`, `zookeeper` | The same name after `lease-` |
//! | `operate` | `tls` | `operate-tls` |
//! | `persistence` | `service-backup` | `app-local`, `sharding` or `s3` |
//! | `persistence`, `resilience` | `actors`, `tokio` | None, because they are always on |

#![forbid(unsafe_code)]
#![allow(
    rustdoc::redundant_explicit_links,
    reason = "an intra-doc link to a module would break without the module's feature"
)]
#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(feature = "app-local")]
#[doc(inline)]
pub use treewarden_app as app;
#[doc(inline)]
pub use treewarden_base::lease;
#[cfg(feature = "chaos")]
#[doc(inline)]
pub use treewarden_chaos as chaos;
#[cfg(feature = "cluster")]
#[doc(inline)]
pub use treewarden_cluster as cluster;
#[cfg(feature = "consensus")]
#[doc(inline)]
pub use treewarden_consensus as consensus;
#[cfg(feature = "entities")]
#[doc(inline)]
pub use treewarden_entities as entities;
#[cfg(feature = "leases")]
#[doc(inline)]
pub use treewarden_leases as leases;
#[cfg(all(feature = "macros", feature = "cluster"))]
pub use treewarden_macros::RemoteMessage;
#[cfg(all(feature = "macros", feature = "serde"))]
pub use treewarden_macros::Stored;
#[cfg(feature = "macros")]
pub use treewarden_macros::actor;
#[cfg(feature = "app-local")]
pub use treewarden_macros::entity;
#[cfg(feature = "operate")]
#[doc(inline)]
pub use treewarden_operate as operate;
#[cfg(feature = "persistence")]
#[doc(inline)]
pub use treewarden_persistence as persistence;
#[cfg(feature = "serde")]
#[doc(no_inline)]
pub use treewarden_persistence::actor::Stored;
#[cfg(feature = "cluster")]
#[doc(inline)]
pub use treewarden_placement::{self as placement, keyed, singleton};
#[cfg(feature = "regions")]
#[doc(inline)]
pub use treewarden_regions as regions;
#[doc(inline)]
pub use treewarden_resilience as resilience;
#[doc(inline)]
pub use treewarden_runtime as runtime;
#[cfg(feature = "http")]
pub use treewarden_runtime::http;
#[doc(no_inline)]
pub use treewarden_runtime::{HealthChecks, HealthProblem};
#[cfg(feature = "sharding")]
#[doc(inline)]
pub use treewarden_sharding as sharding;
#[cfg(feature = "standby")]
#[doc(inline)]
pub use treewarden_standby as standby;
#[doc(inline)]
pub use treewarden_supervisor as supervisor;
#[cfg(feature = "config")]
#[doc(inline)]
pub use treewarden_supervisor::config;
#[cfg(feature = "volumes")]
#[doc(inline)]
pub use treewarden_volumes as volumes;

pub mod classify;
#[cfg(feature = "tower")]
pub mod layers;
pub mod protection;
pub mod steps;
#[cfg(feature = "testkit")]
pub mod testkit;

/// The crates that generated code uses. This module is not part of the public API.
#[cfg(feature = "serde")]
#[doc(hidden)]
pub mod __private {
    pub use serde;
}

/// The types that most programs need.
///
/// The feature `cluster` adds `Node`, `Keyed` and `Singleton`.
pub mod prelude {
    #[cfg(feature = "cluster")]
    pub use treewarden_cluster::Node;
    #[cfg(feature = "cluster")]
    pub use treewarden_placement::{keyed::Keyed, singleton::Singleton};
    pub use treewarden_runtime::{
        Actor, ActorRef, AskError, Context, ExitReason, Failure, Init, Mailbox, Overflow, Reply,
        Router, Routing, SpawnOptions, System, TellError,
    };
    pub use treewarden_supervisor::{
        Backoff, Child, Kept, Pool, Restart, Shutdown, Supervisor, TaskContext, Tree, cloning,
    };
}
