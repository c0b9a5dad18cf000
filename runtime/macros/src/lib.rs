//! The attribute [`actor`]: write an actor as methods, and get its message enum, its dispatch and a
//! typed client.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! Use it as `treewarden::actor`, with the feature `macros`. You could write all of the generated
//! code by hand, and can mix both: the messages are a normal enum, and the client is an `ActorRef`
//! with methods.
//!
//! This page describes `actor`. The crate also has two macros for durable state, which are beta:
//! [`macro@entity`] turns methods into a durable entity, and [`Stored`] gives a serde type a
//! versioned format.
//!
//! # What you write
//!
#![doc = "```"]
#![doc = "# use std::num::ParseIntError;"]
#![doc = "# use treewarden::prelude::*;"]
#![doc = "# pub struct DivideError;"]
#![doc = "pub struct Counter {"]
#![doc = "    total: u64,"]
#![doc = "}"]
#![doc = ""]
#![doc = include_str!("written/input.rs")]
#![doc = ""]
#![doc = "# #[tokio::main(flavor = \"current_thread\")]"]
#![doc = "# async fn main() -> Result<(), Failure> {"]
#![doc = "let system = System::new(\"demo\");"]
#![doc = "let counter = CounterClient::from(system.spawn(Counter { total: 0 }));"]
#![doc = "counter.add(40).await?;"]
#![doc = "counter.parse(\"2\".to_owned()).await?;"]
#![doc = "assert_eq!(counter.total().await?, (42, 1));"]
#![doc = "# Ok(())"]
#![doc = "# }"]
#![doc = "```"]
//!
//! # What is generated
//!
//! This is the complete expansion, except that the real one uses full paths such as
//! `::treewarden::runtime::Reply`.
//!
#![doc = "```"]
#![doc = "# use std::{fmt, num::ParseIntError};"]
#![doc = "# use treewarden::runtime::*;"]
#![doc = "# pub struct DivideError;"]
#![doc = "# pub struct Counter {"]
#![doc = "#     total: u64,"]
#![doc = "# }"]
#![doc = include_str!("written/output.rs")]
#![doc = "# #[tokio::main(flavor = \"current_thread\")]"]
#![doc = "# async fn main() -> Result<(), Failure> {"]
#![doc = "# let system = System::new(\"demo\");"]
#![doc = "# let counter = CounterClient::from(system.spawn(Counter { total: 0 }));"]
#![doc = "# counter.add(40).await?;"]
#![doc = "# counter.parse(\"2\".to_owned()).await?;"]
#![doc = "# assert_eq!(counter.total().await?, (42, 1));"]
#![doc = "# Ok(())"]
#![doc = "# }"]
#![doc = "```"]
#![forbid(unsafe_code)]

mod arguments;
mod entity;
mod errors;
mod expand;
mod input;
mod key;
mod method;
mod remote;
mod stored;
mod types;

use proc_macro::TokenStream;

/// Turns an `impl` block into an actor: generates the message enum, `impl Actor`, and a client.
///
/// The [crate's documentation](crate) shows the generated code.
///
/// # Marking methods
///
/// - `#[tell] fn add(&mut self, n: u64)` returns nothing, or a `Result<(), E>` whose error fails
///   the actor. Its variant is `Add(u64)`. The client's `add(n)` returns a `Tell`, and `try_add(n)`
///   does not wait.
/// - `#[ask] fn total(&self) -> u64` replies with its return value, even if that is a `Result`. Its
///   variant is `Total(Reply<u64>)`. The client's `total()` returns an `Ask`, with `.timeout(..)`
///   and its other methods.
/// - `#[ask(fails)] fn take(&mut self) -> Result<u64, E>` replies with the `u64`. An error fails
///   the actor, and the asker gets `AskError::CrashedWhileHandling`. Its variant is
///   `Take(Reply<u64>)`, and the client's `take()` returns an `Ask`.
/// - `#[ask] fn later(&mut self, reply: Reply<u64>)` replies through `reply`, possibly later, and
///   has the return type of a tell. Its variant is `Later(Reply<u64>)`, and the client's `later()`
///   returns an `Ask`. A macro sees only names, so an ask with such a return type needs an alias for
///   another generic type named `Reply`. In other asks, a path such as `job::Reply<T>` is enough.
/// - `#[hook]` moves `started`, `stopped` or `label` into `impl Actor` unchanged.
/// - A method without an attribute stays an ordinary method.
///
/// These rules apply to tells and asks:
///
/// - Methods take `&mut self` or `&self`, can be `async`, and can take `cx: &mut Context<Self>` in
///   any position. An `async` method with `&self` needs an actor that is `Sync`, because its future
///   moves between threads; otherwise use `&mut self`.
/// - The other arguments are the fields of the message, in order. They must be owned values,
///   because the message outlives the call.
/// - Synchronous code replaces `.await` with `.blocking(timeout)`.
/// - Documentation, `cfg`, `deprecated` and visibility are copied from the method. A lint that the
///   method or the block allows is allowed in the generated code too. Inside `cfg_attr`, these
///   attributes are copied with their condition. A marker such as `#[tell]` is always written
///   directly; for a conditional message, put `cfg` on its method.
/// - An error becomes the actor's error with `?`, and the
///   [`Failure`](../treewarden_runtime/struct.Failure.html) names the line at which the method
///   declares its return type.
///
/// # Arguments
///
/// All are optional: `#[treewarden::actor(message = Name, error = MyError)]`.
///
/// | argument | sets | default |
/// |---|---|---|
/// | `message = Name` | the name of the enum | `CounterMsg` for a `Counter` |
/// | `client = Name` | the name of the client | `CounterClient` |
/// | `error = Type` | `Actor::Error` | `Failure` |
/// | `vis = pub` | the visibility of the enum and the client | the widest among the message methods |
/// | `derive(Clone, Debug)` | what the enum derives | nothing |
/// | `remote = "chat/room"` | the name of the messages on the wire; see [below](#remote-actors) | a local actor |
/// | `version = 2` | the version of remote messages | 1 |
/// | `crate = path` | the path of the facade | `::treewarden` |
///
/// The visibility must be at least as wide as that of the actor.
///
/// # Remote actors
///
/// With `remote = "chat/room"` and the feature `cluster`, other nodes can call the actor. The name
/// identifies the messages, and must be the same on all nodes. The arguments and replies must
/// implement serde's traits, and are encoded as with [`RemoteMessage`].
///
/// The client then wraps an `ActorHandle`. You create it with `From`, from a local or remote
/// reference, a name, a singleton's handle or a router. It can be an argument or a reply, and can be
/// compared, hashed and passed to `cx.monitor`. Its `actor_ref()` returns that handle. Its asks fail
/// with `RemoteAskError` instead of `AskError`, even if the actor is local.
///
/// A rolling deploy can add methods, and arguments of an `Option` type. Methods and arguments are
/// identified by their names. Other changes need a new method, or a new `version`. Leading
/// underscores are not part of an argument's name, unless the method has both `_limit` and `limit`.
/// Do not add one of these beside the other, because that changes the name of `_limit`.
///
/// `#[tell(local)]` marks a message that other nodes cannot send, such as that of a monitor or a
/// timer. Its arguments need no serde traits.
///
/// # Generics
///
/// The parameters and `where` clauses of the block are copied to the generated code. The enum and
/// the client have only the parameters that the messages use, so an actor can have others that its
/// users never see:
///
/// ```
/// use std::{collections::HashMap, hash::Hash};
///
/// use treewarden::prelude::*;
///
/// struct Cache<K, V, F> {
///     known: HashMap<K, V>,
///     load: F,
/// }
///
/// #[treewarden::actor]
/// impl<K, V, F> Cache<K, V, F>
/// where
///     K: Hash + Eq + Clone + Send + 'static,
///     V: Clone + Send + 'static,
///     F: Fn(&K) -> V + Send + 'static,
/// {
///     #[ask]
///     fn get(&mut self, key: K) -> V {
///         let load = &self.load;
///         self.known.entry(key).or_insert_with_key(load).clone()
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
/// let cache = Cache { known: HashMap::new(), load: |key: &u32| key.to_string() };
/// let cache: CacheClient<u32, String> = system.spawn(cache).into();
/// assert_eq!(cache.get(7).await?, "7");
/// # Ok(())
/// # }
/// ```
///
/// A bound that names an omitted parameter is omitted too. If a message contains a `Vec<J>`, write
/// `J: Send + 'static` even if such a bound implies it. A message can contain an associated type such
/// as `I::Item`. The client may then also have the parameters of its bound, such as the `T` of
/// `I: Iterator<Item = T>`.
///
/// If another type in a message needs an omitted bound, repeat the bound without the omitted
/// parameter. For example, `S: Store + Store<Error = E>` lets a message contain a `Request<S>` that
/// requires `S: Store`.
///
/// A parameter that is used only by methods with a `cfg` attribute needs one of them in every
/// configuration, because the enum cannot have an unused parameter.
///
/// # Subscribing with a method
///
/// A topic delivers to a `Recipient`. Inside the actor, `cx.recipient(CounterMsg::Add)` returns one
/// that calls `add`. For a method without arguments, write `cx.recipient(|_| CounterMsg::Reset)`.
///
/// The client has the same `recipient`, unless a message has that name. For a remote actor it returns
/// an `Option`, which is `None` unless the client refers to one actor on this node.
///
/// # Using the reference directly
///
/// The client only sends messages. For everything else, use its `actor_ref()`, whose methods take
/// the message enum:
///
/// ```
/// use treewarden::{prelude::*, runtime::{Criticality, MessageContext}};
///
/// # struct Counter(u64);
/// #[treewarden::actor(message = Change)]
/// impl Counter {
///     #[tell]
///     fn add(&mut self, n: u64) {
///         self.0 += n;
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
/// let counter = CounterClient::from(system.spawn(Counter(0)));
/// let context = MessageContext::new().with_criticality(Criticality::Critical);
/// counter.actor_ref().tell_with(Change::Add(1), context).await?;
/// counter.actor_ref().stop();
/// # Ok(())
/// # }
/// ```
#[proc_macro_attribute]
pub fn actor(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand::actor(arguments.into(), item.into()).into()
}

/// Implements `RemoteMessage` for a handwritten message type, which also derives serde's traits.
///
/// `#[remote(name = "chat/room")]` identifies the type on all nodes. `version = 2` replaces the
/// default version 1, and `crate = path` the path of the facade.
///
/// The message and its replies are encoded in MessagePack, with the names of fields and variants. A
/// rolling deploy can therefore add a variant, or a named field that is an `Option` or has
/// `#[serde(default)]`. An older node ignores an unknown field, and rejects an unknown variant.
///
/// JSON values work, and so do serde's `tag`, `untagged`, `flatten` and `skip_serializing_if`. These
/// are the exceptions:
///
/// - The sender refuses a `Some` that contains `None`, `()` or a JSON null, which would arrive as
///   `None`.
/// - Serde does not decode `u128` or `i128` inside `tag`, `untagged` or `flatten`.
/// - A skipped field that is not an `Option` needs `#[serde(default)]`.
#[proc_macro_derive(RemoteMessage, attributes(remote))]
pub fn remote_message(item: TokenStream) -> TokenStream {
    remote::expand(item.into())
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}

#[doc = include_str!("entity/docs.md")]
///
/// # What you write
///
#[doc = "```"]
#[doc = "#[derive(Clone, Default, serde::Serialize, serde::Deserialize, treewarden::Stored)]"]
#[doc = "#[stored(name = \"counter\", version = 1)]"]
#[doc = "pub struct Counter {"]
#[doc = "    total: u64,"]
#[doc = "}"]
#[doc = ""]
#[doc = include_str!("written/entity_input.rs")]
#[doc = "# fn main() {}"]
#[doc = "```"]
///
/// # What is generated
///
/// This listing omits `allow` attributes and shortens paths. The generated code reaches serde
/// through `treewarden`, so it needs no other dependency.
///
#[doc = "```"]
#[doc = "# use std::fmt;"]
#[doc = "# use treewarden::{app::*, runtime::Failure};"]
#[doc = "# #[derive(Clone, Default, serde::Serialize, serde::Deserialize, Stored)]"]
#[doc = "# #[stored(name = \"counter\", version = 1)]"]
#[doc = "# pub struct Counter { total: u64 }"]
#[doc = include_str!("written/entity_output.rs")]
#[doc = "# fn main() {}"]
#[doc = "```"]
#[proc_macro_attribute]
pub fn entity(arguments: TokenStream, item: TokenStream) -> TokenStream {
    entity::expand(arguments.into(), item.into()).into()
}

#[doc = include_str!("stored.md")]
#[proc_macro_derive(Stored, attributes(stored))]
pub fn stored(item: TokenStream) -> TokenStream {
    stored::expand(item.into()).into()
}

/// Implements `Display` and `FromStr` for an entity key that is a struct with named fields.
///
/// The text has the fields in order, with slashes between them. Within a field, `%` is written as
/// `%25` and `/` as `%2F`. Entities are stored under that text, so do not add or reorder fields later.
///
/// Each field but the last gets a function `FIELD_prefix`, which takes the fields up to it. It returns
/// the start that exactly the keys with those values have.
///
/// `#[entity_key(crate = path)]` sets the path of the facade, whose default is `::treewarden`.
///
/// ```
/// #[derive(treewarden::app::EntityKey)]
/// struct ChatKey {
///     tenant: String,
///     user: u64,
///     chat: u64,
/// }
///
/// let key = ChatKey { tenant: "a/b".into(), user: 7, chat: 1 };
/// assert_eq!(key.to_string(), "a%2Fb/7/1");
/// assert_eq!(ChatKey::tenant_prefix("a"), "a/");
/// assert_eq!(ChatKey::user_prefix("a", 7), "a/7/");
/// ```
#[proc_macro_derive(EntityKey, attributes(entity_key))]
pub fn entity_key(item: TokenStream) -> TokenStream {
    key::expand(item.into())
        .unwrap_or_else(syn::Error::into_compile_error)
        .into()
}
