//! The actors of a `Keyed`, their callers, and the rule that a key has one holder.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_placement::keyed::Keyed;
use treewarden_runtime::{Actor, Context, ExitReason, Failure};

use super::actors::{Call, Clerk, Handling, Site};
use super::book::{Book, Severity};
use super::callers::{Route, start_teller};
use crate::simulation::cluster::SECOND;
use crate::simulation::process::now;

pub(super) const ROOMS: &str = "room";
pub(super) const KEYS: usize = 12;

/// The part of the margin that the cleanup and the last handler of an actor can use.
const STEP_MAX: Duration = Duration::from_millis(100);

/// The default of a `Keyed`.
const STALL_TIMEOUT: Duration = Duration::from_secs(5);

/// The running actors of all processes.
#[derive(Default)]
pub(super) struct Holders {
    /// The machines that run each key.
    running: Mutex<BTreeMap<usize, Vec<usize>>>,
    /// Until when a machine may overlap with others, as the holder of a singleton may after a pause.
    excused_until: Mutex<BTreeMap<usize, Duration>>,
}

impl Holders {
    pub(super) fn excuse(&self, machine: usize, until: Duration) {
        self.excused_until.locked().insert(machine, until);
    }

    fn begin(&self, key: usize, machine: usize, book: &Book) {
        let is_excused = |machine: &usize| self.excused_until.locked().get(machine) > Some(&now());
        let mut running = self.running.locked();
        let machines = running.entry(key).or_default();
        let overlaps =
            |other: &usize| *other == machine || !(is_excused(other) || is_excused(&machine));
        if machines.iter().any(overlaps) {
            let at = now();
            book.notice(format!(
                "two holders: key {key} starts on {machine} at {at:?}, and runs on {machines:?}"
            ));
        }
        machines.push(machine);
    }

    fn end(&self, key: usize, machine: usize) {
        let mut running = self.running.locked();
        running
            .entry(key)
            .or_default()
            .retain(|other| *other != machine);
    }
}

struct Room {
    key: usize,
    machine: usize,
    clerk: Clerk,
    book: Arc<Book>,
    holders: Arc<Holders>,
    cleanup: Duration,
}

impl Actor for Room {
    type Msg = Call;
    type Error = Failure;

    async fn handle(&mut self, call: Call, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(id) = call.id
            && self.book.route_of(id) != Route::Key(self.key)
        {
            self.book
                .notice(format!("{id} has reached the key {}", self.key));
        }
        self.clerk.handle(call, &mut cx.wrapped()).await
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        sleep(self.cleanup).await;
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        self.holders.end(self.key, self.machine);
    }
}

/// Adds the `Keyed` to the tree of a site.
pub(super) async fn host(site: Site, machine: usize, holders: Arc<Holders>, mut random: Random) {
    let cleanup = random.duration_below(STEP_MAX);
    let for_factory = site.clone();
    let factory = move |key: String| {
        let key = key.parse().unwrap();
        holders.begin(key, machine, &for_factory.book);
        ready(Ok(Room {
            key,
            machine,
            clerk: Clerk::of_key(&for_factory),
            book: for_factory.book.clone(),
            holders: holders.clone(),
            cleanup,
        }))
    };

    let mut rooms = Keyed::new(ROOMS, &site.program.node, factory);
    if let Some(settings) = &site.plan.settings {
        rooms = rooms.mailbox(settings.mailbox.clone());
        if random.one_in(2) {
            rooms = rooms.idle_timeout(random.duration_below(SECOND));
        }
    }
    site.program.tree.start_child(rooms).await.unwrap();
}

/// Sends bursts of calls to random keys until the site stops calling.
pub(super) async fn call_at_random(site: Site, mut random: Random) {
    let teller = start_teller(site.clone());
    let asker = site.new_party();
    while site.is_calling() {
        let key = random.below(KEYS);
        let route = Route::Key(key);
        for _ in 0..=random.below(4) {
            let handling = random_handling(site.plan.severity, key, &mut random);
            if random.one_in(2) {
                // A teller that is still waiting skips this one.
                let _ = teller.try_send((route, handling, 8, !random.one_in(4)));
                continue;
            }

            let is_ask = true;
            let id = site.book.open(asker, route, handling, is_ask);
            let timeout = random.one_in(4).then(|| random.duration_below(2 * SECOND));
            let call = Call::new(id, handling, 8);
            treewarden_base::task::detach(site.clone().ask(route, call, timeout));
        }
        sleep(random.duration_below(SECOND / 2)).await;
    }
}

/// Makes each actor busy, and queues random tells behind that.
pub(super) async fn tell_backlogs(site: Site, mut random: Random) {
    let teller = site.new_party();
    for key in 0..KEYS {
        let backlog = (0..5).map(|_| random_handling(site.plan.severity, key, &mut random));
        for handling in [Handling::Busy(SECOND / 2)].into_iter().chain(backlog) {
            let (is_ask, may_wait) = (false, true);
            let id = site.book.open(teller, Route::Key(key), handling, is_ask);
            let call = Call::new(id, handling, 8);
            site.tell(Route::Key(key), call, may_wait).await;
        }
    }
}

/// Blocks each actor beyond the stall timeout, and keeps telling it. Some of these tells are on their
/// way when the key stalls.
pub(super) async fn stall_keys(site: Site, mut random: Random) {
    let teller = site.new_party();
    let tell_all = async |handling| {
        for key in 0..KEYS {
            let (is_ask, may_wait) = (false, false);
            let id = site.book.open(teller, Route::Key(key), handling, is_ask);
            let call = Call::new(id, handling, 8);
            site.tell(Route::Key(key), call, may_wait).await;
        }
    };

    let busy_time = 2 * STALL_TIMEOUT;
    let until = now() + busy_time;
    tell_all(Handling::Busy(busy_time)).await;
    while now() < until {
        tell_all(Handling::Answer).await;
        sleep(random.duration_below(SECOND / 10)).await;
    }
}

fn random_handling(severity: Severity, key: usize, random: &mut Random) -> Handling {
    // Actors that ask each other in a cycle could wait forever, so each calls only greater keys.
    let greater = (key + 1 < KEYS).then(|| Route::Key(key + 1 + random.below(KEYS - key - 1)));
    let is_graceful = severity == Severity::Graceful;
    match (random.below(12), greater) {
        (0..=1, _) => Handling::Busy(random.duration_below(STEP_MAX)),
        (2..=3, _) => Handling::Defer(random.duration_below(SECOND)),
        (4, Some(other)) => Handling::Forward(other),
        (5..=6, Some(other)) if severity < Severity::Fatal => Handling::Relay(other),
        (7, _) if !is_graceful => Handling::Stop,
        (8, _) if !is_graceful && random.one_in(2) => Handling::Crash,
        (9, _) if !is_graceful => Handling::Drain,
        _ => Handling::Answer,
    }
}
