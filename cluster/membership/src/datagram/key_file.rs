//! The key of a cluster in a file.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{Key, KeyError};
use treewarden_base::text;

impl Key {
    /// Reads a key from a file such as the `gossip.key` of `treewarden certs`.
    ///
    /// The file contains 64 hexadecimal digits in UTF-8 or UTF-16, optionally surrounded by white
    /// space. A world-readable file is accepted with a warning.
    ///
    /// # Errors
    ///
    /// Returns a [`KeyFileError`] that names the file.
    pub fn from_file(path: impl AsRef<Path>) -> Result<Self, KeyFileError> {
        let path = path.as_ref();
        let text = text::read(path).map_err(|source| {
            // The error quotes the path, which must not be a key that was passed by mistake.
            match Self::from_hex(&path.to_string_lossy()) {
                Ok(_) => KeyFileError::Read {
                    path: "(not shown)".into(),
                    source: io::Error::new(
                        source.kind(),
                        "a key was given as a path; use Key::from_hex",
                    ),
                },
                Err(_) => KeyFileError::Read {
                    path: path.to_owned(),
                    source,
                },
            }
        })?;
        let key = Self::from_hex(&text).map_err(|source| KeyFileError::Key {
            path: path.to_owned(),
            source,
        })?;
        if text::is_open_to_all(path) {
            tracing::warn!(file = %path.display(), "{}", text::SECRET_IS_OPEN);
        }
        Ok(key)
    }
}

/// The reason why a key could not be read from a file.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The file could not be read.
    #[error("cannot read the key in {}: {source}", path.display())]
    Read {
        /// The path of the file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file does not contain a valid key.
    #[error("{}: {source}", path.display())]
    Key {
        /// The path of the file.
        path: PathBuf,
        /// The problem with its contents.
        source: KeyError,
    },
}
