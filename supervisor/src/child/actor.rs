//! Actors as children. Commands go to the host task of the actor's address, which reports directly
//! to the supervisor.

use std::any::type_name;
use std::borrow::Cow;
use std::future::Future;
use std::marker::PhantomData;
use std::sync::Arc;

use treewarden_runtime::host::{HostHandle, HostSpec};
use treewarden_runtime::plumbing::QueueStatus;
use treewarden_runtime::{
    Actor, AddressState, DeadLetterReason, Failure, Init, NodeReading, TreeSnapshot,
};

use crate::spec::{ChildContext, ChildKind, Found};

pub(super) struct ActorKind<M> {
    host: HostHandle,
    drain: bool,
    has_started: bool,
    /// Whether the address is marked as stopped, and therefore rejects messages.
    is_stopped: bool,
    _messages: PhantomData<fn(M)>,
}

impl<M: Send + 'static> ActorKind<M> {
    pub(super) fn host<A, F, Fut>(
        child: ChildContext,
        factory: F,
    ) -> Result<Box<dyn ChildKind>, Failure>
    where
        A: Actor<Msg = M>,
        F: FnMut(Init<M>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
    {
        let drain = child.options.drains();
        let mut spec = HostSpec::new(child.path)
            .mailbox(child.options.mailbox)
            .dispatcher(child.options.dispatcher);
        if let (Some(budget), Some(line)) = (child.options.budget, child.options.specified_at) {
            spec = spec.budget(budget, line);
        }
        let (_, host) = child
            .system
            .host::<A, _, _>(spec, factory, child.observer)?;
        Ok(Box::new(ActorKind::<M> {
            host,
            drain,
            has_started: false,
            is_stopped: false,
            _messages: PhantomData,
        }))
    }
}

impl<M: Send + 'static> ChildKind for ActorKind<M> {
    fn kind(&self) -> Cow<'static, str> {
        "actor".into()
    }

    fn start(&mut self, _: u64) {
        // The host counts incarnations as the supervisor does, from 1.
        self.has_started = true;
        self.is_stopped = false;
        self.host.start();
    }

    fn is_gone(&self) -> bool {
        self.host.state() == AddressState::Gone
    }

    fn stop(&mut self) {
        self.host.stop(self.drain);
    }

    fn stop_before_restart(&mut self) {
        // A drain would close the mailbox, which the next incarnation takes over.
        if self.drain {
            self.host.stop_after_tasks();
        } else {
            self.host.stop(false);
        }
    }

    fn renew(&mut self) {
        self.host.recycle();
    }

    fn kill(&mut self) {
        self.host.kill();
    }

    fn mark(&mut self, state: AddressState) {
        self.host.mark(state);
        self.is_stopped = state == AddressState::Stopped;
    }

    fn close_mailbox(&mut self) -> bool {
        if self.is_stopped {
            return false;
        }
        self.host.close();
        self.host.has_messages()
    }

    fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        self.host.work_queues()
    }

    fn discard_queue(&mut self) {
        self.host.discard_queue(DeadLetterReason::GroupRestart);
    }

    fn release(&mut self) {
        self.host.release();
    }

    fn may_have_work(&self) -> bool {
        self.host.has_messages()
    }

    fn retire(&mut self) {
        if self.has_started && !self.is_stopped {
            // Reject messages from now on. The host task removes the address slightly later.
            self.host.mark(AddressState::Stopped);
        }
        self.host.retire();
    }

    fn inspect(&self, node: &mut TreeSnapshot) {
        let now = self.host.inspect();
        node.queue_depth = now.queue_depth;
        node.handled = now.handled;
        node.shed = now.shed;
        node.children = now.children;
    }

    fn figures(&self, node: &mut NodeReading) {
        node.totals.handled = self.host.handled();
        node.set_mailbox(&self.host.mailbox_load());
    }

    fn host(&self) -> Option<HostHandle> {
        Some(self.host.clone())
    }

    fn find(&self, path_below: &str) -> Option<Found> {
        path_below
            .is_empty()
            .then(|| Found::other(self.host.reference(), type_name::<M>()))
    }
}
