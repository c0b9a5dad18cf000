//! Derives a cluster's gossip key and certificates from one shared secret.
//!
//! HKDF-SHA256 (RFC 5869) derives two values of 32 bytes, with the cluster's name as the salt: the
//! gossip key, and the seed of the CA's Ed25519 key. Every node thus has the same CA, and issues its
//! own certificate for a random key. The derivation is part of the protocol, so it must not change.

use std::fmt;

use rcgen::KeyPair;
use ring::hkdf;
use treewarden_base::text;
use treewarden_membership::datagram::{Key, Keyring};
use treewarden_remote::transport::{Credentials, Identity};

use crate::{Authority, CertsError, Validity};

const GOSSIP_KEY_LABEL: &str = "treewarden gossip key 1";
const AUTHORITY_KEY_LABEL: &str = "treewarden certificate authority 1";

/// The bytes before the seed in the PKCS#8 encoding of an Ed25519 key (RFC 8410, section 10.3).
const ED25519_PKCS8_PREFIX: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];

/// The length of 128 random bits in hexadecimal. HKDF does not slow down guessing, so the secret
/// must be too long to guess.
const CHARACTERS_MIN: usize = 32;

/// The secret that all nodes of a cluster share, or the two secrets of a rotation.
///
/// A holder of the secret can join the cluster under any name. `Debug` and the errors never show it.
#[derive(Clone)]
pub struct ClusterSecret {
    /// The secret that the node uses.
    used: String,
    /// Another secret that the node accepts from its peers.
    accepted: Option<String>,
}

/// The reason why a text is not a [`ClusterSecret`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SecretError {
    /// A secret has fewer than 32 characters.
    #[error(
        "a secret has {characters} characters, but needs at least {CHARACTERS_MIN}; `treewarden secret` generates one"
    )]
    Short {
        /// The length of the secret.
        characters: usize,
    },
    /// There are more than two secrets.
    #[error("there are {count} secrets; give one, or two during a rotation")]
    TooMany {
        /// The number of secrets.
        count: usize,
    },
}

impl ClusterSecret {
    /// Generates a secret of 256 random bits, in hexadecimal.
    ///
    /// # Errors
    ///
    /// Fails if the operating system provides no randomness.
    pub fn generate() -> Result<String, CertsError> {
        Ok(Key::generate().map_err(CertsError::Key)?.to_hex())
    }

    /// Parses one secret, or two with a comma or a line break between them. A node uses the first,
    /// and accepts peers that use either. White space and quotes around a secret are ignored.
    ///
    /// # Errors
    ///
    /// See [`SecretError`].
    pub fn parse(secrets: &str) -> Result<Self, SecretError> {
        let checked = |secret: &str| match secret.chars().count() {
            characters @ ..CHARACTERS_MIN => Err(SecretError::Short { characters }),
            _ => Ok(secret.to_owned()),
        };

        // `docker run --env-file` keeps quotes. `$USED,$ACCEPTED` ends with a comma outside of a
        // rotation.
        let unquoted = |secret| text::trim(text::trim(secret).trim_matches(['"', '\'']));
        let mut parts = text::trim(secrets).split([',', '\n']).map(unquoted);
        let used = parts.next().into_iter();
        let secrets: Vec<&str> = used.chain(parts.filter(|part| !part.is_empty())).collect();
        match secrets[..] {
            [used] => Ok(Self {
                used: checked(used)?,
                accepted: None,
            }),
            [used, accepted] => Ok(Self {
                used: checked(used)?,
                accepted: Some(checked(accepted)?),
            }),
            _ => Err(SecretError::TooMany {
                count: secrets.len(),
            }),
        }
    }

    /// Returns the gossip keys of this cluster.
    #[must_use]
    pub fn keyring(&self, cluster: &str) -> Keyring {
        let key = |secret| Key::from_bytes(derive(secret, cluster, GOSSIP_KEY_LABEL));
        let mut keyring = Keyring::new(key(&self.used));
        if let Some(accepted) = &self.accepted {
            keyring.add(key(accepted));
        }
        keyring
    }

    /// Issues the TLS credentials of a node.
    ///
    /// The certificate does not expire. Its key exists only in the memory of a process that also has
    /// the secret, so an expiry would protect nothing. Rotate the secret to revoke it.
    ///
    /// # Errors
    ///
    /// Fails if the operating system provides no randomness.
    pub fn credentials(&self, identity: &Identity) -> Result<Credentials, CertsError> {
        let issuer = authority(&self.used, &identity.cluster)?;
        let key = KeyPair::generate().map_err(CertsError::Issue)?;
        let own = issuer.issue_for(identity, Validity::Always, &key)?;

        let mut trusted = issuer.issued.certificate;
        if let Some(accepted) = &self.accepted {
            trusted += &authority(accepted, &identity.cluster)?.issued.certificate;
        }
        Credentials::from_pem(
            trusted.as_bytes(),
            own.certificate.as_bytes(),
            own.key.as_bytes(),
        )
        .map_err(CertsError::Unusable)
    }
}

impl fmt::Debug for ClusterSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterSecret")
    }
}

fn authority(secret: &str, cluster: &str) -> Result<Authority, CertsError> {
    let seed = derive(secret, cluster, AUTHORITY_KEY_LABEL);
    let pkcs8 = [&ED25519_PKCS8_PREFIX[..], &seed].concat();
    let key = KeyPair::try_from(pkcs8).map_err(CertsError::Issue)?;
    Authority::self_signed(cluster, key, Validity::Always)
}

fn derive(secret: &str, cluster: &str, label: &str) -> [u8; 32] {
    let extracted =
        hkdf::Salt::new(hkdf::HKDF_SHA256, cluster.as_bytes()).extract(secret.as_bytes());
    let mut derived = [0; 32];
    extracted
        .expand(&[label.as_bytes()], hkdf::HKDF_SHA256)
        .and_then(|expanded| expanded.fill(&mut derived))
        .expect("SHA-256 has 32 bytes of output");
    derived
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &str = "0123456789abcdef0123456789abcdef";

    /// The expected values come from `openssl kdf HKDF` and `openssl pkey`.
    #[test]
    fn derived_keys_never_change() {
        let keyring = ClusterSecret::parse(SECRET).unwrap().keyring("game");
        assert_eq!(
            keyring.sealing().to_hex(),
            "683405bfb3a34862265132ab5ccf359faae8cd4f4a3f47fd673c23fb3989e36e"
        );

        let authority = authority(SECRET, "game").unwrap();
        let public = authority.issuer.key().public_key_raw().try_into().unwrap();
        assert_eq!(
            Key::from_bytes(public).to_hex(),
            "113d3e2e27850c3fde99fc365b5682a0c318f2250a2d63154037754cc530b195"
        );
    }

    #[test]
    fn white_space_quotes_and_a_last_comma_do_not_change_the_secret() {
        let key = |text: &str| ClusterSecret::parse(text).unwrap().keyring("game");
        for text in [
            format!("{SECRET}\r\n"),
            format!("\u{feff} {SECRET}"),
            format!("{SECRET},"),
            format!("\"{SECRET}\""),
            format!("'{SECRET}'\n"),
        ] {
            assert!(key(&text).sealing_first().eq(key(SECRET).sealing_first()));
        }
    }

    #[test]
    fn two_secrets_can_be_quoted_or_on_two_lines() {
        let key = |text: &str| ClusterSecret::parse(text).unwrap().keyring("game");
        let other = SECRET.to_uppercase();
        let both = key(&format!("{SECRET},{other}"));
        for text in [
            format!("{SECRET}\n{other}\n"),
            format!("{SECRET}\r\n\r\n{other}\r\n"),
            format!("{SECRET},\n{other}"),
            format!("\"{SECRET},{other}\""),
            format!("'{SECRET}', '{other}'"),
        ] {
            assert!(key(&text).sealing_first().eq(both.sealing_first()));
        }
    }

    #[test]
    fn short_secret_and_third_secret_are_refused() {
        let error = |text: &str| ClusterSecret::parse(text).unwrap_err();
        let short = &SECRET[1..];
        assert_eq!(error(""), SecretError::Short { characters: 0 });
        assert_eq!(error(short), SecretError::Short { characters: 31 });
        assert_eq!(
            error(&format!("{SECRET},{short}")),
            SecretError::Short { characters: 31 }
        );
        assert_eq!(
            error(&[SECRET; 3].join(",")),
            SecretError::TooMany { count: 3 }
        );
    }
}
