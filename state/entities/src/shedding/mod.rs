//! Load shedding for the queue of one entity. Sans-I/O.
//!
//! This applies the rules of the [adaptive mailbox](treewarden_runtime::Shedding::adaptive) to
//! calls: the more critical class goes first, a congested class serves its newest call first, and
//! an overloaded one refuses the calls that have waited too long. Durable work adds three rules:
//!
//! - Deliveries keep their order, take turns with calls, and are not refused because of overload.
//! - A request that has not started shortly before its deadline is refused, so that its sender
//!   learns that it has had no effect.
//! - A repeated request joins the waiting one, and is served directly after it.

mod backlog;
mod congestion;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use treewarden_runtime::Criticality;

pub use self::backlog::Backlog;
pub(crate) use self::congestion::Congestion;

/// The *patience* of a request is a quarter of its timeout, up to this limit. It is the longest
/// wait under overload, and the time that must remain when the request starts.
const PATIENCE_MAX: Duration = Duration::from_secs(1);
/// An entity that has started no command for this long, and for half of a call's timeout, does not
/// accept that call beyond its capacity.
const STALLED_AFTER: Duration = Duration::from_secs(5);
/// The largest burst, unless the capacity is larger. It is half of what closes the host's gate.
const BURST_MAX: usize = 32 << 10;
/// Beyond the capacity, a call is refused if a queue of calls of its size would exceed this.
const BURST_BYTES_MAX: usize = 64 << 20;
/// The lanes before this one are those of the classes of calls, the least critical first.
const DELIVERIES: usize = 3;

/// What the queue knows about a request.
#[derive(Clone, Copy, Debug)]
pub struct Terms {
    /// The class of a call, or `None` for a delivery.
    pub criticality: Option<Criticality>,
    /// The time at which its sender stops waiting.
    pub deadline: Option<Instant>,
    /// Equal for all attempts of one request.
    pub id: Option<u64>,
    /// The size of the request.
    pub bytes: usize,
}

/// The index of a request in its backlog's slab.
type Slot = usize;

struct Entry {
    request: Slot,
    lane: usize,
    id: Option<u64>,
    /// Its position in the order of arrival.
    number: u64,
    since: Instant,
    patience: Duration,
    refuse_at: Option<Instant>,
}

/// The order of the requests of a [`Backlog`]. Each method appends those that it refuses to `shed`.
struct Lanes {
    lanes: [VecDeque<Entry>; DELIVERIES + 1],
    congestion: [Congestion; DELIVERIES],
    /// The later attempts of each request in the lanes that has an ID.
    joined: BTreeMap<u64, Vec<Entry>>,
    len: usize,
    capacity: usize,
    arrivals: u64,
    served_at: Instant,
    was_delivery: bool,
    /// No request has an earlier `refuse_at`.
    next_refusal: Option<Instant>,
    /// When the entity was first seen waiting for its turn in the host.
    runnable_since: Option<Instant>,
}

impl Lanes {
    fn new(now: Instant, capacity: usize) -> Self {
        Self {
            lanes: Default::default(),
            congestion: Default::default(),
            joined: BTreeMap::new(),
            len: 0,
            capacity,
            arrivals: 0,
            served_at: now,
            was_delivery: false,
            next_refusal: None,
            runnable_since: None,
        }
    }

    /// Returns the number of waiting calls, without their repetitions.
    fn calls(&self) -> usize {
        self.lanes[..DELIVERIES].iter().map(VecDeque::len).sum()
    }

    /// Queues or refuses a request.
    fn push(&mut self, now: Instant, request: Slot, terms: Terms, shed: &mut Vec<Slot>) {
        let lane = terms.criticality.map_or(DELIVERIES, |class| class as usize);
        // The senders of deliveries limit their number.
        if lane != DELIVERIES && !self.make_room(now, lane, terms, shed) {
            self.congestion[lane].note_refused(now, 1);
            return shed.push(request);
        }
        let timeout = terms.deadline.map_or(Duration::MAX, |at| at - now);
        let patience = PATIENCE_MAX.min(timeout / 4);
        self.len += 1;
        self.insert(
            now,
            Entry {
                request,
                lane,
                id: terms.id,
                number: 0,
                since: now,
                patience,
                refuse_at: terms.deadline.map(|at| at - patience),
            },
        );
    }

    /// Returns whether a call of this lane is accepted, possibly in place of a less critical one.
    fn make_room(&mut self, now: Instant, lane: usize, terms: Terms, shed: &mut Vec<Slot>) -> bool {
        let burst = self
            .capacity
            .max(BURST_MAX.min(BURST_BYTES_MAX / terms.bytes.max(1)));
        if terms.id.is_some_and(|id| self.joined.contains_key(&id)) {
            return self.len < burst;
        }
        if self.is_overloaded_from(lane + 1) {
            return false;
        }
        let timeout = terms.deadline.map(|at| at - now).unwrap_or_default();
        let is_stalled = now - self.served_at >= STALLED_AFTER.max(timeout / 2);
        let limit = if is_stalled || self.is_overloaded_from(lane) {
            self.capacity
        } else {
            burst
        };
        if self.len - self.lanes[DELIVERIES].len() < limit {
            return true;
        }
        let yielding = lane + usize::from(self.is_overloaded_from(lane));
        let oldest = self.lanes[..yielding]
            .iter_mut()
            .find_map(VecDeque::pop_front);
        oldest.map(|entry| self.refuse(now, entry, shed)).is_some()
    }

    /// Returns whether this lane of calls, or a more critical one, is overloaded.
    fn is_overloaded_from(&self, lane: usize) -> bool {
        (lane..DELIVERIES)
            .any(|index| self.congestion[index].is_overloaded() && !self.lanes[index].is_empty())
    }

    fn insert(&mut self, now: Instant, mut entry: Entry) {
        if let Some(id) = entry.id {
            if let Some(joined) = self.joined.get_mut(&id) {
                return joined.push(entry);
            }
            self.joined.insert(id, Vec::new());
        }
        if entry.lane != DELIVERIES && self.lanes[entry.lane].is_empty() {
            self.congestion[entry.lane] = Congestion::default();
        }
        self.arrivals += 1;
        entry.number = self.arrivals;
        entry.since = now;
        self.next_refusal = self.next_refusal.into_iter().chain(entry.refuse_at).min();
        let lane = &mut self.lanes[entry.lane];
        if lane.capacity() == 0 {
            lane.reserve_exact(1);
        }
        lane.push_back(entry);
    }

    /// Refuses a request that has left its lane. Its next attempt takes a place of its own.
    fn refuse(&mut self, now: Instant, entry: Entry, shed: &mut Vec<Slot>) {
        if let Some(congestion) = self.congestion.get_mut(entry.lane) {
            congestion.note_refused(now, 1);
        }
        self.len -= 1;
        shed.push(entry.request);
        for later in self.take_joined(entry.id) {
            if later.is_late(now) {
                self.len -= 1;
                shed.push(later.request);
            } else {
                self.insert(now, later);
            }
        }
    }

    fn take_joined(&mut self, id: Option<u64>) -> Vec<Entry> {
        id.and_then(|id| self.joined.remove(&id))
            .unwrap_or_default()
    }

    /// Refuses the requests that have waited too long. If the host is overloaded, all entities
    /// shed calls, the less critical ones sooner.
    fn shed(&mut self, now: Instant, is_host_overloaded: bool, shed: &mut Vec<Slot>) {
        // A request is late if too little time remains before its deadline. This applies to
        // deliveries too, and without overload. `next_refusal` saves the scan while none is late.
        if self.next_refusal.is_some_and(|at| at <= now) {
            let mut late = VecDeque::new();
            for lane in &mut self.lanes {
                let (late_in_lane, on_time) = std::mem::take(lane)
                    .into_iter()
                    .partition(|entry| entry.is_late(now));
                *lane = on_time;
                late.extend(late_in_lane);
            }

            self.next_refusal = self
                .lanes
                .iter()
                .flatten()
                .filter_map(|entry| entry.refuse_at)
                .min();
            // Refusing can insert a later attempt into a lane, so it follows the scan.
            late.into_iter()
                .for_each(|entry| self.refuse(now, entry, shed));
        }

        // On an overloaded host, a call may wait for this many quarters of its patience. The array
        // has one value for each lane of calls, the least critical first, and none for deliveries.
        for (lane, quarters) in [3, 4, 8].into_iter().enumerate() {
            let is_overloaded = self.is_overloaded_from(lane);
            // The last call stays, so that a slow entity does not run out of work.
            while let Some(oldest) = self.lanes[lane].front()
                && (is_overloaded && self.len > 1 && now - oldest.since > oldest.patience
                    || is_host_overloaded && now - oldest.since > oldest.patience * quarters / 4)
                && let Some(oldest) = self.lanes[lane].pop_front()
            {
                self.refuse(now, oldest, shed);
            }
        }
    }

    /// Returns the next request, and the attempts that have joined it.
    fn pop(&mut self, now: Instant, shed: &mut Vec<Slot>) -> Option<(Slot, Vec<Slot>)> {
        // Only the periodic check of the host sheds for an overload of the host.
        self.shed(now, false, shed);

        // The most critical call and the oldest delivery go in the order of their arrival. Once
        // either is delayed, calls and deliveries alternate, so that neither starves.
        let call = self.lanes[..DELIVERIES]
            .iter()
            .rev()
            .find_map(VecDeque::front);
        let lane = match (call, self.lanes[DELIVERIES].front()) {
            (Some(call), Some(delivery)) => {
                let is_delayed = |entry: &Entry| now - entry.since >= entry.patience / 2;
                let is_delivery = if is_delayed(call) || is_delayed(delivery) {
                    !self.was_delivery
                } else {
                    delivery.number < call.number
                };
                if is_delivery { DELIVERIES } else { call.lane }
            }
            (call, delivery) => call.or(delivery)?.lane,
        };

        let waiting = &mut self.lanes[lane];
        let oldest = waiting.front()?;
        let newest = waiting.back()?;
        // The lane of deliveries has no congestion state, so it keeps its order. A congested lane
        // may serve its newest call first, which is the most likely to finish before its deadline.
        let takes_newest = self.congestion.get_mut(lane).is_some_and(|congestion| {
            congestion.observe(now, now - oldest.since, oldest.patience);
            congestion.prefers_newest(now, newest.since, self.served_at, waiting.len())
        });
        let entry = if takes_newest {
            waiting.pop_back()?
        } else {
            waiting.pop_front()?
        };

        let joined = self.take_joined(entry.id);
        self.len -= 1 + joined.len();
        self.served_at = now;
        // The entity has got its turn, so its wait for the host is over.
        self.runnable_since = None;
        self.was_delivery = lane == DELIVERIES;

        Some((
            entry.request,
            joined.into_iter().map(|entry| entry.request).collect(),
        ))
    }

    /// Records that the entity waits for its turn in the host. If it has a call, returns the
    /// duration of that wait and the call's patience.
    fn note_runnable(&mut self, now: Instant) -> Option<(Duration, Duration)> {
        let call = self.lanes[..DELIVERIES].iter().find_map(VecDeque::front)?;
        Some((now - *self.runnable_since.get_or_insert(now), call.patience))
    }

    /// Returns all requests in the order of their arrival, followed by the repetitions.
    fn into_slots(self) -> Vec<Slot> {
        let Self {
            mut lanes, joined, ..
        } = self;
        let in_order = std::iter::from_fn(move || {
            let number =
                |lane: &VecDeque<Entry>| lane.front().map_or(u64::MAX, |entry| entry.number);
            lanes
                .iter_mut()
                .min_by_key(|lane| number(lane))?
                .pop_front()
        });
        in_order
            .chain(joined.into_values().flatten())
            .map(|entry| entry.request)
            .collect()
    }
}

impl Entry {
    fn is_late(&self, now: Instant) -> bool {
        self.refuse_at.is_some_and(|at| at <= now)
    }
}
