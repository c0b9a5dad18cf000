//! An actor runtime with supervision trees for tokio, modelled on Erlang/OTP.
//!
//! **Maturity: stable.** This applies to the default build. Each optional feature has the maturity
//! of its own crate.
//!
//! - **Actors** own their state and handle one message at a time, from a bounded mailbox.
//! - **Supervisors** restart actors, tasks and threads that fail, by the rules you set.
//! - **Clusters** are optional: gossip membership, and references to actors on other nodes.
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
//! # What to know
//!
//! - **References survive restarts.** If the counter above crashes, `counter` stays valid. Queued messages wait for the next
//!   incarnation; an ask whose request was in the handler fails with an error that says so.
//! - **State does not survive restarts**, unless you choose so. The factory given to `Child::actor` builds each incarnation from scratch;
//!   a persistent actor (feature `persistence`) goes on with what it knew, also after a crash of the process.
//! - **Mailboxes are bounded.** `tell` waits for room, `try_tell` hands the message back. The receiver's
//!   [`Overflow`](runtime::Overflow) policy decides what a full mailbox does.
//! - **No message is lost silently.** If it is not handled, it is handed back, or counted with a reason in
//!   [`DeadLetters`](runtime::DeadLetters).
//! - **Stop and kill overtake messages.** A stop takes effect after the current handler, a kill at its next await. Code that never
//!   awaits cannot be stopped in Rust, so run it on a [thread of its own](runtime::Dispatcher::OwnThread).
//! - **Your application keeps its own `main`.** Starting a tree returns a handle. It installs nothing, opens no port, starts no
//!   runtime, and runs next to whatever else uses the same tokio runtime.
//! - **Do not use `panic = "abort"`.** A panic can only be isolated if it unwinds.
//!
//! # How do I ...
//!
//! | | |
//! |---|---|
//! | give an actor a database pool or a configuration? | capture it in the factory, and clone it for each incarnation |
//! | keep state across restarts? | [`Child::keeping`](supervisor::Child::keeping), in a sibling, or in a store: [see below](#keeping-state) |
//! | reach an actor from its sibling? | [`Child::using`](supervisor::Child::using): [see below](#reaching-a-sibling) |
//! | run a plain future or a blocking function under supervision? | [`Child::task`](supervisor::Child::task), [`Child::blocking`](supervisor::Child::blocking) |
//! | replace `tokio::spawn` in a program that exists? | [`Tree::spawn`](supervisor::Tree::spawn); `docs/guides/embedding.md` goes through it |
//! | have a child wait while its database is away? | [`Child::waits_for`](supervisor::Child::waits_for) |
//! | handle several reads at a time? | [`Shared`](runtime::Shared) |
//! | run an actor without a supervisor? | [`System::spawn`](runtime::System::spawn); it is not restarted |
//! | send a message later, or periodically? | [`Context::send_after`](runtime::Context::send_after), [`send_every`](runtime::Context::send_every) |
//! | have an actor for each user or order? | [entities](https://github.com/treewarden/treewarden/blob/main/docs/concepts/entities.md) (feature `entities`) |
//! | spread work over several workers? | [`Pool`](supervisor::Pool), [`Router`](runtime::Router), [`WorkQueue`](runtime::WorkQueue) |
//! | stop on Ctrl-C or `SIGTERM`? | start the tree in `supervisor::run` (feature `signal`), which runs a program to its exit code; or await `supervisor::terminated()` |
//! | not leave an order half done when the client hangs up? | [`steps`] |
//! | see what is running? | print [`System::snapshot`](runtime::System::snapshot) |
//! | see which breakers are open, and which limits are reached? | [`protection::show`] |
//! | see what happened? | install a `tracing` subscriber; for file and line of panics, call [`record_panic_locations`](runtime::record_panic_locations) first in `main` |
//!
//! # Reaching a sibling
//!
//! A child names those that it uses, and is given them at each start: siblings that start before it, by their ids, pools, and children of the supervisors
//! above. A name or type that is wrong is an error of `start`, before anything has started.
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
//! A restarted actor begins anew, because what it knew may be what made it crash. What may outlive that is said:
//!
//! ```
//! use treewarden::prelude::*;
//!
//! struct Counter {
//!     total: Kept<u64>,
//! }
//!
//! impl Actor for Counter {
//!     type Msg = (u64, Reply<u64>); // what to add, and who wants to know the total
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
//! `docs/concepts/supervision.md` says where else it can lie, and what not to carry over.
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
//! # Modules
//!
//! Depend on this crate alone: it re-exports the others.
//!
//! | module | crate | contents |
//! |---|---|---|
//! | [`runtime`] | `treewarden-runtime` | actors, mailboxes, references, monitors, names, dead letters |
//! | [`supervisor`] | `treewarden-supervisor` | supervision trees of actors, tasks and supervisors |
//! | [`resilience`] | `treewarden-resilience` | circuit breakers, retries, budgets, limits; usable without actors |
//! | [`protection`] | | shows the policies of `resilience` in the snapshot and the metrics of a system |
//! | [`steps`] | | operations of several steps that must not stay half done |
//! | `http` (features `http`, `axum`, `tonic`) | `treewarden-runtime` | asks behind HTTP and gRPC: errors as answers, deadlines that come with requests |
//! | `config` (feature `config`) | `treewarden-supervisor` | settings of a program and its tree, from TOML and the environment |
//! | `persistence` (feature `persistence`) | `treewarden-persistence` | journals on disk, persistent actors, an outbox, durable timers |
//! | `cluster` (feature `cluster`) | `treewarden-cluster` | gossip membership, references to actors on other nodes |
//! | [`lease`] | `treewarden-base` | who may do a piece of work, and the token by which a resource can tell |
//! | `singleton` (feature `cluster`) | `treewarden-placement` | a tree that runs on one member of a cluster at a time, with failover |
//! | `placement` (feature `cluster`) | `treewarden-placement` | children on other nodes: started there, or kept at a number of replicas |
//! | `entities` (feature `entities`) | `treewarden-entities` | millions of small actors, each found by its key and awake while it is needed |
//! | `standby` (feature `standby`) | `treewarden-standby` | a store on several nodes: one writes it, the others follow and take over |
//! | `leases` (feature `leases`) | `treewarden-leases` | leases that are held, and the servers that grant them |
//! | `consensus` (feature `consensus`) | `treewarden-consensus` | leases and a small map that a majority of some nodes agrees on |
//! | `sharding` (feature `sharding`) | `treewarden-sharding` | entities spread over the nodes of a cluster |
//! | `volumes` (feature `volumes`) | `treewarden-volumes` | files that several nodes keep, for stores |
//! | `regions` (feature `regions`) | `treewarden-regions` | entities that several regions change at once |
//! | `operate` (feature `operate`) | `treewarden-operate` | a page, metrics, health, logs, traces and alerts |
//! | `chaos` (feature `chaos`) | `treewarden-chaos` | faults on purpose, which end by themselves, and experiments with them |
//! | `actor` (feature `macros`) | `treewarden-macros` | the macro above |
//! | `testkit` (feature `testkit`) | `treewarden-testkit` | for tests: probes, fault injection, schedules that replay from a seed |
//!
//! # Features
//!
//! None is on by default.
//!
//! | feature | adds |
//! |---|---|
//! | `macros` | `#[treewarden::actor]` |
//! | `cluster` | membership, remote references, singletons, placement |
//! | `persistence` | state that outlives the process, without a server |
//! | `entities` | small actors that are found by a key; with `persistence` their state outlives the process |
//! | `postgres` | the same in a PostgreSQL server; includes `persistence` |
//! | `standby` | a store that another node takes over; includes `cluster` and `persistence` |
//! | `leases` | holding leases |
//! | `lease-postgres`, `lease-etcd`, `lease-zookeeper`, `lease-kubernetes`, `lease-consul` | the server that grants them; includes `leases` |
//! | `consensus` | leases and a map from your own nodes; includes `cluster` and `leases` |
//! | `sharding` | entities on all nodes of a cluster; includes `consensus`, `entities` and `persistence` |
//! | `volumes` | stores on the disks of several nodes; includes `consensus` and `persistence` |
//! | `regions` | active-active entities, with convergent types; includes `sharding` and `persistence` |
//! | `operate` | a page for people, and what Prometheus, Kubernetes and load balancers ask for |
//! | `operate-tls` | that page over TLS, for people on other machines; includes `operate` |
//! | `otlp`, `webhook` | traces to a collector; alerts to an address; include `operate` |
//! | `chaos` | faults on purpose, and experiments with them; includes `operate` |
//! | `cluster-file` | node settings from a TOML file; includes `cluster` |
//! | `signal` | `supervisor::run`: a program that is a tree, to its exit code; `supervisor::terminated()`: resolves at `SIGTERM` or Ctrl-C |
//! | `config` | one typed configuration of a program and its tree, from TOML and the environment |
//! | `cancellation` | `CancellationToken` of tokio-util: tasks get one, and one can end a tree |
//! | `process` | OS processes as children (Unix) |
//! | `ractor` | actors of the ractor crate as children |
//! | `tower` | an ask as a tower `Service` |
//! | `axum`, `tonic` | services behind HTTP and gRPC: errors of actors are answers, and deadline, criticality and trace come with a request |
//! | `http` | the same layer for any other server that speaks tower |
//! | `metrics` | reports what [`Observed`](runtime::Observed) measures, and the state of [protections](protection), to a recorder of the `metrics` crate |
//! | `testkit` | the test kit; enable it in `[dev-dependencies]` |

#![forbid(unsafe_code)]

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
#[cfg(feature = "macros")]
pub use treewarden_macros::actor;
#[cfg(feature = "operate")]
#[doc(inline)]
pub use treewarden_operate as operate;
#[cfg(feature = "persistence")]
#[doc(inline)]
pub use treewarden_persistence as persistence;
#[cfg(feature = "cluster")]
#[doc(inline)]
pub use treewarden_placement::{self as placement, singleton};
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
#[cfg(feature = "testkit")]
#[doc(inline)]
pub use treewarden_testkit as testkit;
#[cfg(feature = "volumes")]
#[doc(inline)]
pub use treewarden_volumes as volumes;

pub mod protection;
pub mod steps;

/// What most programs need.
pub mod prelude {
    pub use treewarden_runtime::{
        Actor, ActorRef, AskError, Context, ExitReason, Failure, Init, Mailbox, Overflow, Reply,
        Router, Routing, SpawnOptions, System, TellError,
    };
    pub use treewarden_supervisor::{
        Backoff, Child, Kept, Pool, Restart, Shutdown, Supervisor, TaskContext, Tree,
    };
}
