//! [`Reception`], the mailbox that accepts a singleton's tells until its actor has started.
//!
//! The actor cannot have that mailbox itself: its start may fail, and the policy of its mailbox could
//! refuse the tells of a caller that its start or its predecessor waits for.

use std::{convert::Infallible, sync::Arc};

use tokio::sync::oneshot;
use treewarden_cluster::{ActorHandle, internal::reception_group, remote::RemoteMessage};
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, Failure, Mailbox,
    host::HostSpec,
    plumbing::guest::{self, Travelling},
};

use crate::handover::{Provider, start_hosted};

/// The number of tells from which further senders wait. Those of a predecessor do not count.
const CAPACITY: usize = 10_000;

/// Returns the group of all receptions of a singleton, including those that accept no further tells.
pub(super) fn all_receptions(name: &str) -> String {
    format!("{}/all", reception_group(name))
}

/// Dropping it turns its tells into dead letters.
pub(super) struct Reception<M> {
    provider: Arc<Provider>,
    pub(super) address: ActorRef<M>,
    outlet: oneshot::Sender<Outlet<M>>,
}

/// Where the tells of a reception go.
pub(super) enum Outlet<M> {
    Actor(ActorRef<M>),
    /// The holder on another node, which has started without them.
    Holder(ActorHandle<M>),
    /// The heir of the address. It is a dead letter if that does not take it.
    Heir,
}

impl<M: RemoteMessage> Reception<M> {
    /// Creates a reception that callers cannot find yet.
    pub(super) fn new(provider: &Arc<Provider>) -> Result<Self, Failure> {
        let (outlet, chosen) = oneshot::channel();
        let mut chosen = Some(chosen);
        let factory = move |_| {
            let chosen = chosen.take().expect("it starts once");
            async { Ok(chosen.await.ok()) }
        };

        let path = format!("/$singleton/{}/reception", provider.name);
        let spec = HostSpec::new(path).mailbox(Mailbox::bounded(CAPACITY));
        let address = start_hosted::<Outlet<M>, _>(provider.node.system(), spec, factory)?;

        // In a full directory, the tells follow the start of the next holder instead of preceding it.
        let _ = (provider.node.groups()).join(&all_receptions(&provider.name), &address);
        Ok(Self {
            provider: provider.clone(),
            address,
            outlet,
        })
    }

    /// Sets whether callers send their tells here.
    pub(super) fn set_open(&self, is_open: bool) {
        let groups = self.provider.node.groups();
        let group = reception_group(&self.provider.name);
        if is_open {
            // In a full directory, tells wait for the actor.
            let _ = groups.join(&group, &self.address);
        } else {
            groups.leave(&group, &self.address);
        }
    }

    /// Passes on all tells in order, including those that other nodes have accepted. Dropping the
    /// future does not stop that.
    pub(super) fn empty_into(self, outlet: Outlet<M>) -> impl Future<Output = ()> {
        self.set_open(false);
        let _ = self.outlet.send(outlet);
        self.address.drain();
        async move { _ = self.address.closed().await }
    }
}

impl<M: RemoteMessage> Actor for Outlet<M> {
    type Msg = M;
    type Error = Infallible;

    async fn handle(&mut self, message: M, cx: &mut Context<Self>) -> Result<(), Infallible> {
        let travelling = Travelling::take(cx);
        let unsent = match self {
            Self::Actor(actor) => {
                actor.inherit(message, travelling.into_context());
                return Ok(());
            }
            Self::Holder(holder) => holder.tell(message).await.err().map(|it| it.into_message()),
            Self::Heir => Some(message),
        };
        if let Some(message) = unsent {
            let reason = DeadLetterReason::Stopped;
            guest::discard(cx.system(), || cx.path(), message, travelling, reason);
        }
        Ok(())
    }
}
