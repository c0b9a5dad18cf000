//! The actor that passes the copies from other nodes to the subscribers of its own.

use std::convert::Infallible;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::sync::oneshot;
use treewarden_runtime::{Actor, Context, Topic};

use crate::remote::{CodecError, Payload, RemoteMessage, from_message_pack};

#[derive(Serialize, Deserialize)]
pub(super) enum Relayed<T> {
    /// A message of the topic from another node.
    Publication(T),
    /// A local request to confirm that all earlier publications have reached the subscribers.
    #[serde(skip)]
    Marker(oneshot::Sender<()>),
}

impl<T: Serialize + DeserializeOwned + Send + 'static> RemoteMessage for Relayed<T> {
    const NAME: &'static str = "~topic";
    const VERSION: u32 = 1;
    const IS_SELF_DESCRIBING: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        match self {
            Self::Publication(message) => out.message_pack(message),
            Self::Marker(_) => unreachable!("a marker is sent only to the local relay"),
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        from_message_pack(bytes).map(Self::Publication)
    }
}

pub(super) struct Relay<T>(pub(super) Topic<T>);

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> Actor for Relay<T> {
    type Msg = Relayed<T>;
    type Error = Infallible;

    async fn handle(&mut self, next: Self::Msg, _: &mut Context<Self>) -> Result<(), Infallible> {
        match next {
            Relayed::Publication(message) => {
                self.0.publish(message).await;
            }
            Relayed::Marker(confirmed) => {
                let _ = confirmed.send(());
            }
        }
        Ok(())
    }
}
