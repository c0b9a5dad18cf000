//! Sans-I/O challenge-response proofs that a node has the cluster key, which is never sent.
//!
//! Each side sends 32 random bytes, and responds with a keyed tag over the transcript of both
//! sides' handshake data. The tag is that of XChaCha20-Poly1305 over an empty plaintext, with a
//! random nonce and the transcript as associated data. Gossip datagrams use the same cipher, so one
//! dependency and one type of key serve both.
//!
//! The two sides use different labels, which prevents reflection of a proof. The transcript
//! contains both challenges, which prevents replay. It also contains the limits and the protocol
//! version, which prevents a downgrade.
//!
//! This module does not encrypt or authenticate the frames that follow. That is the job of the
//! [transport](crate::transport). Without TLS, an attacker who can modify packets can take over a
//! link after its handshake.
//!
//! The key is required under TLS as well. The certificate proves the identity of a node, and the
//! key proves that the node takes part in the gossip. An old certificate without the key is
//! therefore useless, and so is a stolen key without a certificate. On loopback without TLS, the
//! key still separates two clusters on one machine.

use std::fmt;

use chacha20poly1305::{
    XChaCha20Poly1305,
    aead::{Aead, KeyInit, Payload},
};

/// The length of a cluster key in bytes.
pub(crate) const KEY_BYTES: usize = 32;
const NONCE_BYTES: usize = 24;
const TAG_BYTES: usize = 16;

/// The fixed nonce for deriving the link key. A datagram has this nonce with probability 2^-192.
const DERIVATION: &[u8; NONCE_BYTES] = b"treewarden link key, v1.";

/// The end of a link that makes a proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The node that opened the connection.
    Dialer,
    /// The node that accepted the connection.
    Acceptor,
}

impl Side {
    fn label(self) -> &'static [u8] {
        match self {
            Self::Dialer => b"treewarden link proof of the dialer, v1",
            Self::Acceptor => b"treewarden link proof of the acceptor, v1",
        }
    }
}

/// The keys that authenticate links, derived from the cluster's keys.
#[derive(Clone)]
pub struct LinkKeys(Vec<XChaCha20Poly1305>);

impl LinkKeys {
    /// Derives link keys from the cluster's keys. There are several only during a key rotation. The
    /// first key makes proofs, and all keys verify them.
    ///
    /// Without any key, every handshake fails.
    pub fn derive(secrets: impl IntoIterator<Item = [u8; KEY_BYTES]>) -> Self {
        let derive = |secret: [u8; KEY_BYTES]| {
            let cipher = XChaCha20Poly1305::new(&secret.into());
            let mut key = cipher
                .encrypt(&(*DERIVATION).into(), [0; KEY_BYTES].as_slice())
                .expect("32 bytes are far below what the cipher can encrypt");
            key.truncate(KEY_BYTES);
            XChaCha20Poly1305::new_from_slice(&key).expect("it was made 32 bytes long")
        };
        Self(secrets.into_iter().map(derive).collect())
    }

    /// Returns a proof that `side` has the first key. `nonce` must be random.
    pub fn prove(&self, side: Side, transcript: &[u8], nonce: [u8; NONCE_BYTES]) -> Vec<u8> {
        let mut proof = nonce.to_vec();
        if let Some(cipher) = self.0.first() {
            let said = said(side, transcript);
            let empty = Payload {
                msg: &[],
                aad: &said,
            };
            let tag = cipher
                .encrypt(&nonce.into(), empty)
                .expect("a transcript is far below what the cipher can authenticate");
            proof.extend_from_slice(&tag);
        }
        proof
    }

    /// Returns whether `side` made `proof` with any of the keys.
    pub fn verify(&self, side: Side, transcript: &[u8], proof: &[u8]) -> bool {
        let Some((nonce, tag)) = proof.split_first_chunk::<NONCE_BYTES>() else {
            return false;
        };
        if tag.len() != TAG_BYTES {
            return false;
        }
        let said = said(side, transcript);
        self.0.iter().any(|cipher| {
            let payload = Payload {
                msg: tag,
                aad: &said,
            };
            cipher.decrypt(&(*nonce).into(), payload).is_ok()
        })
    }
}

impl fmt::Debug for LinkKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LinkKeys({})", self.0.len())
    }
}

fn said(side: Side, transcript: &[u8]) -> Vec<u8> {
    [side.label(), transcript].concat()
}

/// Returns random bytes from the operating system.
///
/// # Errors
///
/// Fails if the operating system cannot provide them.
pub(crate) fn random<const N: usize>() -> std::io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| std::io::Error::other(error.to_string()))?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(secrets: &[u8]) -> LinkKeys {
        LinkKeys::derive(secrets.iter().map(|&byte| [byte; KEY_BYTES]))
    }

    #[test]
    fn proof_is_bound_to_its_key_side_and_transcript() {
        let proof = keys(&[1]).prove(Side::Dialer, b"said", [9; NONCE_BYTES]);
        assert_eq!(proof.len(), NONCE_BYTES + TAG_BYTES);
        let check = |secrets: &[u8], side, transcript: &[u8], holds| {
            assert_eq!(
                keys(secrets).verify(side, transcript, &proof),
                holds,
                "{secrets:?} {side:?} {transcript:?}"
            );
        };
        check(&[1], Side::Dialer, b"said", true);
        check(&[2], Side::Dialer, b"said", false);
        check(&[1], Side::Acceptor, b"said", false);
        check(&[1], Side::Dialer, b"Said", false);
        check(&[2, 1], Side::Dialer, b"said", true);
        check(&[], Side::Dialer, b"said", false);
    }

    #[test]
    fn damaged_proof_is_rejected() {
        let proof = keys(&[1]).prove(Side::Acceptor, b"said", [9; NONCE_BYTES]);
        for bit in 0..proof.len() * 8 {
            let mut damaged = proof.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(!keys(&[1]).verify(Side::Acceptor, b"said", &damaged));
        }
        for length in 0..proof.len() {
            assert!(!keys(&[1]).verify(Side::Acceptor, b"said", &proof[..length]));
        }
        let longer = [proof.as_slice(), &[0]].concat();
        assert!(!keys(&[1]).verify(Side::Acceptor, b"said", &longer));
    }
}
