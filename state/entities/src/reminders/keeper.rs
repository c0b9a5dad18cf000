//! The actor that keeps the reminders of a kind, and tells entities what is due.

use std::marker::PhantomData;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::runtime::Handle;
use tokio::time::Instant;
use treewarden_persistence::actor::{Effects, EventSourced, Stored};
use treewarden_runtime::{Failure, MessageContext, Receipt, Reply, Timer};

use super::Reminder;
use super::record::{Event, Record, State};
use super::schedule::Schedule;
use crate::handle::Entities;
use crate::key::Key;

/// So many reminders are offered at once; the others have their turn a moment later.
const OFFERS_MAX: usize = 1000;
/// The pause between two such offers.
const PAUSE: Duration = Duration::from_millis(10);

pub(super) enum Order<K, R> {
    Set {
        key: K,
        name: String,
        delay: Duration,
        message: R,
        reply: Reply<()>,
    },
    Cancel {
        key: K,
        name: String,
        reply: Reply<bool>,
    },
    /// Whether an entity is awake after each start.
    Remember(K, bool, Reply<()>),
    Pending(Reply<Vec<Reminder>>),
    /// Something may be due.
    Ring,
    /// An entity has handled a reminder.
    Handled(u64),
}

/// `M` is what the entities take.
pub(super) struct Keeper<K, M, R> {
    messages: PhantomData<fn(R)>,
    entities: Entities<K, M>,
    wall_clock: fn() -> SystemTime,
    schedule: Schedule,
    /// When it looks again, if it does, and its only timer.
    next_look: Option<(Instant, Timer)>,
}

impl<K, M, R> Keeper<K, M, R>
where
    K: Key,
    M: From<R> + Send + 'static,
    R: Stored + Send + 'static,
{
    pub(super) fn new(entities: Entities<K, M>, wall_clock: fn() -> SystemTime) -> Self {
        Self {
            messages: PhantomData,
            entities,
            wall_clock,
            schedule: Schedule::default(),
            next_look: None,
        }
    }

    fn now_ms(&self) -> u64 {
        let since = (self.wall_clock)().duration_since(UNIX_EPOCH);
        since.map_or(0, |since| since.as_millis() as u64)
    }

    /// Looks again when the next one is due.
    fn look_later(&mut self, cx: &mut Effects<'_, Self>) {
        let next = self.schedule.next();
        if let Some(next) = next
            && self.next_look.as_ref().is_none_or(|(at, _)| next < *at)
        {
            self.look_at(next, cx);
        }
    }

    /// Each ring sets a timer for the next one, so a timer that was left running would be followed by others for as long as there are reminders.
    fn look_at(&mut self, at: Instant, cx: &mut Effects<'_, Self>) {
        let timer = cx.context().send_at(at, Order::Ring);
        if let Some((_, replaced)) = self.next_look.replace((at, timer)) {
            replaced.cancel();
        }
    }

    /// Tells entities what is due.
    fn ring(&mut self, state: &State, cx: &mut Effects<'_, Self>) {
        let now = Instant::now();
        self.next_look = None;
        let due = self.schedule.offer(now, OFFERS_MAX);
        let is_more = due.len() == OFFERS_MAX;
        let records = due
            .iter()
            .filter_map(|id| Some((*id, state.reminders.get(id)?)));
        for (id, record) in records {
            let decoded = R::decode(&record.format, record.version, &record.message);
            let (Some(key), Ok(message)) = (K::parse(&record.key), decoded) else {
                tracing::error!(
                    kind = %self.entities.kind(), key = %record.key, name = %record.name,
                    "a reminder cannot be read by this program; it is kept and tried again"
                );
                continue;
            };
            let myself = cx.context().myself();
            let receipt = Receipt::new(move |is_handled| {
                if is_handled {
                    // Without room it is offered once more.
                    let _ = myself.try_tell(Order::Handled(id));
                }
            });
            let context = MessageContext::new().with_receipt(receipt);
            let entities = self.entities.clone();
            let telling = async move {
                // Not taken: the receipt says so, and it is offered again.
                let _ = entities.tell_with(&key, message.into(), context).await;
            };
            let system = cx.context().system().clone();
            system.spawn_task(&Handle::current(), telling);
        }
        if is_more {
            self.look_at(now + PAUSE, cx);
        } else {
            self.look_later(cx);
        }
    }
}

impl<K, M, R> EventSourced for Keeper<K, M, R>
where
    K: Key,
    M: From<R> + Send + 'static,
    R: Stored + Send + 'static,
{
    type Msg = Order<K, R>;
    type Event = Event;
    type State = State;
    type Error = Failure;

    fn apply(state: &mut State, event: &Event) {
        state.apply(event);
    }

    async fn recovered(
        &mut self,
        state: &State,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let (now, now_ms) = (Instant::now(), self.now_ms());
        for (id, record) in &state.reminders {
            let left = Duration::from_millis(record.due_ms.saturating_sub(now_ms));
            self.schedule.set(*id, later(now, left));
        }
        self.look_later(cx);
        let remembered: Vec<K> = state
            .remembered
            .iter()
            .filter_map(|key| K::parse(key))
            .collect();
        if !remembered.is_empty() {
            let entities = self.entities.clone();
            let waking = async move {
                // One after the other: those that somebody asks for come first.
                for key in remembered {
                    entities.wake(&key).await;
                }
            };
            let system = cx.context().system().clone();
            system.spawn_task(&Handle::current(), waking);
        }
        Ok(())
    }

    async fn handle(
        &mut self,
        order: Order<K, R>,
        state: &State,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match order {
            Order::Set {
                key,
                name,
                delay,
                message,
                reply,
            } => {
                let mut bytes = Vec::new();
                message.encode(&mut bytes).map_err(Failure::boxed)?;
                let (format, version) = message.format();
                let delay_ms = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
                let record = Record {
                    key: key.text().into_owned(),
                    name,
                    due_ms: self.now_ms().saturating_add(delay_ms),
                    format: format.into(),
                    version,
                    message: bytes,
                };
                if let Some(replaced) = state.ids.get(&(record.key.clone(), record.name.clone())) {
                    self.schedule.remove(*replaced);
                }
                let id = state.last_id + 1;
                self.schedule.set(id, later(Instant::now(), delay));
                cx.persist(Event::Set(id, record));
                cx.reply(reply, ());
                self.look_later(cx);
            }
            Order::Cancel { key, name, reply } => {
                let id = state.ids.get(&(key.text().into_owned(), name)).copied();
                if let Some(id) = id {
                    self.schedule.remove(id);
                    cx.persist(Event::Gone(id));
                }
                cx.reply(reply, id.is_some());
            }
            Order::Remember(key, is_remembered, reply) => {
                let key = key.text().into_owned();
                match (state.remembered.contains(&key), is_remembered) {
                    (false, true) => cx.persist(Event::Remembered(key)),
                    (true, false) => cx.persist(Event::Forgotten(key)),
                    _ => {}
                }
                cx.reply(reply, ());
            }
            Order::Pending(reply) => {
                let pending = state.reminders.values().map(|record| Reminder {
                    key: record.key.clone(),
                    name: record.name.clone(),
                    due: UNIX_EPOCH + Duration::from_millis(record.due_ms),
                });
                let mut pending: Vec<_> = pending.collect();
                pending.sort_by_key(|reminder| reminder.due);
                reply.send(pending);
            }
            Order::Ring => self.ring(state, cx),
            Order::Handled(id) => {
                // It may have been cancelled or replaced meanwhile.
                if state.reminders.contains_key(&id) {
                    self.schedule.remove(id);
                    cx.persist(Event::Gone(id));
                }
            }
        }
        Ok(())
    }
}

/// An instant cannot hold all times.
fn later(now: Instant, delay: Duration) -> Instant {
    const FAR: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
    now + delay.min(FAR)
}
