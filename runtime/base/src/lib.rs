//! What the crates of Treewarden share, without a dependency of its own unless a feature asks for it.
//!
//! **Maturity: internal.** Everything except the `lease` module can change in any version.
//!
//! | module | subject |
//! |---|---|
//! | [`lease`] | who may do a piece of work, and the token by which a resource can tell |
//! | [`random`] | numbers that follow from a seed |
//! | [`backoff`] | how delays grow |
//! | [`drivers`] | detection of a tokio runtime without timers or I/O |
//! | [`duration`] | durations in files of settings |
//! | [`sync`] | locks that outlive a panic |
//! | [`local`] | thread-local cells on the paths of messages |
//! | [`clock`] | the time of day, and clocks that count through the suspension of a machine (feature `clock`; `skewed-clocks` for tests) |
//! | [`text`] | text files as people save them |
//! | `tls` | TLS for connections to servers that somebody else runs (feature `tls`) |
//!
//! [`lease`] is for users, who find it as `treewarden::lease`. The rest is plumbing and may change with any version.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod backoff;
#[doc(hidden)]
pub mod clock;
#[cfg(feature = "config")]
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod drivers;
#[doc(hidden)]
pub mod duration;
pub mod lease;
#[doc(hidden)]
pub mod local;
#[doc(hidden)]
pub mod random;
#[doc(hidden)]
pub mod sync;
#[doc(hidden)]
pub mod text;
#[cfg(feature = "tls")]
#[doc(hidden)]
pub mod tls;
