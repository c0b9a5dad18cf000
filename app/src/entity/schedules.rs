//! Commands at wall-clock times.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::{Call, Context, DurableEntity};
use crate::protocol::Timer;
#[cfg(feature = "cron")]
use crate::protocol::cron::Schedule;
use crate::transaction::Effect;

/// Rounds up, so that a timer does not fire early.
fn unix_ms(time: SystemTime) -> u64 {
    let nanos = time
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_nanos();
    nanos.div_ceil(1_000_000).try_into().unwrap_or(u64::MAX)
}

impl<E: DurableEntity> Context<E> {
    /// Sets a [timer](Self::timer) that fires once the wall clock of the entity's node has reached
    /// `time`, or at once if that has passed.
    ///
    /// Unlike a timer with a delay, it follows a clock that is set, within a minute.
    pub fn timer_at(&mut self, name: impl Into<String>, time: SystemTime, call: Call<E, ()>) {
        let name = name.into();
        if let Some(command) = self.own_command("timer", &name, call) {
            let timer = Timer {
                at_ms: Some(unix_ms(time)),
                command,
                ..Timer::default()
            };
            self.draft.effects.push(Effect::Timer(name, Some(timer)));
        }
    }

    /// Sets a [timer](Self::timer) that fires at each time of a cron schedule, until it is
    /// [cancelled](Self::cancel_timer) or replaced.
    ///
    /// After missed runs, it fires once. A run is skipped while the entity has an
    /// [activity](Self::activity) with the same name as the schedule. Setting a schedule again with
    /// the same times keeps a run that is due.
    #[cfg(feature = "cron")]
    pub fn schedule(&mut self, name: impl Into<String>, schedule: &Schedule, call: Call<E, ()>) {
        let name = name.into();
        if let Some(command) = self.own_command("schedule", &name, call) {
            match schedule.0.next_run(unix_ms(self.now()), command) {
                Ok(timer) => self.draft.effects.push(Effect::Timer(name, Some(timer))),
                Err(refusal) => self.draft.reject(refusal.cause),
            }
        }
    }

    /// Returns the time for which the current timer or schedule was set, however late it runs. For
    /// a call or a message, it returns the [current time](Self::now).
    #[must_use]
    pub fn due_at(&self) -> SystemTime {
        let due = self
            .draft
            .due_ms
            .and_then(|ms| UNIX_EPOCH.checked_add(Duration::from_millis(ms)));
        due.unwrap_or_else(|| self.now())
    }
}
