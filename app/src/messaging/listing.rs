//! Describes the deliveries of one range for an operator. It only reads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_entities::admin::payload_json;
use treewarden_persistence::ReadError;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::{Letter, QUEUED, take_number};
use treewarden_runtime::Failure;

use super::activities::records::{Started, TimerName};
use super::ledger::{Kind, Ledger};
use super::range::RangeState;
use super::records::{self, Message, Record, TimerSet};
use super::senders::{Sender, name_of};
use super::table::Followed;
use crate::entity::command_name;

/// The most deliveries in a [`Listing`].
const LISTED_MAX: usize = 20;
/// The most stuck messages of a range that are read before its whole journal.
const STUCK_MAX: usize = 100;
/// The most bytes of a delivery's content that are shown.
const CONTENT_BYTES: usize = 1024;

/// What a delivery is doing, the most urgent first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Stage {
    Failing,
    Dead,
    Paused,
    Running,
    Retrying,
    #[default]
    #[serde(other)]
    Waiting,
}

/// A message, a timer, an outbox call or a dead letter.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Listed {
    pub(crate) queue: String,
    pub(crate) id: String,
    pub(crate) stage: Stage,
    /// The name of the command, of the activity, or of the outbox message's format.
    name: String,
    pub(super) from: Option<String>,
    to: Option<String>,
    timer: Option<String>,
    period_ms: Option<u64>,
    schedule: Option<String>,
    /// When it was sent or, for a timer, when it is due, in Unix milliseconds.
    pub(crate) at: u64,
    attempts: u32,
    error: Option<String>,
    trace: Option<String>,
    pub(super) content: Option<String>,
}

/// The most urgent deliveries of a selection, and the number of all.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Listing {
    total: usize,
    pub(crate) listed: Vec<Listed>,
}

impl Listing {
    pub(crate) fn add(&mut self, other: Self) {
        self.total += other.total;
        self.listed.extend(other.listed);
        self.listed.sort_by_key(|it| (it.stage, it.at));
        self.listed.truncate(LISTED_MAX);
    }
}

/// Returns the start of a payload as JSON, or as hexadecimal digits if it is not CBOR.
pub(crate) fn content(payload: &[u8], bytes_max: usize) -> String {
    abbreviated(&payload_json(payload), bytes_max)
}

pub(crate) fn abbreviated(text: &str, bytes_max: usize) -> String {
    let shown = &text[..text.floor_char_boundary(bytes_max)];
    [shown, if shown.len() < text.len() { "..." } else { "" }].concat()
}

impl Listed {
    fn of(
        kind: &Kind,
        letter: &Letter<'_>,
        sender: Option<&Sender>,
        has_content: bool,
    ) -> Result<Self, CodecError> {
        let mut listed = Self {
            queue: kind.name().into(),
            at: letter.queued_ms,
            attempts: letter.attempts,
            ..Self::default()
        };
        let (command, trace) = match kind {
            Kind::Messages => {
                let message = Message::of_letter(letter)?;
                (listed.from, listed.to) = (Some(message.from), Some(letter.order.into()));
                (Some(message.command), message.trace)
            }
            Kind::Timers => {
                let timer = TimerSet::of_letter(letter)?;
                (listed.timer, listed.period_ms) =
                    (Some(TimerName::shown(&timer.name)), timer.period_ms);
                listed.schedule = timer.schedule.as_ref().map(|it| it.cron.to_string());
                (Some(timer.command()), timer.trace)
            }
            Kind::Outbox(_) if kind.is_activity() => {
                let started = Started::of_letter(letter)?;
                listed.name = TimerName::parse(&started.timer)
                    .map_or("", |it| it.name)
                    .into();
                listed.from = Some(started.entity);
                (Some(started.input), sender.and_then(|it| it.trace))
            }
            Kind::Outbox(_) => {
                listed.from = sender_name(sender, letter.order);
                (None, sender.and_then(|it| it.trace))
            }
        };
        let parent = trace.and_then(|it| it.parent());
        listed.trace = parent.map(|it| format!("{:032x}", it.trace_id));
        if !kind.is_activity() {
            listed.name = command.as_deref().map_or(letter.name, command_name).into();
        }
        let payload = command.as_deref().unwrap_or(letter.payload);
        listed.content = has_content.then(|| content(payload, CONTENT_BYTES));
        Ok(listed)
    }
}

/// The ordering key of an outbox's letter is its sender, also in earlier releases.
pub(super) fn sender_name(sender: Option<&Sender>, order: &str) -> Option<String> {
    let ordered = || (!order.is_empty()).then(|| name_of(order));
    sender.map(|it| it.from.clone()).or_else(ordered)
}

/// Returns the payload of a letter's `queued` event, or `None` if the letter has ended.
pub(super) async fn payload(
    ledger: &Followed<Ledger>,
    id: u64,
) -> Result<Option<Arc<[u8]>>, Failure> {
    let mut gone = None;
    loop {
        let place = match ledger.with(|ledger, _| ledger.queue.find(id)) {
            None => return Ok(None),
            Some((_, Some(queued))) => return Ok(Some(queued)),
            Some((place, None)) => place,
        };
        let mut replay = ledger.journal.replay(place..=place);
        let event = match replay.next().await {
            // A compaction has just moved the letter.
            Err(ReadError::Gone { .. }) if gone.replace(place) != Some(place) => continue,
            events => events?.and_then(|events| events.iter().next()),
        };
        let event = event.ok_or_else(|| ledger.unreadable(place, &"it is missing".into()))?;
        return Ok(Some(event.payload.into()));
    }
}

/// Splits the payload of a `dead` event into the reason and the letter.
fn dead_letter(mut payload: &[u8]) -> Option<(&str, Letter<'_>)> {
    let (_died_ms, length) = (take_number(&mut payload)?, take_number(&mut payload)?);
    let (reason, letter) = payload.split_at_checked(length.try_into().ok()?)?;
    Some((str::from_utf8(reason).ok()?, Letter::take(letter)?))
}

/// In these functions, `entity` is `type/key`.
impl RangeState {
    pub(crate) async fn timers_of(
        &self,
        entity: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        self.timers.catch_up().await?;
        let steady = self.distant.steady().await?;
        let mut rows = self.distant.rows_of(&steady, entity).await?;
        let ids = self.timers.with(|ledger, _| {
            rows.retain(|row| row.is_live(ledger));
            let names = ledger.timers_of(entity);
            names
                .filter_map(|name| ledger.timer(entity, name))
                .collect()
        });
        let mut listing = self.list(&self.timers, ids, has_content).await?;
        rows.sort_by_key(|row| row.place.due_ms);
        let mut listed = Vec::new();
        for row in rows.iter().take(LISTED_MAX) {
            if let Some(letter) = self.distant.letter(row).await? {
                let described = records::letter(&letter)
                    .and_then(|it| Listed::of(&Kind::Timers, &it, None, has_content));
                listed.push(Listed {
                    id: format!("{}:{}", self.range, row.place.id),
                    ..described.map_err(Failure::boxed)?
                });
            }
        }
        listing.add(Listing {
            total: rows.len(),
            listed,
        });
        Ok(listing)
    }

    pub(crate) async fn sent_to(
        &self,
        entity: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        self.messages.catch_up().await?;
        let ids = self.messages.with(|ledger, _| {
            let is_wanted = |id: &u64| ledger.entity(*id).is_some_and(|it| **it == *entity);
            ledger.queue.ids().filter(is_wanted).collect()
        });
        self.list(&self.messages, ids, has_content).await
    }

    /// Adds messages, outbox calls and dead letters to `listing`. It reads all messages and dead
    /// letters of the range, so the caller sets a timeout. The quick parts come first.
    pub(crate) async fn sent_by(
        &self,
        entity: &str,
        has_content: bool,
        listing: &mut Listing,
    ) -> Result<(), Failure> {
        let mut outboxes = Vec::new();
        let name = name_of(entity);
        for outbox in self.ledgers() {
            let kind = outbox.with(|ledger, _| ledger.kind.clone());
            if !kind.is_outbox() {
                continue;
            }
            outbox.catch_up().await?;
            let ids = outbox.with(|ledger, _| {
                let is_wanted = |&id: &u64| match ledger.sender(id) {
                    Some(sender) => sender.from == name,
                    None => ledger.queue.order(id).is_some_and(|it| **it == *entity),
                };
                ledger.queue.ids().filter(is_wanted).collect()
            });
            listing.add(self.list(&outbox, ids, has_content).await?);
            outboxes.push(kind);
        }
        let stuck: Vec<u64> = self
            .messages
            .with(|ledger, _| ledger.stuck().take(STUCK_MAX).map(|it| it.0).collect());
        for &id in &stuck {
            let described = self.describe(&self.messages, id, has_content).await?;
            let listed = Vec::from_iter(described.filter(|it| it.from.as_deref() == Some(entity)));
            listing.add(Listing {
                total: listed.len(),
                listed,
            });
        }
        let mut ids = self.messages_from(entity).await?;
        ids.retain(|id| !stuck.contains(id));
        listing.add(self.list(&self.messages, ids, has_content).await?);
        for kind in outboxes {
            listing.add(self.dead_letters_of(&kind, &name, has_content).await?);
        }
        Ok(())
    }

    /// The ledger does not index the senders of messages, so this reads their journal once.
    async fn messages_from(&self, entity: &str) -> Result<Vec<u64>, Failure> {
        let (messages, mut ids) = (&self.messages, BTreeSet::new());
        'start: loop {
            messages.catch_up().await?;
            let (from, to) = messages.with(|ledger, read| (ledger.queue.first_needed(read), read));
            let mut replay = messages.journal.replay(from..=to);
            loop {
                tokio::task::yield_now().await;
                let events = match replay.next().await {
                    // A compaction has overtaken the replay.
                    Err(ReadError::Gone { .. })
                        if messages.with(|it, read| it.queue.first_needed(read) > from) =>
                    {
                        continue 'start;
                    }
                    events => events?,
                };
                let Some(events) = events else { break 'start };
                for event in events.iter().filter(|event| event.name == QUEUED) {
                    let unreadable = |cause| messages.unreadable(event.sequence, &cause);
                    let letter = records::letter(event.payload).map_err(unreadable)?;
                    if Message::of_letter(&letter).map_err(unreadable)?.from == entity {
                        ids.insert(if letter.id == 0 {
                            event.sequence
                        } else {
                            letter.id
                        });
                    }
                }
            }
        }
        messages.with(|ledger, _| ids.retain(|&id| ledger.queue.contains(id)));
        Ok(ids.into_iter().collect())
    }

    async fn dead_letters_of(
        &self,
        kind: &Kind,
        name: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        let is_wanted = |reason: &str, letter: &Letter<'_>| {
            sender_name(Sender::of_reason(reason).0.as_ref(), letter.order).as_deref() == Some(name)
        };
        let mut found = self.find_dead(kind, &is_wanted).await?;
        found.retain(|_, is_wanted| *is_wanted);
        let (journal, total, mut listed) = (self.dead_journal(kind), found.len(), Vec::new());
        for sequence in found.into_keys().take(LISTED_MAX) {
            let mut replay = journal.replay(sequence..=sequence);
            let event = replay.next().await?.and_then(|events| events.iter().next());
            if let Some((reason, letter)) = event.and_then(|event| dead_letter(event.payload)) {
                let (sender, error) = Sender::of_reason(reason);
                let described = Listed::of(kind, &letter, sender.as_ref(), has_content);
                listed.push(Listed {
                    id: format!("{:032x}", letter.key),
                    stage: Stage::Dead,
                    error: Some(error.into()),
                    ..described.map_err(Failure::boxed)?
                });
            }
        }
        Ok(Listing { total, listed })
    }

    /// Returns whether each dead letter is wanted, by its sequence number. Unlike
    /// `Outbox::dead_letters`, it does not keep their payloads in memory.
    pub(super) async fn find_dead(
        &self,
        kind: &Kind,
        is_wanted: &(dyn Fn(&str, &Letter<'_>) -> bool + Sync),
    ) -> Result<BTreeMap<u64, bool>, Failure> {
        let (journal, mut found) = (self.dead_journal(kind), BTreeMap::new());
        let mut replay = journal.replay(journal.first_sequence()..=journal.last_sequence());
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                let (sequence, mut payload) = (event.sequence, event.payload);
                let applied = match event.name {
                    "dead" => dead_letter(payload)
                        .map(|(reason, letter)| found.insert(sequence, is_wanted(reason, &letter))),
                    "taken" => take_number(&mut payload).map(|taken| found.remove(&taken)),
                    _ => None,
                };
                applied.ok_or_else(|| {
                    Failure::msg(format!("failed to decode event {sequence} of {journal:?}"))
                })?;
            }
        }
        Ok(found)
    }

    async fn list(
        &self,
        ledger: &Followed<Ledger>,
        mut ids: Vec<u64>,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        ledger.with(|ledger, _| {
            ids.sort_by_cached_key(|&id| (ledger.stage(id).0, ledger.queue.queued_ms(id)));
        });
        let (mut total, mut listed) = (ids.len(), Vec::new());
        for id in ids.into_iter().take(LISTED_MAX) {
            match self.describe(ledger, id, has_content).await? {
                Some(described) => listed.push(described),
                None => total -= 1,
            }
        }
        Ok(Listing { total, listed })
    }

    /// Returns `None` if the letter has ended.
    pub(super) async fn describe(
        &self,
        ledger: &Followed<Ledger>,
        id: u64,
        has_content: bool,
    ) -> Result<Option<Listed>, Failure> {
        let Some(queued) = payload(ledger, id).await? else {
            return Ok(None);
        };
        let (kind, sender) = ledger.with(|ledger, _| (ledger.kind.clone(), ledger.sender(id)));
        let listed = records::letter(&queued)
            .and_then(|letter| Listed::of(&kind, &letter, sender.as_deref(), has_content));
        let listed = listed.map_err(Failure::boxed)?;
        let is_paused = self.holds.read(|it| it.stored.paused.contains(kind.name()));
        Ok(ledger.with(|ledger, _| {
            let (stage, error) = ledger.stage(id);
            ledger.queue.contains(id).then(|| Listed {
                id: format!("{}:{id}", self.range),
                stage: if is_paused && stage != Stage::Running {
                    Stage::Paused
                } else {
                    stage
                },
                attempts: ledger.queue.attempts(id),
                error: ledger
                    .run(id)
                    .and_then(|it| it.last_error())
                    .or(error.map(Into::into)),
                ..listed
            })
        }))
    }
}
