//! Code that the crates of Treewarden share. It has no dependencies unless a feature adds them.
//!
//! **Maturity: internal.** Only [`lease`] is for users, who find it as `treewarden::lease`. It has
//! the lease trait and fencing tokens. Everything else can change in any version.
//!
//! | Feature | Adds |
//! |---|---|
//! | `clock` | The wall clock, and monotonic clocks that count during a suspend |
//! | `skewed-clocks` | Clocks that a test can move |
//! | `net`, `task` | Sockets and blocking tasks that a simulation can replace |
//! | `simulation` | Lets a simulator replace the environment of its own thread |
//! | `config` | The reader of all TOML formats |
//! | `join` | Waiting for many futures |
//! | `tls` | TLS for connections to external servers |

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod attempts;
#[doc(hidden)]
pub mod backoff;
#[doc(hidden)]
pub mod clock;
#[cfg(feature = "config")]
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod deadline;
#[doc(hidden)]
pub mod drivers;
#[doc(hidden)]
pub mod duration;
#[doc(hidden)]
pub mod env;
#[doc(hidden)]
pub mod escape;
#[cfg(feature = "join")]
#[doc(hidden)]
pub mod join;
pub mod lease;
#[doc(hidden)]
pub mod local;
#[doc(hidden)]
pub mod log_limit;
#[doc(hidden)]
pub mod plural;
#[doc(hidden)]
pub mod random;
#[doc(hidden)]
pub mod secret;
#[doc(hidden)]
pub mod seeds;
#[doc(hidden)]
pub mod sync;
#[cfg(feature = "task")]
#[doc(hidden)]
pub mod task;
#[doc(hidden)]
pub mod text;
#[cfg(feature = "tls")]
#[doc(hidden)]
pub mod tls;
