//! Version 2 of the records of an activity, which format level 3 writes.
//!
//! Both records have the activity's key in their envelope. They start with the entity, the function
//! and the name, each after its length, and the name of the timer follows from those. The input or
//! a [`Rest`] comes last.

use bytes::Bytes;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_persistence::outbox::plumbing::{numbers, take_number};

use super::{
    ActivityStage, ActivityTimer, Awaited, CauseId, Envelope, Record, Saved, Started, TimerSet,
    Trace,
};

pub(crate) const COMPACT: u32 = 2;

/// The journal of a range that has records of level 3. Its suffix gives a backup that level.
pub(crate) const LEVEL_3: &str = "level@3";

/// A timer's stage, delay, command, place of the outcome, progress, repliers, trace and cause, and
/// whether it replaces another.
type Rest = (
    usize,
    Option<u64>,
    Bytes,
    (usize, usize),
    Option<Saved>,
    Vec<u16>,
    Option<Trace>,
    Option<CauseId>,
    bool,
);

const STAGES: [ActivityStage; 5] = [
    ActivityStage::Done,
    ActivityStage::Failed,
    ActivityStage::TimedOut,
    ActivityStage::Cancelled,
    ActivityStage::Running,
];

/// Appends some bytes after their length.
pub(crate) fn put_sized(into: &mut Vec<u8>, bytes: &[u8]) {
    match u8::try_from(bytes.len()) {
        Ok(length @ ..0x80) => into.push(length),
        _ => into.extend(numbers(&[bytes.len() as u64])),
    }
    into.extend_from_slice(bytes);
}

pub(crate) fn take_sized<'a>(from: &mut &'a [u8]) -> Result<&'a [u8], CodecError> {
    let length = take_number(from).and_then(|length| usize::try_from(length).ok());
    let bytes = length.and_then(|length| from.split_off(..length));
    bytes.ok_or_else(|| "the record is truncated".into())
}

/// Returns the start of a `queued` event, up to the end of the names.
fn begin(record: &str, entity: &str, timer: ActivityTimer<'_>, queued_ms: u64) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(160);
    let envelope = Envelope {
        id: 0,
        key: timer.key,
        queued_ms,
        attempts: 0,
        order: "",
        name: record,
        version: COMPACT,
        payload: &[],
    };
    envelope.put(&mut bytes);
    for text in [entity, timer.function, timer.name] {
        put_sized(&mut bytes, text.as_bytes());
    }
    bytes
}

/// Returns the entity, the timer of the running activity, and the rest of a compact record.
pub(crate) fn split_compact<'a>(
    record: &Envelope<'a>,
) -> Result<(&'a str, ActivityTimer<'a>, &'a [u8]), CodecError> {
    let mut rest = record.payload;
    let mut text = || Ok::<_, CodecError>(str::from_utf8(take_sized(&mut rest)?)?);
    let entity = text()?;
    let timer = ActivityTimer {
        stage: ActivityStage::Running,
        function: text()?,
        key: record.key,
        name: text()?,
    };
    Ok((entity, timer, rest))
}

impl Started {
    /// Returns the payload of a `queued` event.
    pub(crate) fn compact(
        entity: &str,
        timer: ActivityTimer<'_>,
        input: &[u8],
        queued_ms: u64,
    ) -> Vec<u8> {
        let mut bytes = begin(Self::NAME, entity, timer, queued_ms);
        bytes.extend_from_slice(input);
        bytes
    }

    pub(super) fn of_compact(record: &Envelope<'_>) -> Result<Self, CodecError> {
        let (entity, timer, input) = split_compact(record)?;
        Ok(Self {
            entity: entity.into(),
            timer: timer.to_string(),
            input: Bytes::copy_from_slice(input),
        })
    }
}

impl TimerSet {
    /// Returns the payload of a `queued` event, if this is the timer of an activity.
    pub(super) fn compact(&self, due_ms: u64) -> Option<Vec<u8>> {
        let timer = ActivityTimer::parse(&self.name)?;
        let awaited = self.activity.clone()?;
        let rest: Rest = (
            STAGES.iter().position(|stage| *stage == timer.stage)?,
            self.delay_ms,
            self.command.clone(),
            awaited.outcome,
            awaited.progress,
            awaited.repliers,
            self.trace,
            self.cause,
            self.replaces,
        );
        let mut bytes = begin(Self::NAME, &self.entity, timer, due_ms);
        cbor::encode(&rest, &mut bytes).expect("plain data can be encoded");
        Some(bytes)
    }

    pub(super) fn of_compact(record: &Envelope<'_>) -> Result<Self, CodecError> {
        let (entity, timer, rest) = split_compact(record)?;
        let (stage, delay_ms, command, outcome, progress, repliers, trace, cause, replaces): Rest =
            cbor::decode(rest)?;
        let stage = *STAGES.get(stage).ok_or("the stage is unknown")?;
        Ok(Self {
            entity: entity.into(),
            name: ActivityTimer { stage, ..timer }.to_string(),
            delay_ms,
            command,
            trace,
            activity: Some(Awaited {
                outcome,
                progress,
                repliers,
            }),
            replaces,
            cause,
            ..Self::default()
        })
    }
}
