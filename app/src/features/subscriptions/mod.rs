//! Subscriptions: live streams of the committed events or states of one entity.
//!
//! The entity's journal is the only source. Everything else is a cache or a hint, and is created
//! again from the subscribers' positions after any failure.
//!
//! | File | Side | Subject |
//! |---|---|---|
//! | `page` | owner | checks a position, and reads the events after it |
//! | `owner` | owner | the entities that each node watches, and its long poll |
//! | `link` | subscriber | the one long poll of this node for each store |
//! | `window` | subscriber | the latest pages of an entity, which its subscribers share |
//! | `reader` | subscriber | one subscriber, which reads the journal while it is behind |
//! | `broadcasts` | both | transient values, which bypass the journal |
//! | `typed`, `sse` | subscriber | the public streams |

mod broadcasts;
mod link;
mod monitor;
mod owner;
mod page;

mod reader;
mod sse;
mod typed;
mod window;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, TaskContext};

pub use self::broadcasts::Broadcasts;
use self::link::Link;
use self::monitor::Counts;
pub use self::sse::ServerSentEvents;
pub use self::typed::{Subscribe, Subscription, Update};
use crate::base::{Layout, Range, in_kill_order};
use crate::deployment::{StartOrder, Wiring};
use crate::node::Shared;

/// The state of one process.
#[derive(Default)]
struct Subscriptions {
    hub: Mutex<Option<Arc<Hub>>>,
}

/// The subscribers' side, from a start of the app until its stop.
struct Hub {
    shared: Arc<Shared>,
    runtime: Handle,
    layout: Layout,
    links: BTreeMap<Range, Link>,
    limit: usize,
    places: Semaphore,
    counts: Arc<Counts>,
    is_stopped: watch::Sender<bool>,
}

impl Hub {
    /// Returns the hub while the app is running.
    fn of(shared: &Shared) -> Option<Arc<Self>> {
        shared.try_get::<Subscriptions>()?.hub.locked().clone()
    }

    fn link(&self, range: Range) -> &Link {
        &self.links[&self.layout.home(range)]
    }

    /// Runs work until the app stops. A task does not inherit the deadline of a request, and does
    /// not depend on a subscriber that has stopped polling.
    fn spawn(&self, work: BoxFuture<'static, ()>) {
        let mut is_stopped = self.is_stopped.subscribe();
        let task = async move {
            tokio::select! {
                biased;
                _ = is_stopped.wait_for(|is_stopped| *is_stopped) => {}
                () = work => {}
            }
        };
        let spawn = || drop(self.runtime.spawn(in_kill_order(Box::pin(task))));
        self.shared.home.call(spawn);
    }
}

/// Ends all subscriptions when it is dropped.
struct Serving(Arc<Hub>);

impl Drop for Serving {
    fn drop(&mut self) {
        let hub = &self.0;
        hub.shared.get::<Subscriptions>().hub.locked().take();
        hub.is_stopped.send_replace(true);
        hub.links.values().for_each(Link::close);
    }
}

/// Adds the owner's services, the metrics, and the child that provides the [`Hub`] while the app
/// runs.
pub(crate) fn install(wiring: &mut Wiring, entity_types: &[&'static str]) {
    wiring.provide(Arc::<Subscriptions>::default());
    broadcasts::serve(wiring);
    page::serve(wiring);
    owner::serve(wiring);
    let counts = monitor::install(wiring, entity_types);

    let limit = wiring.config.settings.subscriptions_max;
    let shared = wiring.shared.clone();
    let layout = wiring.shared.profile.layout;
    let child = Child::task("$subscriptions", move |cx: TaskContext| {
        let shared = shared.clone();
        let counts = counts.clone();
        async move {
            // Dropping `serving` ends all subscriptions.
            let serving = Serving(Arc::new(Hub {
                shared: shared.clone(),
                runtime: Handle::current(),
                layout,
                links: layout.homes().map(|home| (home, Link::new(home))).collect(),
                limit,
                places: Semaphore::new(limit.min(Semaphore::MAX_PERMITS)),
                counts,
                is_stopped: watch::Sender::new(false),
            }));

            // The hub is published before the child is ready, so that later children find it.
            *shared.get::<Subscriptions>().hub.locked() = Some(serving.0.clone());
            cx.ready();
            cx.cancelled().await;
            Ok::<(), Failure>(())
        }
    });
    wiring.add_child(StartOrder::Subscriptions, child);
}
