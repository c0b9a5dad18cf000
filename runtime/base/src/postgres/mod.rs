//! PostgreSQL as all crates reach it.
//!
//! | file | subject |
//! |---|---|
//! | `address` | `postgres://…`: where the server is, and how to speak to it |

mod address;

use std::error::Error as _;
use std::fmt;

use tokio_postgres::config::SslMode;
use tokio_postgres_rustls::MakeRustlsConnect;

pub use address::Address;

/// What encrypts connections, ready for use.
#[derive(Clone)]
pub struct Encryption(pub MakeRustlsConnect);

impl Address {
    /// What encrypts connections to this server, if the address wants that.
    ///
    /// # Errors
    ///
    /// The file with the certificates to trust can't be used.
    pub fn encryption(&self) -> Result<Encryption, String> {
        let authorities = self.authorities.as_deref();
        let config = match self.config.get_ssl_mode() {
            // It is asked for all the same, and never used.
            SslMode::Disable => crate::tls::without_roots(),
            _ => crate::tls::client(authorities, None),
        };
        Ok(Encryption(MakeRustlsConnect::new(config?)))
    }
}

impl fmt::Debug for Encryption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Encryption")
    }
}

/// What the server or the network said, with everything behind it.
#[must_use]
pub fn text(error: &tokio_postgres::Error) -> String {
    if let Some(said) = error.as_db_error() {
        return format!("{} ({})", said.message(), said.code().code());
    }
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text += ": ";
        text += &cause.to_string();
        source = cause.source();
    }
    text
}
