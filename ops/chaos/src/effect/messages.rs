//! Faults that affect messages before they are handled; see [`Injector`].

use std::{
    any::Any,
    collections::HashMap,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc, Mutex, PoisonError, RwLock,
        atomic::{AtomicU64, Ordering},
    },
};

use tokio::sync::watch;
use treewarden_base::{
    random::{mix, share},
    sync::MutexExt,
};
use treewarden_runtime::{
    MessageContext, System,
    host::HostHandle,
    injection::{Fate, Injecting, Injector},
};

use super::{Effect, EffectCounter, Plan, common_path, in_words};
use crate::{
    keeper::Shared,
    order::{Children, MessageEffect, Which},
};

/// The maximum number of lost messages that are kept until the fault ends, so that their asks stay
/// pending. Further messages are dropped, which fails their asks.
const KEPT_MAX: usize = 10_000;

/// The message faults of each actor, by its path.
#[derive(Default)]
pub(crate) struct Messages(RwLock<HashMap<Arc<str>, Vec<Arc<MessageFault>>>>);

/// A fault that affects the messages of some actors.
pub(crate) struct MessageFault {
    which: Which,
    effect: MessageEffect,
    seed: u64,
    /// The number of messages that matched.
    fitted: AtomicU64,
    counter: EffectCounter,
    /// Closed when the fault is over.
    over: watch::Receiver<()>,
    /// The sender of `over`. Dropping it closes the channel.
    open: Mutex<Option<watch::Sender<()>>>,
    kept: Mutex<Vec<Box<dyn Any + Send>>>,
}

impl MessageFault {
    pub(super) fn new(which: Which, effect: MessageEffect, seed: u64) -> Self {
        let (open, over) = watch::channel(());
        Self {
            which,
            effect,
            seed,
            fitted: AtomicU64::new(0),
            counter: EffectCounter::default(),
            over,
            open: Mutex::new(Some(open)),
            kept: Mutex::default(),
        }
    }

    fn hits(&self, label: &str, context: Option<&MessageContext>) -> bool {
        let Which {
            part,
            label: of_label,
            trace,
        } = &self.which;
        let fits = of_label.as_deref().is_none_or(|wanted| wanted == label)
            && trace.as_deref().is_none_or(|wanted| {
                let parent = context.and_then(MessageContext::trace_parent);
                parent.is_some_and(|parent| is_of_trace(parent, wanted))
            });
        fits && {
            let number = self.fitted.fetch_add(1, Ordering::Relaxed);
            *part >= 1.0 || share(mix(self.seed ^ mix(number))) < *part
        }
    }

    async fn wait_until_over(&self) {
        // Nothing is ever sent.
        let _ = self.over.clone().changed().await;
    }

    /// Applies the fault to a matching message, including any delay, and returns the message's
    /// fate.
    async fn happens(&self) -> Fate {
        self.counter.note();
        match self.effect {
            MessageEffect::Hang => self.wait_until_over().await,
            MessageEffect::Slow(by) => tokio::select! {
                () = tokio::time::sleep(by) => {}
                () = self.wait_until_over() => {}
            },
            MessageEffect::Fail => return Fate::Dropped,
            MessageEffect::Lose => return Fate::Lost,
            MessageEffect::Panic => {
                return Fate::Panics("injected fault; see the events".into());
            }
        }
        Fate::Handled
    }
}

/// Returns whether the trace ID in a `traceparent` (`00-4bf9..-00f0..-01`) starts with `beginning`.
fn is_of_trace(parent: &str, beginning: &str) -> bool {
    let id = parent.split('-').nth(1).unwrap_or("");
    id.get(..beginning.len())
        .is_some_and(|id| id.eq_ignore_ascii_case(beginning))
}

impl Messages {
    /// Returns whether any fault affects the messages of this actor.
    pub(crate) fn are_hit(&self, path: &str) -> bool {
        !self.of(path).is_empty()
    }

    fn of(&self, path: &str) -> Vec<Arc<MessageFault>> {
        let faults = self.0.read().unwrap_or_else(PoisonError::into_inner);
        faults.get(path).cloned().unwrap_or_default()
    }

    fn add(&self, path: Arc<str>, fault: Arc<MessageFault>) {
        let mut faults = self.0.write().unwrap_or_else(PoisonError::into_inner);
        faults.entry(path).or_default().push(fault);
    }

    /// Removes a fault from an actor, and returns whether the actor has no faults left.
    fn remove(&self, path: &str, fault: &Arc<MessageFault>) -> bool {
        let mut faults = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let Some(there) = faults.get_mut(path) else {
            return true;
        };
        there.retain(|other| !Arc::ptr_eq(other, fault));
        let is_last = there.is_empty();
        if is_last {
            faults.remove(path);
        }
        is_last
    }
}

/// The injector that the system calls before a message is handled.
pub(crate) struct Hook(pub(crate) Arc<Shared>);

impl Injector for Hook {
    fn inject(
        &self,
        path: Arc<str>,
        label: &'static str,
        context: Option<&MessageContext>,
    ) -> Injecting {
        let mut faults = self.0.messages.of(&path);
        faults.retain(|fault| fault.hits(label, context));
        Box::pin(async move {
            for fault in faults {
                match fault.happens().await {
                    Fate::Handled => {}
                    otherwise => return otherwise,
                }
            }
            Fate::Handled
        })
    }

    fn keep(&self, path: &str, message: Box<dyn Any + Send>) {
        let faults = self.0.messages.of(path).into_iter();
        let mut losing = faults.filter(|fault| fault.effect == MessageEffect::Lose);
        if let Some(fault) = losing.next() {
            let mut kept = fault.kept.locked();
            if kept.len() < KEPT_MAX {
                kept.push(message);
            }
        }
        // A message that was not kept is dropped here, outside the lock.
    }
}

struct AtMessages {
    shared: Arc<Shared>,
    hosts: Vec<(Arc<str>, HostHandle)>,
    fault: Arc<MessageFault>,
}

/// Plans a fault on the messages of the actors at `paths`, which were selected from `children`.
/// Fails if one of them is not an actor.
pub(super) fn plan(
    shared: &Arc<Shared>,
    system: &System,
    children: &Children,
    paths: Vec<Arc<str>>,
    mut fault: MessageFault,
) -> Result<Plan, String> {
    let mut hosts = Vec::new();
    for path in &paths {
        let host = system.host_at(path);
        let host =
            host.ok_or_else(|| format!("{path} is not an actor; only `crash` can affect it"))?;
        hosts.push((path.clone(), host));
    }

    let verb = match fault.effect {
        MessageEffect::Hang => "hangs",
        MessageEffect::Slow(_) => "slows down",
        MessageEffect::Fail => "refuses messages of",
        MessageEffect::Lose => "loses messages of",
        MessageEffect::Panic => "panics in",
    };
    let text = format!("{verb} {}", in_words(&paths));

    let shared = shared.clone();
    // The closure runs only when the fault starts. Dropping its `AtMessages` ends the fault.
    Ok(Plan::new(
        common_path(children, &paths),
        text,
        move |counter| {
            fault.counter = counter;
            let fault = Arc::new(fault);
            for (path, host) in &hosts {
                shared.messages.add(path.clone(), fault.clone());
                // An actor consults `Hook` about its messages only while this is switched on.
                host.inject(true);
            }
            Ok(Box::new(AtMessages {
                shared,
                hosts,
                fault,
            }))
        },
    ))
}

impl Effect for AtMessages {}

impl Drop for AtMessages {
    fn drop(&mut self) {
        for (path, host) in &self.hosts {
            if self.shared.messages.remove(path, &self.fault) {
                host.inject(false);
                // Another fault may have started in the meantime.
                if self.shared.messages.are_hit(path) {
                    host.inject(true);
                }
            }
        }
        // Releases the messages that hang or are delayed.
        drop(self.fault.open.locked().take());
        let kept = std::mem::take(&mut *self.fault.kept.locked());
        for message in kept {
            // A message's destructor is user code, and may panic.
            let _ = catch_unwind(AssertUnwindSafe(|| drop(message)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_is_matched_by_a_prefix_of_its_trace_id() {
        let parent = "00-c4a05bf92f3577b34da6a3ce929d0e0e-00f067aa0ba902b7-01";
        assert!(is_of_trace(parent, "c4a05") && is_of_trace(parent, "C4A05bf9"));
        assert!(!is_of_trace(parent, "c4a06") && !is_of_trace("", "c4a05"));
        assert!(!is_of_trace(parent, &"c".repeat(40)));
    }
}
