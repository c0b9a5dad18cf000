//! The cluster's keys: one encrypts outgoing datagrams, and all decrypt incoming ones.

use std::fmt;

use chacha20poly1305::aead::{Aead, KeyInit};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};

/// The cluster key: a secret of 32 bytes that all members share.
#[derive(Clone)]
pub struct Key {
    pub(super) cipher: XChaCha20Poly1305,
    pub(super) id: u8,
    bytes: [u8; 32],
}

impl Key {
    /// Creates a key from 32 bytes, which should come from a secure random source.
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        let cipher = XChaCha20Poly1305::new(&bytes.into());
        let mut key = Self {
            cipher,
            id: 0,
            bytes,
        };
        // Receivers select the key by this byte, which reveals nothing else about the key.
        key.id = key.keystream([0xff; 24])[0];
        key
    }

    /// Parses a key of 64 hexadecimal digits.
    ///
    /// White space and a byte order mark around the digits are ignored, as they are in a key file.
    ///
    /// # Errors
    /// Returns a [`KeyError`] if the text is not a valid key.
    pub fn from_hex(text: &str) -> Result<Self, KeyError> {
        let digits = treewarden_base::text::trim(text).as_bytes();
        if digits.len() != 64 {
            return Err(KeyError::Length {
                digits: digits.len(),
            });
        }
        let digit = |byte: u8| char::from(byte).to_digit(16).ok_or(KeyError::Digit);
        let mut bytes = [0; 32];
        for (byte, &[high, low]) in bytes.iter_mut().zip(digits.as_chunks().0) {
            *byte = (digit(high)? << 4 | digit(low)?) as u8;
        }
        Ok(Self::from_bytes(bytes))
    }

    /// Generates a key with the operating system's random number generator.
    ///
    /// # Errors
    ///
    /// Returns [`KeyError::Randomness`] if the generator fails.
    pub fn generate() -> Result<Self, KeyError> {
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(|_| KeyError::Randomness)?;
        Ok(Self::from_bytes(bytes))
    }

    /// Returns the key in the format of [`from_hex`](Self::from_hex). Keep the result secret.
    pub fn to_hex(&self) -> String {
        self.bytes
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect()
    }

    /// Returns the raw key, for deriving other keys. Keep the result secret.
    #[doc(hidden)]
    pub fn to_bytes(&self) -> [u8; 32] {
        self.bytes
    }

    /// Uses the cipher as a pseudo-random function. Only holders of the key can compute these 16
    /// bytes from `input`.
    pub(super) fn keystream(&self, input: [u8; 24]) -> [u8; 16] {
        let sealed = self
            .cipher
            .encrypt(&XNonce::from(input), [0u8; 16].as_slice())
            .unwrap_or_default();
        sealed.first_chunk().copied().unwrap_or_default()
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Eq for Key {}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Key(id {:02x})", self.id)
    }
}

/// The reason why a key was rejected. The keyring is unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// The text does not have 64 digits.
    #[error("a key must have 64 hexadecimal digits, but this one has {digits}")]
    Length {
        /// The length of the text.
        digits: usize,
    },
    /// The text has a character that is not a hexadecimal digit.
    #[error("a key can contain only the digits 0-9 and a-f")]
    Digit,
    /// The operating system's random number generator failed.
    #[error("the operating system's random number generator failed")]
    Randomness,
    /// The key is not in the keyring.
    #[error("the key is not in the keyring; add it first")]
    Unknown,
    /// The key that encrypts outgoing datagrams cannot be removed.
    #[error("the key encrypts outgoing datagrams; switch to another key first")]
    InUse,
}

/// The keys of a cluster: one encrypts outgoing datagrams, and all decrypt incoming ones.
///
/// To rotate a key without downtime, add the new key on all nodes, then use it on all nodes, and
/// then remove the old key from all nodes.
#[derive(Clone, Debug)]
pub struct Keyring {
    keys: Vec<Key>,
    in_use: usize,
}

impl Keyring {
    /// Creates a keyring with one key.
    pub fn new(key: Key) -> Self {
        Self {
            keys: vec![key],
            in_use: 0,
        }
    }

    /// Adds a key for decrypting.
    pub fn add(&mut self, key: Key) {
        if !self.keys.contains(&key) {
            self.keys.push(key);
        }
    }

    /// Selects the key for encrypting.
    ///
    /// # Errors
    ///
    /// Returns [`KeyError::Unknown`] if the key has not been added.
    pub fn use_key(&mut self, key: &Key) -> Result<(), KeyError> {
        self.in_use = self
            .keys
            .iter()
            .position(|held| held == key)
            .ok_or(KeyError::Unknown)?;
        Ok(())
    }

    /// Removes a key.
    ///
    /// # Errors
    ///
    /// Returns [`KeyError::Unknown`] if the key is not in the keyring, and [`KeyError::InUse`] if
    /// it is the key for encrypting.
    pub fn remove(&mut self, key: &Key) -> Result<(), KeyError> {
        let position = self
            .keys
            .iter()
            .position(|held| held == key)
            .ok_or(KeyError::Unknown)?;
        if position == self.in_use {
            return Err(KeyError::InUse);
        }
        self.keys.remove(position);
        self.in_use -= usize::from(position < self.in_use);
        Ok(())
    }

    /// Iterates over all keys, starting with the key for encrypting.
    #[doc(hidden)]
    pub fn sealing_first(&self) -> impl Iterator<Item = &Key> {
        let others = self.keys.iter().filter(|key| *key != self.sealing());
        std::iter::once(self.sealing()).chain(others)
    }

    /// Returns the key for encrypting.
    #[doc(hidden)]
    pub fn sealing(&self) -> &Key {
        &self.keys[self.in_use]
    }

    pub(super) fn with_id(&self, id: u8) -> impl Iterator<Item = &Key> {
        self.keys.iter().filter(move |key| key.id == id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(byte: u8) -> Key {
        Key::from_bytes([byte; 32])
    }

    #[test]
    fn keys_are_written_in_hexadecimal() {
        assert_eq!(Key::from_hex(&key(0xa7).to_hex()), Ok(key(0xa7)));
        assert_eq!(Key::from_hex("abc"), Err(KeyError::Length { digits: 3 }));
        assert_eq!(Key::from_hex(&"g".repeat(64)), Err(KeyError::Digit));
        assert!(!format!("{:?}", key(0xa7)).contains("a7a7"));
    }

    #[test]
    fn text_around_a_key_is_ignored_as_in_a_file() {
        let hex = key(0xa7).to_hex().to_uppercase();
        for (before, after) in [("\u{feff}", "\r\n"), ("\u{feff} \t", " \n\n"), ("\n", "\r")] {
            let text = format!("{before}{hex}{after}");
            assert_eq!(Key::from_hex(&text), Ok(key(0xa7)), "{text:?}");
        }
    }

    #[test]
    fn the_key_in_use_stays_while_others_come_and_go() {
        let mut ring = Keyring::new(key(1));
        ring.add(key(2));
        assert_eq!(ring.remove(&key(1)), Err(KeyError::InUse));
        assert_eq!(ring.use_key(&key(3)), Err(KeyError::Unknown));
        assert_eq!(ring.use_key(&key(2)), Ok(()));
        assert_eq!(ring.remove(&key(1)), Ok(()));
        assert_eq!(ring.sealing(), &key(2));
        assert_eq!(ring.remove(&key(1)), Err(KeyError::Unknown));
    }
}
