//! The routes to an actor, and a caller that uses them at random.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::groups::WaitLimits;
use treewarden_runtime::{Router, Routing};

use super::actors::{BACK, BACKS, Call, FRONT, FRONTS, Handling, SINGLETON, Site};
use super::book::{End, Severity};
use super::keys::ROOMS;
use crate::simulation::cluster::SECOND;

/// A way to reach an actor. The numbers are those of machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Route {
    /// A local or remote reference to a front. It stays with the boot at its first use.
    Front(usize),
    /// The same for a back.
    Back(usize),
    /// A local router over the front and the back.
    Router,
    Fronts,
    Backs,
    Name(usize),
    Singleton,
    /// The actor of a key.
    Key(usize),
    /// A remote reference to an actor that a fault has spawned.
    Temporary,
}

impl Route {
    /// Returns whether the route learns of a graceful stop in time to lose nothing.
    pub(super) fn avoids_stopped_actors(self) -> bool {
        match self {
            Self::Front(_) | Self::Back(_) | Self::Temporary => false,
            Self::Key(_) => true,
            Self::Router | Self::Fronts | Self::Backs | Self::Name(_) | Self::Singleton => true,
        }
    }
}

/// The handles of one process.
pub(super) struct Handles {
    machine: usize,
    known: Mutex<BTreeMap<Route, ActorHandle<Call>>>,
}

impl Handles {
    pub(super) fn new(machine: usize) -> Self {
        Self {
            machine,
            known: Mutex::default(),
        }
    }

    pub(super) fn set(&self, route: Route, handle: ActorHandle<Call>) {
        self.known.locked().insert(route, handle);
    }
}

impl Site {
    fn handle(&self, route: Route) -> ActorHandle<Call> {
        let mut known = self.handles.known.locked();
        known
            .entry(route)
            .or_insert_with(|| self.new_handle(route))
            .clone()
    }

    fn new_handle(&self, route: Route) -> ActorHandle<Call> {
        let node = &self.program.node;
        let groups = node.groups();
        let limits = WaitLimits::default().time(3 * SECOND);
        let reference = |machine: usize, name| match node.member(&format!("n{machine}")) {
            Some(member) if machine != self.handles.machine => node.remote(&member.id, name).into(),
            _ => self.actor(name).into(),
        };

        match route {
            Route::Front(machine) => reference(machine, FRONT),
            Route::Back(machine) => reference(machine, BACK),
            Route::Router => {
                let router = Router::new(Routing::RoundRobin);
                router.add(self.actor(FRONT));
                router.add(self.actor(BACK));
                router.into()
            }
            Route::Fronts => groups.router(FRONTS, Routing::RoundRobin).into(),
            Route::Backs => groups.router(BACKS, Routing::RoundRobin).into(),
            Route::Name(machine) => groups.named_with(&format!("{FRONT}-{machine}"), limits),
            Route::Singleton => groups.named_with(SINGLETON, limits),
            Route::Key(key) => groups.keyed(ROOMS).of(key),
            Route::Temporary => unreachable!("its fault sets the handle"),
        }
    }

    /// Sends a tell that has an entry, and records its end. Returns the message if it is refused.
    pub(super) async fn tell(&self, route: Route, call: Call, may_wait: bool) -> Option<Call> {
        let id = call.id.expect("it has an entry");
        let handle = self.handle(route);
        let told = if may_wait {
            handle.tell(call).await
        } else {
            handle.try_tell(call)
        };

        let returned = told.err().map(|error| error.into_message());
        let end = match &returned {
            Some(_) => End::Returned,
            None => End::Accepted,
        };
        self.book.change(id, |entry| entry.end = Some(end));
        if returned.as_ref().is_some_and(|call| !call.is_intact(id)) {
            self.book.notice(format!("returned with a change: {id}"));
        }
        returned
    }

    /// Sends an ask that has an entry, and records its end.
    pub(super) async fn ask(self, route: Route, call: Call, timeout: Option<Duration>) {
        let id = call.id.expect("it has an entry");
        let handle = self.handle(route);
        let mut ask = handle.ask(|reply| Call {
            reply: Some((id, reply)),
            ..call
        });
        if let Some(timeout) = timeout {
            ask = ask.timeout(timeout);
        }
        self.book
            .change(id, |entry| entry.has_timeout = timeout.is_some());

        let end = match ask.await {
            Ok(answer) if answer == id => End::Answered,
            Ok(answer) => return self.book.notice(format!("{id} got the reply to {answer}")),
            Err(error) => End::Failed(error),
        };
        self.book.change(id, |entry| entry.end = Some(end));
    }
}

/// Sends bursts of random calls until the site stops calling.
pub(super) async fn call_at_random(site: Site, mut random: Random) {
    // A tell that waits for one route must not keep the caller from the others.
    let tellers: Vec<_> = (0..3).map(|_| start_teller(site.clone())).collect();
    let asker = site.new_party();

    while site.is_calling() {
        let route = random_route(&site, &mut random);
        for _ in 0..=random.below(4) {
            let handling = random_handling(&site, route, &mut random);
            let bytes = random_size(&mut random);
            if random.one_in(2) {
                let tell = (route, handling, bytes, !random.one_in(4));
                // A teller that is still waiting skips this one.
                let _ = tellers[random.below(tellers.len())].try_send(tell);
                continue;
            }

            let is_ask = true;
            let id = site.book.open(asker, route, handling, is_ask);
            let timeout = random.one_in(3).then(|| random.duration_below(2 * SECOND));
            let call = Call::new(id, handling, bytes);
            treewarden_base::task::detach(site.clone().ask(route, call, timeout));
        }
        sleep(random.duration_below(SECOND / 8)).await;
    }
}

/// The route, the handling and the size of a tell, and whether it may wait.
pub(super) type Order = (Route, Handling, usize, bool);

/// Starts a task that sends one tell after the other, so that they have an order.
pub(super) fn start_teller(site: Site) -> tokio::sync::mpsc::Sender<Order> {
    let (orders, mut received) = tokio::sync::mpsc::channel::<Order>(4);
    let teller = site.new_party();
    treewarden_base::task::detach(async move {
        while let Some((route, handling, bytes, may_wait)) = received.recv().await
            && site.is_calling()
        {
            let is_ask = false;
            let id = site.book.open(teller, route, handling, is_ask);
            site.tell(route, Call::new(id, handling, bytes), may_wait)
                .await;
        }
    });
    orders
}

fn random_route(site: &Site, random: &mut Random) -> Route {
    let machine = random.below(site.plan.machines);
    match random.below(8) {
        0 => Route::Front(machine),
        1 => Route::Router,
        2 => Route::Name(machine),
        3..=5 => Route::Fronts,
        _ => Route::Singleton,
    }
}

fn random_handling(site: &Site, route: Route, random: &mut Random) -> Handling {
    // The local router can choose a back, and backs that forward could wait for each other.
    let may_forward = route != Route::Router;
    match random.below(20) {
        0..=1 => Handling::Busy(random.duration_below(SECOND / 8)),
        2..=4 => Handling::Defer(random.duration_below(SECOND)),
        5..=7 if may_forward => Handling::Forward(Route::Backs),
        8..=10 if may_forward => Handling::Forward(Route::Back(random.below(site.plan.machines))),
        11 => Handling::Drop,
        12 if site.plan.severity > Severity::Graceful
            && random.one_in(3)
            && (route == Route::Singleton || site.plan.take_restart()) =>
        {
            Handling::Crash
        }
        13..=14 if route == Route::Singleton => Handling::Delegate(Route::Backs),
        15..=16 if route == Route::Singleton => {
            Handling::Delegate(Route::Back(random.below(site.plan.machines)))
        }
        _ => Handling::Answer,
    }
}

/// Returns a size that is mostly tiny, sometimes a third of a window, and rarely fragmented.
fn random_size(random: &mut Random) -> usize {
    match random.below(40) {
        0 => 140_000,
        1..=5 => 24_000,
        _ => 8,
    }
}
