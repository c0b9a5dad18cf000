//! The [trial](treewarden_runtime::wire::codec::trial) of an outgoing message.

use treewarden_runtime::wire::{
    Site,
    codec::trial::{self, Failed, Reencode},
};

use crate::{
    codec::{CodecError, Encoded, Payload},
    message::{Outgoing, RemoteMessage},
};

/// Returns a message that was just encoded, unless it needs a trial and fails it.
#[inline]
pub(crate) fn tried<M: RemoteMessage>(
    outgoing: Outgoing,
    site: Site,
) -> Result<Outgoing, CodecError> {
    if trial::is_needed()
        && let Err(error) = run(&outgoing.payload, site, decode::<M>, M::MUST_DECODE)
    {
        outgoing.disarm();
        return Err(error);
    }
    Ok(outgoing)
}

fn decode<M: RemoteMessage>(bytes: &[u8]) -> Result<Reencode, String> {
    let message = M::decode(bytes).map_err(|error| error.to_string())?;
    Ok(Box::new(move || {
        message.encode(&mut Payload::fresh()).is_ok()
    }))
}

#[cold]
fn run(
    message: &Encoded,
    site: Site,
    decode: fn(&[u8]) -> Result<Reencode, String>,
    must_decode: bool,
) -> Result<(), CodecError> {
    match trial::run(&message.contiguous(), site, decode) {
        Ok(()) => Ok(()),
        // No receiver can decode a type that its format does not support.
        Err(Failed::Undecodable { cause, accepts_any }) if !must_decode => {
            if accepts_any {
                Err(CodecError::Failed(cause))
            } else {
                Ok(())
            }
        }
        Err(failed) => Err(CodecError::Failed(failed.to_string())),
    }
}
