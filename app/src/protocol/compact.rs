//! Version 2 of the records of an activity, which format level 3 writes.
//!
//! Both records have the activity's key in their envelope, and no name. They consist of the entity,
//! the function, the activity's name and a body, each after its length, and then the trace if there
//! is one. The name of the timer follows from those parts. The body is the input, or a [`Rest`].

use bytes::Bytes;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_persistence::outbox::plumbing::{numbers, take_number};

use super::{
    ActivityStage, ActivityTimer, Awaited, CauseId, Envelope, Saved, Started, TimerSet, Trace,
};

pub(crate) const COMPACT: u32 = 2;

/// The journal of a range that has records of level 3. Its suffix gives a backup that level.
pub(crate) const LEVEL_3: &str = "level@3";

/// A timer's stage, delay, command, place of the outcome, progress, repliers and cause, and
/// whether it replaces another.
type Rest = (
    usize,
    Option<u64>,
    Bytes,
    (usize, usize),
    Option<Saved>,
    Vec<u16>,
    Option<CauseId>,
    bool,
);

/// Stands for a name that equals that of the function. No text has this byte.
const SAME_NAME: &[u8] = b"\xff";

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

/// Returns the payload of a `queued` event, without its trace.
fn join(entity: &str, timer: ActivityTimer<'_>, body: &[u8], queued_ms: u64) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(128 + body.len());
    let envelope = Envelope {
        id: 0,
        key: timer.key,
        queued_ms,
        attempts: 0,
        order: "",
        name: "",
        version: COMPACT,
        payload: &[],
    };
    envelope.put(&mut bytes);
    let is_same = timer.name == timer.function;
    let name = if is_same {
        SAME_NAME
    } else {
        timer.name.as_bytes()
    };
    for part in [entity.as_bytes(), timer.function.as_bytes(), name, body] {
        put_sized(&mut bytes, part);
    }
    bytes
}

/// The parts of a compact record.
pub(crate) struct Compact<'a> {
    pub(crate) entity: &'a str,
    /// The timer of the running activity.
    timer: ActivityTimer<'a>,
    body: &'a [u8],
    pub(crate) trace: Option<Trace>,
}

impl<'a> Compact<'a> {
    pub(crate) fn of(record: &Envelope<'a>) -> Result<Self, CodecError> {
        let mut rest = record.payload;
        let entity = str::from_utf8(take_sized(&mut rest)?)?;
        let function = str::from_utf8(take_sized(&mut rest)?)?;
        let name = match take_sized(&mut rest)? {
            SAME_NAME => function,
            name => str::from_utf8(name)?,
        };
        let body = take_sized(&mut rest)?;
        let trace = match rest {
            [] => None,
            trace => Some(Trace::of_bytes(trace).ok_or("the trace is malformed")?),
        };
        let timer = ActivityTimer {
            stage: ActivityStage::Running,
            function,
            key: record.key,
            name,
        };
        Ok(Self {
            entity,
            timer,
            body,
            trace,
        })
    }
}

impl Started {
    /// Returns the payload of a `queued` event, to which a [trace](Trace::put) can be added.
    pub(crate) fn compact(
        entity: &str,
        timer: ActivityTimer<'_>,
        input: &[u8],
        queued_ms: u64,
    ) -> Vec<u8> {
        join(entity, timer, input, queued_ms)
    }

    pub(super) fn of_compact(record: &Envelope<'_>) -> Result<Self, CodecError> {
        let parts = Compact::of(record)?;
        Ok(Self {
            entity: parts.entity.into(),
            timer: parts.timer.to_string(),
            input: Bytes::copy_from_slice(parts.body),
        })
    }
}

impl TimerSet {
    /// Returns the payload of a `queued` event, if this is the timer of an activity.
    pub(super) fn compact(&self, due_ms: u64) -> Option<Vec<u8>> {
        let timer = ActivityTimer::parse(&self.name)?;
        // The compact form has no field for a suspension.
        let awaited = self
            .activity
            .clone()
            .filter(|awaited| !awaited.is_suspended)?;
        let rest: Rest = (
            STAGES.iter().position(|stage| *stage == timer.stage)?,
            self.delay_ms,
            self.command.clone(),
            awaited.outcome,
            awaited.progress,
            awaited.repliers,
            self.cause,
            self.replaces,
        );
        let mut body = Vec::with_capacity(32 + self.command.len());
        cbor::encode(&rest, &mut body).expect("plain data can be encoded");
        let mut bytes = join(&self.entity, timer, &body, due_ms);
        if let Some(trace) = self.trace {
            trace.put(&mut bytes);
        }
        Some(bytes)
    }

    pub(super) fn of_compact(record: &Envelope<'_>) -> Result<Self, CodecError> {
        let parts = Compact::of(record)?;
        let (stage, delay_ms, command, outcome, progress, repliers, cause, replaces): Rest =
            cbor::decode(parts.body)?;
        let stage = *STAGES.get(stage).ok_or("the stage is unknown")?;
        Ok(Self {
            entity: parts.entity.into(),
            name: ActivityTimer {
                stage,
                ..parts.timer
            }
            .to_string(),
            delay_ms,
            command,
            trace: parts.trace,
            activity: Some(Awaited {
                outcome,
                progress,
                repliers,
                is_suspended: false,
            }),
            replaces,
            cause,
            ..Self::default()
        })
    }
}
