//! A minimal persistent entity, and a read model of its state.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_persistence::{
    actor::{CodecError, StateEffects, StateStored, Stored},
    follow::{Cursor, Followed, Projection},
};
use treewarden_runtime::Failure;

/// Stores the count that it is sent.
pub(crate) struct Counter;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Count(pub(crate) u64);

impl RemoteMessage for Count {
    const NAME: &'static str = "count";
    const VERSION: u32 = 1;
}

impl StateStored for Counter {
    type Msg = Count;
    type State = Count;
    type Error = Failure;

    async fn handle(
        &mut self,
        count: Count,
        _: &Count,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(count);
        Ok(())
    }
}

impl Stored for Count {
    fn format(&self) -> (&'static str, u32) {
        ("count", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_name: &str, _version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

/// A read model whose database is down while the flag is set.
pub(crate) struct Totals(pub(crate) Arc<AtomicBool>);

impl Projection for Totals {
    type Event = Count;
    type Error = Failure;

    async fn handle(&mut self, _: Vec<Followed<Count>>, _: &Cursor) -> Result<(), Failure> {
        if self.0.load(Ordering::SeqCst) {
            Err(Failure::msg("the database is down"))
        } else {
            Ok(())
        }
    }
}
