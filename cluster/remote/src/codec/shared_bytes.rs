//! [`SharedBytes`]: zero-copy bytes inside a message. They are written from their own buffer, and
//! stay in the buffer into which they were read.

use std::{cell::RefCell, fmt, ops::Deref};

use bytes::Bytes;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{Error, SeqAccess, Visitor},
};

/// The size from which avoiding a copy pays off, in bytes.
pub(crate) const UNCOPIED_BYTES: usize = 8 * 1024;

/// Bytes that are sent to another node without being copied, where possible.
///
/// In a message with the default encoding, values of 8 KiB to 128 KiB are written to the link
/// directly from their buffer, and the receiver keeps the link's read buffer. A received value
/// keeps at most twice its own length in memory.
///
/// On the wire and for other serializers, these are ordinary bytes. They are compatible with a
/// [`Bytes`], or a `Vec<u8>` with `serde_bytes`, at the same position in another node's message.
#[derive(Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct SharedBytes(pub Bytes);

thread_local! {
    /// The buffer that this thread is currently serializing.
    static LEAVING: RefCell<Option<Bytes>> = const { RefCell::new(None) };
    /// The buffer that this thread is currently deserializing from.
    static ARRIVED: RefCell<Option<Bytes>> = const { RefCell::new(None) };
}

type Owner = std::thread::LocalKey<RefCell<Option<Bytes>>>;

fn with<R>(place: &'static Owner, bytes: Bytes, run: impl FnOnce() -> R) -> R {
    struct Restore(&'static Owner, Option<Bytes>);
    impl Drop for Restore {
        fn drop(&mut self) {
            self.0.replace(self.1.take());
        }
    }
    let _restore = Restore(place, place.replace(Some(bytes)));
    run()
}

/// Returns `slice` as a shared view of the buffer in `place`, if it is part of that buffer and
/// covers at least `1 / share_min` of it.
fn owner_of(slice: &[u8], place: &'static Owner, share_min: usize) -> Option<Bytes> {
    if slice.len() < UNCOPIED_BYTES {
        return None;
    }
    place.with_borrow(|owner| {
        let owner = owner.as_ref()?;
        let within = slice.as_ptr_range();
        let all = owner.as_ptr_range();
        let is_within = all.start <= within.start && within.end <= all.end;
        (is_within && slice.len() >= owner.len().div_ceil(share_min))
            .then(|| owner.slice_ref(slice))
    })
}

/// Runs `decode`, during which a `SharedBytes` can share `payload` instead of copying from it.
/// The allocation of `payload` must have no spare capacity, which the value would keep too.
pub(crate) fn decoding<R>(payload: Bytes, decode: impl FnOnce() -> R) -> R {
    with(&ARRIVED, payload, decode)
}

/// Returns the buffer that this thread is serializing, if `bytes` is that buffer.
pub(crate) fn leaving(bytes: &[u8]) -> Option<Bytes> {
    owner_of(bytes, &LEAVING, 1)
}

impl Serialize for SharedBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.len() < UNCOPIED_BYTES {
            return serializer.serialize_bytes(&self.0);
        }
        with(&LEAVING, self.0.clone(), || {
            serializer.serialize_bytes(&self.0)
        })
    }
}

impl<'de> Deserialize<'de> for SharedBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Receiving;
        impl<'de> Visitor<'de> for Receiving {
            type Value = Bytes;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("bytes")
            }

            #[inline]
            fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<Bytes, E> {
                if bytes.len() < UNCOPIED_BYTES {
                    return Ok(Box::<[u8]>::from(bytes).into());
                }

                // A view keeps the whole receive buffer alive, so the bytes are shared only if they
                // cover at least half of it.
                let shared = owner_of(bytes, &ARRIVED, 2);
                Ok(shared.unwrap_or_else(|| Bytes::copy_from_slice(bytes)))
            }

            fn visit_byte_buf<E: Error>(self, bytes: Vec<u8>) -> Result<Bytes, E> {
                Ok(bytes.into())
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Bytes, E> {
                self.visit_bytes(text.as_bytes())
            }

            // Formats without a type for bytes, such as JSON, encode them as a sequence.
            fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Bytes, A::Error> {
                let mut bytes = Vec::new();
                while let Some(byte) = seq.next_element()? {
                    bytes.push(byte);
                }
                Ok(bytes.into())
            }
        }
        deserializer.deserialize_bytes(Receiving).map(Self)
    }
}

impl Deref for SharedBytes {
    type Target = Bytes;

    fn deref(&self) -> &Bytes {
        &self.0
    }
}

impl<T: Into<Bytes>> From<T> for SharedBytes {
    fn from(bytes: T) -> Self {
        Self(bytes.into())
    }
}

impl fmt::Debug for SharedBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_large_values_share_the_read_buffer() {
        let wire = Bytes::from(postcard::to_vec(&(1, vec![7_u8; UNCOPIED_BYTES])).unwrap());
        let arrived = |all: &Bytes, part: &[u8]| {
            let (_, bytes): (i32, SharedBytes) =
                decoding(all.clone(), || postcard::from_bytes(part)).unwrap();
            assert_eq!(bytes[..], [7; UNCOPIED_BYTES]);
            all.as_ptr_range().contains(&bytes.as_ptr())
        };
        assert!(arrived(&wire, &wire));
        let elsewhere = wire.to_vec();
        assert!(!arrived(&wire, &elsewhere));
        let mut longer = wire.to_vec();
        longer.resize(3 * UNCOPIED_BYTES, 0);
        let longer = Bytes::from(longer);
        assert!(!arrived(&longer, &longer[..wire.len()]), "a third of it");

        let short = Bytes::from(postcard::to_vec(&vec![7_u8; 100]).unwrap());
        let bytes: SharedBytes = decoding(short.clone(), || postcard::from_bytes(&short)).unwrap();
        assert!(!short.as_ptr_range().contains(&bytes.as_ptr()));
        let (_, outside): (i32, SharedBytes) = postcard::from_bytes(&wire).unwrap();
        assert!(!wire.as_ptr_range().contains(&outside.as_ptr()));
    }

    #[test]
    fn serializes_as_bytes_and_deserializes_from_a_sequence() {
        #[derive(Deserialize)]
        struct Holder {
            bytes: SharedBytes,
        }
        let holder: Holder = toml::from_str("bytes = [1, 2, 3]").unwrap();
        assert_eq!(holder.bytes, vec![1, 2, 3].into());
        let written = postcard::to_vec(&holder.bytes).unwrap();
        assert_eq!(written, [3, 1, 2, 3]);
    }
}
