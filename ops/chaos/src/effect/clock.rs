//! Sets the wall clock of this process ahead or behind. `treewarden_base::clock` documents which
//! components read it.
//!
//! Data that is written during the fault keeps the wrong time, so the offset is limited to a day.

use std::time::{Duration, Instant};

use treewarden_base::clock::{self, Off};

use super::{Effect, EffectCounter, Plan};
use crate::fields::in_words;

/// How often to check whether the clock was read.
const LOOK: Duration = Duration::from_millis(100);

struct Wrong {
    off: Off,
    counter: EffectCounter,
    noted: u64,
}

impl Wrong {
    fn note(&mut self) {
        let read = self.off.read();
        self.counter.add(read - self.noted);
        self.noted = read;
    }
}

impl Effect for Wrong {
    fn turn(&mut self, now: Instant) -> Option<Instant> {
        self.note();
        Some(now + LOOK)
    }
}

impl Drop for Wrong {
    fn drop(&mut self) {
        self.note();
    }
}

pub(super) fn plan(by: Duration, is_ahead: bool) -> Plan {
    let direction = if is_ahead { "ahead" } else { "behind" };
    let text = format!(
        "puts the clock of this process {} {direction}; timestamps written in the meantime keep the wrong time",
        in_words(by)
    );
    Plan::new("node", text, move |counter| {
        let by_ms = by.as_millis() as i64;
        let ahead_ms = if is_ahead { by_ms } else { -by_ms };
        // All systems of a process have one clock.
        let off = clock::set_off(ahead_ms).ok_or("a clock fault is already active")?;
        Ok(Box::new(Wrong {
            off,
            counter,
            noted: 0,
        }))
    })
}
