//! A value of any size.

use treewarden_persistence::actor::{CodecError, Stored};

/// This many bytes. A length of `usize::MAX` fails to encode.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Blob(pub(crate) usize);

impl Stored for Blob {
    fn format(&self) -> (&'static str, u32) {
        ("blob", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        if self.0 == usize::MAX {
            return Err("this value has no encoding".into());
        }
        into.extend_from_slice(&vec![0; self.0]);
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(bytes.len()))
    }
}
