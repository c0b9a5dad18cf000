//! [`Handoff`], with which the state of an actor moves too.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, atomic::Ordering},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    internal::shortened,
    remote::{CodecError, Packed, Payload, RemoteMessage, from_message_pack},
    singleton::Term,
};
use treewarden_runtime::{Actor, ActorRef, Context, ExitReason, StopCause};

use super::Provider;
use crate::log_limit::log_limited;

/// The most keys of a seat that are remembered individually as lost. Beyond that, all may be.
const LOST_KEYS_MAX: usize = 1024;

/// An actor whose state moves with it to another node. See
/// [`Keyed::with_handoff`](crate::keyed::Keyed::with_handoff) and
/// [`Singleton::with_handoff`](crate::singleton::Singleton::with_handoff).
///
/// The state is encoded like a derived remote message, in MessagePack with the names of its fields. The
/// next deploy can therefore add an `Option` or a field with `#[serde(default)]`, and the state can
/// contain the clients of other actors. Together with its key, it must fit the `message_bytes_max` of
/// the links, which is 64 MiB by default.
///
/// A state that cannot be encoded, sent or decoded is logged, and counted in `handoff_failures_total`.
/// The next actor then starts with [`Origin::Lost`].
pub trait Handoff: Actor {
    /// What the successor gets.
    type State: Serialize + DeserializeOwned + Send + 'static;

    /// Returns the state for the successor. It is called only in a move, after [`Actor::stopped`], and
    /// not if the actor has failed or was killed in a handler or in `stopped`.
    ///
    /// If a task outlasts the shutdown timeout, the state is taken although `stopped` has not run.
    fn hand_off(self) -> Self::State;
}

/// What the factory of a [`Handoff`] actor gets.
#[derive(Debug)]
#[non_exhaustive]
pub struct Start<S> {
    /// The term in which this node holds the actor. Its epoch exceeds those of the earlier holders,
    /// with the same guarantees for a key as for a singleton.
    pub term: Term,
    /// What has become of the previous actor's state.
    pub origin: Origin<S>,
}

impl<S> Start<S> {
    /// Returns the state if one was handed over.
    pub fn into_state(self) -> Option<S> {
        match self.origin {
            Origin::HandedOver(state) => Some(state),
            Origin::New | Origin::Lost => None,
        }
    }
}

/// What has become of the state of the previous actor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin<S> {
    /// There was no actor since the cluster has started, or the last one has stopped itself, was idle
    /// or was recycled. The cluster starts again only when none of its nodes is left, including those
    /// that only call.
    New,
    /// The actor has moved here. A start that fails is retried with the same state.
    HandedOver(S),
    /// A state may have been lost, because its actor or its node has failed, its node has lost its
    /// majority, or it could not be moved.
    ///
    /// No node knows which keys a crashed host had. From then on, this is also the origin of the new
    /// keys in its buckets.
    Lost,
}

/// The state of a key that has no running actor.
#[derive(Serialize, Deserialize)]
pub(crate) enum Kept {
    Lost,
    State(Packed),
}

impl Kept {
    /// See [`Packed::take_copy`].
    pub(super) fn take_copy(&mut self) -> Self {
        match self {
            Self::Lost => Self::Lost,
            Self::State(packed) => Self::State(packed.take_copy()),
        }
    }
}

/// The states of one seat between their actors.
pub(crate) struct States {
    provider: Arc<Provider>,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    kept: BTreeMap<Arc<str>, Kept>,
    lost_keys: usize,
    /// Whether the seat is new, or has all states of its predecessors.
    is_whole: bool,
    /// Whether a lost key is missing from `kept`.
    has_forgotten: bool,
}

impl States {
    pub(super) fn new(provider: &Arc<Provider>, is_whole: bool) -> Arc<Self> {
        Arc::new(Self {
            provider: provider.clone(),
            known: Mutex::new(Known {
                is_whole,
                ..Known::default()
            }),
        })
    }

    pub(crate) fn set_whole(&self, is_whole: bool) {
        self.known.locked().is_whole = is_whole;
    }

    /// Returns whether a key without a kept state is certainly new.
    pub(super) fn is_whole(&self) -> bool {
        let known = self.known.locked();
        self.provider.has_states && known.is_whole && !known.has_forgotten
    }

    /// Stores the state of a key, and returns whether there is one for an actor to start with.
    pub(crate) fn keep(&self, key: &Arc<str>, kept: Kept) -> bool {
        let _earlier = self.take(key);
        let is_lost = matches!(kept, Kept::Lost);
        if !self.provider.has_states {
            return false;
        }

        let mut known = self.known.locked();
        if is_lost && known.lost_keys == LOST_KEYS_MAX {
            known.has_forgotten = true;
        } else {
            known.lost_keys += usize::from(is_lost);
            known.kept.insert(key.clone(), kept);
        }
        !is_lost
    }

    pub(crate) fn take(&self, key: &str) -> Option<Kept> {
        let mut known = self.known.locked();
        let kept = known.kept.remove(key)?;
        known.lost_keys -= usize::from(matches!(kept, Kept::Lost));
        Some(kept)
    }

    pub(crate) fn has_state(&self, key: &str) -> bool {
        matches!(self.known.locked().kept.get(key), Some(Kept::State(_)))
    }

    pub(crate) fn keys(&self) -> Vec<Arc<str>> {
        self.known.locked().kept.keys().cloned().collect()
    }
}

impl Provider {
    pub(super) fn report_lost_state(&self, key: &str, cause: &str) {
        self.lost_states.fetch_add(1, Ordering::Relaxed);
        log_limited!(
            self,
            error,
            "failed to hand over the state of an actor; its successor starts with `Origin::Lost`",
            name = &*self.name,
            key = shortened(key),
            cause
        );
    }
}

/// The place of one actor in its seat.
#[derive(Clone)]
pub(crate) struct Slot {
    pub(crate) states: Arc<States>,
    pub(crate) key: Arc<str>,
    pub(crate) term: Term,
}

impl Slot {
    /// Builds an actor from its kept state, which stays until the actor has started.
    pub(crate) fn build<A, Fut, F>(
        self,
        factory: F,
    ) -> impl Future<Output = Result<Stateful<A>, A::Error>> + Send + use<A, Fut, F>
    where
        A: Handoff,
        Fut: Future<Output = Result<A, A::Error>> + Send,
        F: FnOnce(Start<A::State>) -> Fut,
    {
        let building = factory(Start {
            term: self.term,
            origin: self.origin(),
        });
        async move {
            Ok(Stateful {
                actor: Some(building.await?),
                slot: self,
                myself: None,
                is_sound: false,
                has_stopped: false,
            })
        }
    }

    fn origin<S: Serialize + DeserializeOwned + Send + 'static>(&self) -> Origin<S> {
        let mut known = self.states.known.locked();
        let kept = known.kept.get_mut(&self.key).map(Kept::take_copy);
        drop(known);

        let packed = match kept {
            Some(Kept::State(packed)) => packed,
            None if self.states.is_whole() => return Origin::New,
            None | Some(Kept::Lost) => return Origin::Lost,
        };
        match packed.unpack(&self.states.provider.links) {
            Ok((Encoded(state), _)) => Origin::HandedOver(state),
            Err(error) => {
                self.lose(&error);
                Origin::Lost
            }
        }
    }

    fn lose(&self, error: &CodecError) {
        self.states.keep(&self.key, Kept::Lost);
        (self.states.provider).report_lost_state(&self.key, &error.to_string());
    }
}

/// Gives a state the encoding of a derived message.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct Encoded<S>(S);

impl<S: Serialize + DeserializeOwned + Send + 'static> RemoteMessage for Encoded<S> {
    const NAME: &'static str = "treewarden/state";
    const VERSION: u32 = 1;
    const IS_SELF_DESCRIBING: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.message_pack(self)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        from_message_pack(bytes)
    }
}

/// Runs an actor, and records what becomes of its state when it is dropped.
pub(crate) struct Stateful<A: Handoff> {
    /// Present until the drop.
    actor: Option<A>,
    slot: Slot,
    /// Present once the actor has started.
    myself: Option<ActorRef<A::Msg>>,
    /// Whether none of its code has failed, or is under way.
    is_sound: bool,
    has_stopped: bool,
}

impl<A: Handoff> Stateful<A> {
    fn actor(&mut self) -> &mut A {
        self.actor.as_mut().expect("only the drop takes the actor")
    }
}

impl<A: Handoff> Actor for Stateful<A> {
    type Msg = A::Msg;
    type Error = A::Error;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.actor().started(&mut cx.wrapped()).await?;
        self.slot.states.take(&self.slot.key);
        self.myself = Some(cx.myself());
        self.is_sound = true;
        Ok(())
    }

    async fn handle(&mut self, message: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.is_sound = false;
        self.actor().handle(message, &mut cx.wrapped()).await?;
        self.is_sound = true;
        Ok(())
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        self.is_sound = false;
        self.actor().stopped(reason, &mut cx.wrapped()).await;
        self.is_sound = reason.is_orderly();
        self.has_stopped = true;
    }

    fn label(message: &A::Msg) -> &'static str {
        A::label(message)
    }
}

impl<A: Handoff> Drop for Stateful<A> {
    fn drop(&mut self) {
        let (Some(actor), Some(myself)) = (self.actor.take(), &self.myself) else {
            return;
        };
        let cause = myself.stop_cause();
        if self.is_sound && self.has_stopped && matches!(cause, None | Some(StopCause::Idle)) {
            return;
        }

        // This stays if `hand_off` or the encoder panics.
        let Slot { states, key, .. } = &self.slot;
        states.keep(key, Kept::Lost);
        if self.is_sound && cause == Some(StopCause::Moved) {
            match Packed::new(&states.provider.links, &Encoded(actor.hand_off()), None) {
                Ok(packed) => _ = states.keep(key, Kept::State(packed)),
                Err(error) => self.slot.lose(&error),
            }
        }
    }
}
