//! Parses an order from its fields, and checks the bounds of each field.

use std::{str::FromStr, time::Duration};

use super::{Children, DiskEffect, Fault, KINDS, LinkEffect, MessageEffect, Order, Way, Which};
use crate::{
    fields::{FieldError, Fields},
    pattern::Pattern,
};

/// The upper limits of the resource faults.
const THREADS_MAX: u64 = 1024;
const MEBIBYTES_MAX: u64 = 1 << 20;
/// The largest clock offset. Data that is written during the fault keeps the wrong time.
const CLOCK_OFF_MAX: Duration = Duration::from_secs(24 * 3600);

impl FromStr for Order {
    type Err = FieldError;

    fn from_str(line: &str) -> Result<Self, FieldError> {
        let mut fields = Fields::of_line(line, "kind")?;
        let order = Self::read(&mut fields)?;
        fields.end()?;
        Ok(order)
    }
}

impl Order {
    /// Reads and consumes the fields of an order.
    ///
    /// Unknown fields are left for the caller to reject, because a fault in an experiment has
    /// additional fields.
    pub(crate) fn read(fields: &mut Fields) -> Result<Self, FieldError> {
        let kinds = KINDS.map(|(kind, _)| kind);
        let bound = format!("one of {}", kinds.join(", "));
        let kind = fields.needed("kind", &bound, |text| {
            let is_it = |kind: &&str| kind.eq_ignore_ascii_case(text);
            kinds.into_iter().find(is_it)
        })?;
        let fault = fault(kind, fields)?;

        // An instantaneous fault must not have a duration, and every other fault needs one.
        let is_instant = match &fault {
            Fault::Crash { every, .. } => every.is_none(),
            Fault::Kill => true,
            _ => false,
        };
        let lasts = match (fields.time("for")?, is_instant) {
            (Some(time), false) if !time.is_zero() => time,
            (None, true) => Duration::ZERO,
            (Some(_), true) => {
                let why = match kind {
                    "crash" => "a single crash is over at once; to repeat it, add every=10s",
                    _ => "this fault has no duration; remove the field",
                };
                return Err(fields.wrong("for", why));
            }
            (_, false) => {
                return Err(fields.wrong("for", "set its duration, such as 60s"));
            }
        };

        Ok(Self {
            fault,
            lasts,
            may_hit_last: fields.is("last")?,
            // An experiment replaces the seed 0 with one that it derives from its own.
            seed: fields.number("seed", 0, u64::MAX)?.unwrap_or(0),
            run: fields.text("run")?.map(Into::into),
        })
    }
}

fn fault(kind: &str, fields: &mut Fields) -> Result<Fault, FieldError> {
    match kind {
        "crash" => Ok(Fault::Crash {
            children: children(fields)?,
            every: every(fields)?,
        }),
        "cut" | "lag" | "throttle" => link(kind, fields),
        "disk-slow" | "disk-full" | "disk-fails" => disk(kind, fields),
        "breaker" => registered_name(fields).map(|name| Fault::Breaker { name }),
        "own" => registered_name(fields).map(|name| Fault::Own { name }),

        "clock" => clock(fields),
        "cpu" => {
            let threads = fields.number("threads", 1, THREADS_MAX)?.unwrap_or(1);
            Ok(Fault::Cpu { threads })
        }
        "workers" => {
            let threads = fields.number("threads", 1, THREADS_MAX)?.unwrap_or(1);
            Ok(Fault::Workers { threads })
        }
        "memory" => memory(fields),
        "pause" => Ok(Fault::Pause),
        "kill" => Ok(Fault::Kill),

        // The caller has checked the kind against `KINDS`, so only faults of messages remain.
        _ => messages(kind, fields),
    }
}

fn messages(kind: &str, fields: &mut Fields) -> Result<Fault, FieldError> {
    let effect = match kind {
        "hang" => MessageEffect::Hang,
        "fail" => MessageEffect::Fail,
        "lose" => MessageEffect::Lose,
        "panic" => MessageEffect::Panic,
        _ => MessageEffect::Slow(by(fields, "each message")?),
    };

    Ok(Fault::Messages {
        children: children(fields)?,
        which: Which {
            part: fields.share("messages")?.unwrap_or(1.0),
            label: fields.text("label")?,
            trace: fields.read("trace", "the beginning of a trace id in hexadecimal", trace)?,
        },
        effect,
    })
}

fn disk(kind: &str, fields: &mut Fields) -> Result<Fault, FieldError> {
    let effect = match kind {
        "disk-full" => DiskEffect::Full,
        "disk-fails" => DiskEffect::Fails,
        _ => DiskEffect::Slow(by(fields, "each write")?),
    };
    let name = registered_name(fields)?;
    Ok(Fault::Disk { name, effect })
}

fn memory(fields: &mut Fields) -> Result<Fault, FieldError> {
    let mebibytes = fields.number("mebibytes", 1, MEBIBYTES_MAX)?;
    let missing = || {
        fields.wrong(
            "mebibytes",
            "it is missing; set how much memory to take, such as 512",
        )
    };
    Ok(Fault::Memory {
        mebibytes: mebibytes.ok_or_else(missing)?,
    })
}

/// Reads the required field `name`.
fn registered_name(fields: &mut Fields) -> Result<String, FieldError> {
    let name = fields.text("name")?;
    let missing = || {
        fields.wrong(
            "name",
            "it is missing; give the name under which the program registered it",
        )
    };
    name.ok_or_else(missing)
}

/// Reads the required delay in the field `by`.
fn by(fields: &mut Fields, what: &str) -> Result<Duration, FieldError> {
    let by = fields.time("by")?.filter(|by| !by.is_zero());
    let missing = || fields.wrong("by", format!("set how long {what} waits, such as 200ms"));
    by.ok_or_else(missing)
}

fn clock(fields: &mut Fields) -> Result<Fault, FieldError> {
    let (name, by) = match (fields.time("ahead")?, fields.time("behind")?) {
        (Some(by), None) => ("ahead", by),
        (None, Some(by)) => ("behind", by),
        (Some(_), Some(_)) => {
            return Err(fields.wrong("behind", "the clock is either ahead or behind; keep one"));
        }
        (None, None) => {
            return Err(fields.wrong("ahead", "set the offset, such as ahead=1h or behind=10m"));
        }
    };
    if by < Duration::from_millis(1) || by > CLOCK_OFF_MAX {
        return Err(fields.wrong(name, "it has to be between 1ms and 24h"));
    }
    Ok(Fault::Clock {
        by,
        is_ahead: name == "ahead",
    })
}

/// Reads a fault on the links to other members. `kind` is `cut`, `lag` or `throttle`.
fn link(kind: &str, fields: &mut Fields) -> Result<Fault, FieldError> {
    let effect = match kind {
        "cut" => LinkEffect::Cut,
        "lag" => LinkEffect::Lag(by(fields, "what is sent")?),
        _ => {
            let rate = fields.number("bytes_per_second", 1, u64::MAX)?;
            let missing = || {
                fields.wrong(
                    "bytes_per_second",
                    "it is missing; set the rate, such as 10000",
                )
            };
            LinkEffect::Throttle(rate.ok_or_else(missing)?)
        }
    };

    let way = match effect {
        LinkEffect::Cut => fields.read("way", "both, in or out", |text| {
            let known = Way::WORDS.iter().find(|(word, _)| *word == text);
            known.map(|(_, way)| *way)
        })?,
        // A node can delay or throttle only its outgoing traffic.
        LinkEffect::Lag(_) | LinkEffect::Throttle(_) => Some(Way::Out),
    };

    let bound = "the name of a member, or * for all others";
    Ok(Fault::Link {
        member: fields.needed("member", bound, |text| {
            (!text.is_empty()).then(|| text.to_owned())
        })?,
        way: way.unwrap_or(Way::Both),
        effect,
    })
}

fn children(fields: &mut Fields) -> Result<Children, FieldError> {
    let bound = "a path as treewarden top shows it, such as /app/mail or /app/payments/*";
    Ok(Children {
        pattern: fields.needed("path", bound, Pattern::new)?,
        share: fields.share("share")?,
    })
}

fn every(fields: &mut Fields) -> Result<Option<Duration>, FieldError> {
    match fields.time("every")? {
        Some(every) if every < Duration::from_millis(100) => {
            Err(fields.wrong("every", "it has to be at least 100ms"))
        }
        every => Ok(every),
    }
}

fn trace(text: &str) -> Option<String> {
    let is_id = (1..=32).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_hexdigit());
    is_id.then(|| text.to_ascii_lowercase())
}
