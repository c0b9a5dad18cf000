//! Decides which letter is sent when. Sans-I/O. Its inputs are the events of the journal and the
//! outcomes of attempts.
//!
//! - At most `concurrency` letters are in flight. The limit starts at one, and each success raises
//!   it by one. A pause for an open breaker resets it to one.
//! - Letters with the same ordering key are sent one at a time, oldest first. The next one starts
//!   once the completion of the previous one is durable.
//! - First attempts and retries alternate, and retries leave a quarter of the slots free.
//! - A retry needs a token from the budget. Without one, the letter waits as after a failure, but
//!   this does not count as an attempt.
//!
//! A *letter* is a pending message. Its *place* is the sequence number of its latest `queued`
//! event.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_resilience::backoff::Backoff;
use treewarden_resilience::budget::Budget;
use treewarden_resilience::retry::{Class, Failed};

use super::record::Letter;

/// The oldest letters are *carried forward* (rewritten at the end of the journal) once the journal
/// retains this many events more than `SPAN_RATIO` times the number of pending letters.
const SPAN_SLACK: u64 = 4096;
const SPAN_RATIO: u64 = 4;
/// The number of letters that are carried forward at a time.
const CARRIED: usize = 256;

/// With the default backoff, this many attempts take about half a day.
const ATTEMPTS_DEFAULT: u32 = 100;
/// The longest delay that a receiver can request.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(24 * 3600);
/// An exhausted budget is asked for about this many letters per interval, however many are waiting.
const BUDGET_REQUESTS: usize = 16;
const BUDGET_INTERVAL: Duration = Duration::from_millis(100);

/// The configuration of one sender's queue.
#[derive(Clone, Debug)]
pub struct Rules {
    pub concurrency: usize,
    /// `None` until the program sets it; see [`Queue::attempts_max`].
    pub attempts_max: Option<u32>,
    /// The total size of the payloads that are kept in memory, in bytes. Other payloads are read
    /// from the journal when they are needed.
    pub memory: usize,
    pub backoff: Backoff,
    pub budget: Option<Arc<Budget>>,
}

#[derive(Debug)]
pub struct Queue {
    rules: Rules,
    letters: BTreeMap<u64, Waiting>,
    /// Maps the sequence number of each `queued` event that is still needed to the ID of its
    /// letter.
    places: BTreeMap<u64, u64>,
    /// The letters that are ready for their first attempt.
    ready: BTreeSet<u64>,
    /// Retries start in the order in which they became ready, by their tickets.
    ready_again: BTreeMap<u64, u64>,
    tickets: u64,
    retries_under_way: usize,
    /// Whether the last attempt that began was a retry.
    has_retried: bool,
    later: BTreeSet<(Instant, u64)>,
    /// For each ordering key, the current letter and the letters that wait behind it.
    orders: HashMap<Arc<str>, (u64, BTreeSet<u64>)>,
    /// The number of letters that have started, and are not yet done or rescheduled.
    under_way: usize,
    /// The current limit of `under_way`, which grows up to `concurrency`.
    admitted: usize,
    paused_until: Option<Instant>,
    in_memory: usize,
    /// The number of letters whose events are not in memory.
    on_disk: usize,
}

#[derive(Debug)]
struct Waiting {
    /// The sequence number of its `queued` event.
    place: u64,
    queued_ms: u64,
    attempts: u32,
    /// Whether it has failed since this queue was created.
    is_retry: bool,
    ticket: u64,
    /// The lower half of its key.
    tag: u64,
    order: Option<Arc<str>>,
    stage: Stage,
    /// The payload of its event, unless that would exceed the memory limit.
    bytes: Option<Arc<[u8]>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// It waits for an earlier letter with the same ordering key.
    Behind,
    Ready,
    /// It becomes ready at this time.
    Later(Instant),
    UnderWay,
    /// The outcome of its last attempt is being written.
    Ended,
}

/// An attempt to make now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Begin {
    pub id: u64,
    /// Counted from 1.
    pub attempt: u32,
}

/// The decision after a failed attempt, which the sender must write to the journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterFailure {
    Retry { attempts: u32 },
    GiveUp { attempts: u32 },
}

/// Returns how many of these slots retries may take.
pub fn retries_max(slots: usize) -> usize {
    (slots - slots.div_ceil(4)).max(1)
}

impl Queue {
    pub fn new(rules: Rules) -> Self {
        Self {
            rules,
            letters: BTreeMap::new(),
            places: BTreeMap::new(),
            ready: BTreeSet::new(),
            ready_again: BTreeMap::new(),
            tickets: 0,
            retries_under_way: 0,
            has_retried: false,
            later: BTreeSet::new(),
            orders: HashMap::new(),
            under_way: 0,
            admitted: 1,
            paused_until: None,
            in_memory: 0,
            on_disk: 0,
        }
    }

    /// Applies a `queued` event, which adds a letter or carries one forward. Returns `None` if the
    /// event cannot be decoded.
    pub fn queued(&mut self, place: u64, bytes: &[u8]) -> Option<()> {
        let letter = Letter::take(bytes)?;
        // The ID of a letter is its first place. Only a copy that was carried forward stores it.
        let id = if letter.id == 0 { place } else { letter.id };
        self.places.insert(place, id);
        // A copy only moves a known letter. If the original was deleted before this queue was
        // created, the letter is unknown, and is added below with the stored number of attempts.
        if let Some(known) = self.letters.get_mut(&id) {
            let before = std::mem::replace(&mut known.place, place);
            self.places.remove(&before);
            return Some(());
        }

        let order = (!letter.order.is_empty()).then(|| letter.order.into());
        let waiting = Waiting {
            place,
            queued_ms: letter.queued_ms,
            attempts: letter.attempts,
            is_retry: false,
            ticket: 0,
            tag: letter.key as u64,
            order: order.clone(),
            // No set or counter includes this stage, so `set_stage` has nothing to undo.
            stage: Stage::Behind,
            bytes: None,
        };
        self.letters.insert(id, waiting);
        // The letter counts as on disk until `remember` has kept its event.
        self.on_disk += 1;
        if self.on_disk == 1 {
            // The events of all other letters are in memory. If some were not, the memory would be
            // left for those older letters.
            self.remember(place, bytes);
        }

        if order.is_none_or(|order| self.join_order(order, id)) {
            self.set_stage(id, Stage::Ready);
        }
        Some(())
    }

    /// Adds a letter to those with its ordering key, and returns whether it is now the current one.
    fn join_order(&mut self, order: Arc<str>, id: u64) -> bool {
        let (turn, behind) = self.orders.entry(order).or_insert((id, BTreeSet::new()));
        if *turn == id {
            return true;
        }

        // A letter that was carried forward is read after younger ones.
        let is_open = matches!(self.letters[turn].stage, Stage::Ready | Stage::Later(_));
        if id > *turn || !is_open {
            behind.insert(id);
            return false;
        }

        let younger = std::mem::replace(turn, id);
        behind.insert(younger);
        self.set_stage(younger, Stage::Behind);
        true
    }

    /// Keeps the event with the sequence number `place` in memory, if it is needed and fits.
    pub fn remember(&mut self, place: u64, bytes: &[u8]) {
        if self.in_memory + bytes.len() > self.rules.memory {
            return;
        }
        let letter = self
            .places
            .get(&place)
            .and_then(|id| self.letters.get_mut(id));
        if let Some(letter) = letter.filter(|letter| letter.bytes.is_none()) {
            letter.bytes = Some(bytes.into());
            self.in_memory += bytes.len();
            self.on_disk -= 1;
        }
    }

    /// Returns the sequence number of a letter's event, and its payload if that is in memory.
    pub fn find(&self, id: u64) -> Option<(u64, Option<Arc<[u8]>>)> {
        let letter = self.letters.get(&id)?;
        Some((letter.place, letter.bytes.clone()))
    }

    /// Applies a `tried` event, which has the number of failed attempts.
    pub fn tried(&mut self, id: u64, attempts: u32) {
        if let Some(letter) = self.letters.get_mut(&id) {
            letter.attempts = letter.attempts.max(attempts);
        }
    }

    /// Applies a `done` event, which removes the letter.
    ///
    /// The letter can be in any stage, because a new sender replays the events of its predecessors.
    /// It is unknown if its `queued` event has been deleted.
    pub fn done(&mut self, id: u64) {
        // From any stage, this takes the letter out of the waiting sets and counts it as under way.
        self.set_stage(id, Stage::Ended);
        let Some(letter) = self.letters.remove(&id) else {
            return;
        };
        self.under_way -= 1;
        self.places.remove(&letter.place);
        match letter.bytes {
            Some(bytes) => self.in_memory -= bytes.len(),
            None => self.on_disk -= 1,
        }

        // The completion is durable now, so the next letter with the same ordering key may start.
        let Some(order) = letter.order else {
            return;
        };
        let Some((current, behind)) = self.orders.get_mut(&order) else {
            return;
        };
        // A letter that was only waiting behind another one lets no successor start.
        if *current != id {
            behind.remove(&id);
            return;
        }
        match behind.pop_first() {
            Some(next) => {
                *current = next;
                self.set_stage(next, Stage::Ready);
            }
            None => {
                self.orders.remove(&order);
            }
        }
    }

    /// Starts and returns the next attempt at `now`, if there is one. `random` provides the jitter
    /// of a backoff.
    pub fn begin(&mut self, now: Instant, random: u64) -> Option<Begin> {
        if self.paused_until.is_some_and(|until| now < until) {
            return None;
        }
        self.paused_until = None;

        while let Some(&(at, id)) = self.later.first()
            && at <= now
        {
            self.set_stage(id, Stage::Ready);
        }

        while self.under_way < self.admitted {
            let id = self.next_ready()?;
            let attempts = self.letters[&id].attempts;
            if let Some(budget) = &self.rules.budget {
                // First attempts fill the retry budget, and only retries can be refused by it.
                if attempts == 0 {
                    budget.deposit(now);
                } else if budget.withdraw(now).is_err() {
                    // The wait grows with the backlog, which bounds the requests to the budget.
                    let turns =
                        u32::try_from(self.later.len() / BUDGET_REQUESTS).unwrap_or(u32::MAX);
                    let backlog_wait = BUDGET_INTERVAL.saturating_mul(turns.saturating_add(1));
                    let wait = self.backoff(attempts, random).max(backlog_wait);
                    self.set_stage(id, Stage::Later(now + wait));
                    continue;
                }
            }

            self.set_stage(id, Stage::UnderWay);
            return Some(Begin {
                id,
                attempt: attempts + 1,
            });
        }
        None
    }

    fn next_ready(&mut self) -> Option<u64> {
        let may_retry = self.retries_under_way < retries_max(self.admitted)
            && (!self.has_retried || self.ready.is_empty());
        let retry = self.ready_again.values().next().filter(|_| may_retry);
        let id = *retry.or(self.ready.first())?;
        self.has_retried = retry.is_some();
        Some(id)
    }

    /// Returns the oldest letter that is ready for its first attempt.
    pub fn first_ready(&self) -> Option<u64> {
        self.ready.first().copied()
    }

    /// Returns the letters that wait behind the first one with this ordering key, the oldest first.
    pub fn behind(&self, order: &str) -> impl Iterator<Item = u64> + use<'_> {
        let behind = self.orders.get(order).map(|(_, behind)| behind);
        behind.into_iter().flatten().copied()
    }

    /// Returns whether any letter has this ordering key.
    pub fn has_order(&self, order: &str) -> bool {
        self.orders.contains_key(order)
    }

    /// Gives a letter the slot that its predecessor has just left. Returns `false` if the letter is
    /// not ready for its first attempt.
    pub fn continue_with(&mut self, id: u64) -> bool {
        let is_ready = self.ready.contains(&id);
        if is_ready {
            self.set_stage(id, Stage::UnderWay);
        }
        is_ready
    }

    /// Returns the lower half of a letter's key.
    pub fn tag(&self, id: u64) -> u64 {
        self.letters.get(&id).map_or(0, |letter| letter.tag)
    }

    /// Records a successful attempt. The caller must write the `done` event.
    pub fn delivered(&mut self, id: u64) {
        self.set_stage(id, Stage::Ended);
        self.admitted = (self.admitted + 1).min(self.rules.concurrency);
    }

    /// Returns the number of failed attempts after which a letter is given up. By default, an ordered
    /// letter has no limit, because the later ones would then pass it.
    pub fn attempts_max(&self, id: u64) -> u32 {
        match self.rules.attempts_max {
            Some(attempts) => attempts,
            None if self.order(id).is_some() => u32::MAX,
            None => ATTEMPTS_DEFAULT,
        }
    }

    /// Records a failed attempt, and decides whether to retry it.
    pub fn failed(&mut self, id: u64, failed: Failed, now: Instant, random: u64) -> AfterFailure {
        let letter = self.letters.get_mut(&id).expect("it is in progress");
        letter.attempts = letter.attempts.saturating_add(1);
        let attempts = letter.attempts;
        if failed.class == Class::Permanent || attempts >= self.attempts_max(id) {
            self.set_stage(id, Stage::Ended);
            return AfterFailure::GiveUp { attempts };
        }
        self.put_off(id, failed, now, random);
        AfterFailure::Retry { attempts }
    }

    /// Schedules a retry after the usual backoff, without counting an attempt.
    pub fn put_off(&mut self, id: u64, failed: Failed, now: Instant, random: u64) {
        let attempts = self.attempts(id).max(1);
        let asked = failed.retry_after.unwrap_or_default().min(RETRY_AFTER_MAX);
        let at = now + asked + self.backoff(attempts, random);
        self.retry_at(id, at);
    }

    /// Like [`schedule`](Self::schedule), for an attempt that competes as a retry.
    pub fn retry_at(&mut self, id: u64, at: Instant) {
        self.set_stage(id, Stage::Later(at));
        if let Some(letter) = self.letters.get_mut(&id) {
            letter.is_retry = true;
        }
    }

    /// Makes a letter ready again, because its attempt was not made.
    pub fn put_back(&mut self, id: u64) {
        self.set_stage(id, Stage::Ready);
    }

    /// Sets the time of the next attempt, of a letter that is not behind another one.
    pub fn schedule(&mut self, id: u64, at: Instant) {
        self.set_stage(id, Stage::Later(at));
    }

    /// Allows the full concurrency without waiting for successes.
    pub fn skip_slow_start(&mut self) {
        self.admitted = self.rules.concurrency;
    }

    /// Starts no attempt before `until`, and then starts slowly, with one letter.
    pub fn pause(&mut self, until: Instant) {
        self.paused_until = self.paused_until.max(Some(until));
        self.admitted = 1;
    }

    /// Returns when [`begin`](Self::begin) may next return an attempt that it does not return now.
    pub fn next_at(&self) -> Option<Instant> {
        if self.under_way >= self.admitted {
            return None;
        }
        let next = self.later.first().map(|&(at, _)| at);
        match self.paused_until {
            Some(until) if self.ready.len() + self.ready_again.len() > 0 => Some(until),
            Some(until) => next.map(|next| next.max(until)),
            None => next,
        }
    }

    /// Returns the letters to carry forward, so that older events can be deleted. `last` is the
    /// sequence number of the journal's last event.
    pub fn to_carry(&self, last: u64) -> Vec<u64> {
        let span = last + 1 - self.first_needed(last);
        if span <= SPAN_SLACK + SPAN_RATIO * self.letters.len() as u64 {
            return Vec::new();
        }
        let is_open = |&(_, id): &(&u64, &u64)| self.letters[id].stage != Stage::Ended;
        let places = self.places.iter().filter(is_open).take(CARRIED);
        places.map(|(_, &id)| id).collect()
    }

    /// Returns the next letters to write again, so that the events up to `place` can be deleted.
    pub fn to_carry_past(&self, place: u64) -> Vec<u64> {
        let is_open = |&(_, id): &(&u64, &u64)| self.letters[id].stage != Stage::Ended;
        let places = self.places.range(..=place).filter(is_open).take(CARRIED);
        places.map(|(_, &id)| id).collect()
    }

    /// Returns the sequence number of the first event that is still needed.
    pub fn first_needed(&self, last: u64) -> u64 {
        self.places.keys().next().copied().unwrap_or(last + 1)
    }

    /// Returns the number of attempts of a letter so far, which is stored when it is carried
    /// forward.
    pub fn attempts(&self, id: u64) -> u32 {
        self.letters.get(&id).map_or(0, |letter| letter.attempts)
    }

    pub fn contains(&self, id: u64) -> bool {
        self.letters.contains_key(&id)
    }

    /// Returns the IDs of the letters that are not done.
    pub fn ids(&self) -> impl Iterator<Item = u64> {
        self.letters.keys().copied()
    }

    /// Returns the ordering key of a letter, if it has one.
    pub fn order(&self, id: u64) -> Option<&Arc<str>> {
        self.letters.get(&id)?.order.as_ref()
    }

    /// Returns when a letter was queued, in Unix milliseconds.
    pub fn queued_ms(&self, id: u64) -> Option<u64> {
        Some(self.letters.get(&id)?.queued_ms)
    }

    pub fn is_empty(&self) -> bool {
        self.letters.is_empty()
    }

    pub fn len(&self) -> usize {
        self.letters.len()
    }

    pub fn under_way(&self) -> usize {
        self.under_way
    }

    /// Returns the number of letters that wait for their next attempt.
    pub fn retrying(&self) -> usize {
        self.later.len()
    }

    pub fn is_paused(&self) -> bool {
        self.paused_until.is_some()
    }

    /// Returns when the oldest letter was queued, in Unix milliseconds.
    pub fn oldest_ms(&self) -> Option<u64> {
        let (_, oldest) = self.letters.first_key_value()?;
        Some(oldest.queued_ms)
    }

    fn backoff(&self, attempts: u32, random: u64) -> Duration {
        let mut delays = self.rules.backoff.delays();
        for _ in 1..attempts {
            delays.next(random);
        }
        delays.next(random)
    }

    /// Moves a letter to a stage, and updates the sets and counters that depend on the stages.
    fn set_stage(&mut self, id: u64, stage: Stage) {
        let Some(letter) = self.letters.get_mut(&id) else {
            return;
        };
        let before = std::mem::replace(&mut letter.stage, stage);
        // Unlike `under_way`, this count omits `Ended`, so it covers only running attempts.
        if letter.is_retry {
            self.retries_under_way += usize::from(stage == Stage::UnderWay);
            self.retries_under_way -= usize::from(before == Stage::UnderWay);
        }

        match before {
            Stage::Ready if letter.is_retry => {
                self.ready_again.remove(&letter.ticket);
            }
            Stage::Ready => {
                self.ready.remove(&id);
            }
            Stage::Later(at) => {
                self.later.remove(&(at, id));
            }
            Stage::UnderWay | Stage::Ended => self.under_way -= 1,
            Stage::Behind => {}
        }

        match stage {
            Stage::Ready if letter.is_retry => {
                // Ordered by ID, the oldest failing letters could take every slot for retries. A
                // new ticket puts the letter behind the retries that are already ready.
                self.tickets += 1;
                letter.ticket = self.tickets;
                self.ready_again.insert(letter.ticket, id);
            }
            Stage::Ready => {
                self.ready.insert(id);
            }
            Stage::Later(at) => {
                self.later.insert((at, id));
            }
            // An ended letter keeps its slot until its `done` event has been read.
            Stage::UnderWay | Stage::Ended => self.under_way += 1,
            Stage::Behind => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use treewarden_resilience::backoff::BackoffConfig;

    use super::*;

    fn queue() -> Queue {
        Queue::new(Rules {
            concurrency: 8,
            attempts_max: Some(3),
            memory: 1000,
            backoff: BackoffConfig::default().build().expect("valid"),
            budget: None,
        })
    }

    fn letter(id: u64, order: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        let letter = Letter {
            id,
            key: 7,
            queued_ms: 0,
            attempts: 0,
            order,
            name: "number",
            version: 1,
            payload: b"payload",
        };
        letter.put(&mut bytes);
        bytes
    }

    fn begin(queue: &mut Queue) -> Vec<u64> {
        let now = Instant::now();
        std::iter::from_fn(|| queue.begin(now, 0).map(|begin| begin.id)).collect()
    }

    #[test]
    fn letters_that_were_carried_forward_keep_their_order() {
        let mut queue = queue();
        // The rest of a journal in which the letters 1 and 3 were carried forward past letter 5.
        for (place, id) in [(5, 0), (8, 3), (9, 1)] {
            queue
                .queued(place, &letter(id, "customer"))
                .expect("it reads");
        }
        for id in [1, 3, 5] {
            assert_eq!(begin(&mut queue), [id]);
            queue.delivered(id);
            assert!(begin(&mut queue).is_empty(), "{id} is not written down yet");
            queue.done(id);
        }
        assert_eq!((queue.len(), queue.under_way()), (0, 0));
        assert_eq!((queue.in_memory, queue.on_disk), (0, 0));
        assert_eq!(queue.first_needed(12), 13);
    }

    #[test]
    fn old_letters_are_carried_forward_if_they_retain_many_events() {
        let mut queue = queue();
        queue.queued(1, &letter(0, "")).expect("it reads");
        assert!(queue.to_carry(SPAN_SLACK).is_empty());
        let last = SPAN_SLACK + SPAN_RATIO + 1;
        assert_eq!(queue.to_carry(last), [1]);
        queue.queued(last + 1, &letter(1, "")).expect("it reads");
        assert_eq!(queue.first_needed(last + 1), last + 1);
        assert!(queue.to_carry(last + 1).is_empty());
        // A letter that has ended is not carried forward. A copy after its `done` event would bring
        // it back.
        assert_eq!(begin(&mut queue), [1]);
        queue.delivered(1);
        assert!(queue.to_carry(3 * last).is_empty());
    }
}
