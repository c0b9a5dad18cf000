//! Loading of cluster keys from a file.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{Key, KeyError, Keyring};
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
        load(path.as_ref(), Self::from_hex)
    }
}

impl Keyring {
    /// Reads a key file with one key on each line. The first key encrypts, and all keys decrypt.
    ///
    /// # Errors
    ///
    /// See [`Key::from_file`].
    pub fn from_file(path: impl AsRef<Path>) -> Result<Self, KeyFileError> {
        load(path.as_ref(), Self::from_lines)
    }

    /// Parses the contents of a [key file](Self::from_file). Blank lines are ignored.
    ///
    /// # Errors
    ///
    /// Fails if a line is not a key, or if there is no key.
    pub fn from_lines(text: &str) -> Result<Self, KeyError> {
        let mut lines = text
            .split(['\n', '\r'])
            .filter(|line| !text::trim(line).is_empty());
        let mut keyring = Self::new(Key::from_hex(lines.next().unwrap_or_default())?);
        for line in lines {
            keyring.add(Key::from_hex(line)?);
        }
        Ok(keyring)
    }
}

fn load<T>(path: &Path, parse: fn(&str) -> Result<T, KeyError>) -> Result<T, KeyFileError> {
    let text = text::read(path).map_err(|source| {
        // The error quotes the path, which must not be a key that was passed by mistake.
        match Key::from_hex(&path.to_string_lossy()) {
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
    let key = parse(&text).map_err(|source| KeyFileError::Key {
        path: path.to_owned(),
        source,
    })?;
    if text::is_open_to_all(path) {
        tracing::warn!(file = %path.display(), "{}", text::SECRET_IS_OPEN);
    }
    Ok(key)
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
