//! [`Watched`]: an actor that lets its [entity](crate::WholeActor) know what it does.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use treewarden_runtime::{Actor, Context, ExitReason};

/// What an entity knows of its actor.
#[derive(Default)]
pub(crate) struct Activity {
    is_busy: AtomicBool,
}

impl Activity {
    /// Whether it is in a handler, or has something stashed.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_busy.load(Ordering::Relaxed)
    }

    fn set_busy(&self, is_busy: bool) {
        self.is_busy.store(is_busy, Ordering::Relaxed);
    }
}

/// One incarnation.
pub(crate) struct Watched<A> {
    pub(crate) actor: A,
    pub(crate) activity: Arc<Activity>,
}

impl<A: Actor> Actor for Watched<A> {
    type Msg = A::Msg;
    type Error = A::Error;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.actor.started(&mut cx.wrapped()).await
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.activity.set_busy(true);
        let handled = self.actor.handle(msg, &mut cx.wrapped()).await;
        self.activity.set_busy(cx.stashed() > 0);
        handled
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        self.actor.stopped(reason, &mut cx.wrapped()).await;
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

impl<A> Drop for Watched<A> {
    fn drop(&mut self) {
        self.activity.set_busy(false);
    }
}
