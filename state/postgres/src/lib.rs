//! PostgreSQL connections for Treewarden's stores, leases and command-line tool.
//!
//! **Maturity: internal.** The API can change in any version.
//!
//! An [`Address`] combines a connection URL with libpq's environment variables and default files,
//! and opens connections. It is stricter than libpq about TLS: a server beyond loopback needs it by
//! default, and `sslmode=prefer`, `require` and `verify-ca` verify both the server's certificate and its host name, unless the URL contains
//! `uselibpqcompat=true`.
//!
//! No error, log message or `Debug` output contains the password.

#![forbid(unsafe_code)]

mod address;
mod connect;
mod error;
mod parameters;
mod passfile;
#[doc(hidden)]
pub mod pool;
mod route;
#[doc(hidden)]
pub mod scripts;
mod socket;
#[cfg(all(test, unix))]
mod tests;
mod tls;
mod verifier;

pub use address::Address;
pub use error::{
    AddressError, ConnectError, ConnectErrorKind, describe, ends_session, is_transient,
};

/// An SQL expression whose value is the empty text. In a transaction that writes, it overrides a
/// `client_min_messages` that would hide the warning about an unreplicated commit.
pub const SHOW_WARNINGS: &str = "left(set_config('client_min_messages', 'warning', true), 0)";
