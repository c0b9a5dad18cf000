//! [`Trial`]: a run of suspect work, which is recorded before it starts.
//!
//! A record that is still stored when the range is opened again counts as a crash, and repeated
//! crashes quarantine the work. A [`Turn`] lets one suspect start at a time, so that a crash counts
//! against only that one. A suspect that is still running when its turn ends *overruns* it.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, TryAcquireError, mpsc};
use tokio::time::{Instant, sleep_until};
use treewarden_base::task;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::LONG_TURN_SHARES;
use super::turn::Turn;
use crate::node::{TAKEN, TURN_MAX};
use crate::protocol::{ENTITIES, Held, Subject, Suspect, VERDICT};
use crate::scheduler::Suspicion;
use crate::tables::{Busy, Holds, Phase, State};

/// How long after a store was opened interrupted work is suspect. Later, it was interrupted by
/// something else than the end of the previous owner.
const PROBATION: Duration = Duration::from_secs(120);
/// After this time, an activity can be [excused](Suspect::excuse). Otherwise it would be blamed for
/// any failure of its node during the hours after a deploy.
const ACTIVITY_TRIAL: Duration = Duration::from_secs(30);
/// A suspect that has not asked again within this time no longer waits.
const WAITING_KEPT: Duration = Duration::from_secs(45);

/// The permission to run, which a request and its handler share. If all of them drop it, the work
/// keeps its earlier crashes and gains none.
#[derive(Default)]
pub(crate) struct Trial(Option<mpsc::Sender<Evidence>>);

/// What speaks for a suspect during its trial.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
    Progress,
    Survival,
}

impl Trial {
    /// Clears the work of all suspicion, because the process has survived it.
    pub(crate) fn survived(self) {
        // The trial may have ended.
        let _ = self.0.map(|verdict| verdict.try_send(Evidence::Survival));
    }
}

/// The record of a trial, and what replaces it.
pub(crate) type Verdict = (Suspect, Option<Suspect>);

impl State {
    pub(super) fn suspect(&self, subject: &Subject) -> Option<&Suspect> {
        self.stored
            .suspects
            .iter()
            .find(|suspect| suspect.subject == *subject)
    }

    /// Returns whether any work of the entity `type/key` is suspect.
    pub(crate) fn suspects_entity(&self, entity: &str) -> bool {
        let is_of =
            |suspect: &Suspect| suspect.subject.target.strip_prefix(ENTITIES) == Some(entity);
        self.stored.suspects.iter().any(is_of)
    }

    /// Returns whether any work has a crash that counts, or is on trial for one.
    pub(crate) fn has_suspects(&self) -> bool {
        self.stored
            .suspects
            .iter()
            .any(|suspect| suspect.crashes > 0)
    }

    /// Returns the suspects that are not running.
    pub(crate) fn suspects(&self) -> impl Iterator<Item = &Suspect> {
        self.stored
            .suspects
            .iter()
            .filter(|suspect| suspect.crashes > 0 && !self.on_trial.contains_key(&suspect.subject))
    }

    /// Returns the suspects that wait for a turn, each with the reason.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = (&Subject, &str)> {
        let recent = self
            .waiting
            .iter()
            .filter(|(_, (at, _))| at.elapsed() < WAITING_KEPT);
        recent.map(|(subject, (_, why))| (subject, &**why))
    }

    /// Counts new progress in favor of an activity, if it is on trial.
    pub(crate) fn note_progress(&self, subject: &Subject) {
        let trial = self
            .on_trial
            .get(subject)
            .and_then(mpsc::WeakSender::upgrade);
        // The last place in the channel is for its survival.
        let _ = trial
            .filter(|trial| trial.capacity() > 1)
            .map(|trial| trial.try_send(Evidence::Progress));
    }

    /// Allows quarantined work one more trial.
    pub(crate) fn release(&mut self, subject: &Subject) {
        let mut suspects = self.stored.suspects.iter_mut();
        if let Some(suspect) = suspects.find(|suspect| suspect.subject == *subject) {
            suspect.release(now_ms());
        }
    }

    /// Removes the records of work.
    pub(crate) fn forget(&mut self, is_cleared: impl Fn(&Subject) -> bool) {
        self.stored
            .suspects
            .retain(|suspect| !is_cleared(&suspect.subject));
        self.waiting.retain(|subject, _| !is_cleared(subject));
    }

    /// A record that has changed during the trial stays, because it has newer evidence.
    pub(crate) fn apply(&mut self, verdict: &Verdict) {
        let (record, after) = verdict;
        if self.suspect(&record.subject) == Some(record) {
            self.forget(|subject| *subject == record.subject);
            self.stored.suspects.extend(after.clone());
        }
    }
}

impl Holds {
    /// Decides whether work may run, and records it first if it is suspect. It is cancel safe.
    pub(crate) async fn admit(
        self: &Arc<Self>,
        subject: impl FnOnce() -> Subject,
        suspicion: Suspicion,
    ) -> Result<Trial, Held> {
        if matches!(suspicion, Suspicion::None | Suspicion::Call)
            && self.read(|state| state.stored.suspects.is_empty())
        {
            return Ok(Trial::default());
        }
        Box::pin(self.examine(subject(), suspicion)).await
    }

    /// Decides whether work is held, runs as a recorded trial, or runs without a record
    /// (`Trial::default()`).
    async fn examine(
        self: &Arc<Self>,
        subject: Subject,
        suspicion: Suspicion,
    ) -> Result<Trial, Held> {
        let (before, running, has_waited) = self.read(|state| {
            let before = state.suspect(&subject).cloned();
            let running = state.on_trial.get(&subject).cloned();
            let has_waited = state.waiting.contains_key(&subject);
            (before, running, has_waited)
        });
        // A request and its handler both ask for admission, and share one trial. So do identical
        // messages, and one of those can ask before the record is durable or after the trial has
        // ended. Like the first, it runs without a record only if it would need no turn.
        if let Some(running) = running {
            let trial = Trial(running.upgrade());
            let is_recorded = self.save().await.is_ok() && trial.0.is_some();
            let needs_record = before.is_some_and(|record| match suspicion {
                Suspicion::Call => record.is_quarantined(),
                Suspicion::Crashed => true,
                // The record counts one crash in advance.
                _ => record.crashes > 1 || self.quarantine.all_wait,
            });
            if needs_record && !is_recorded {
                return Err(self.wait(subject, "its attempt is not recorded".into()));
            }
            return Ok(trial);
        }

        let needs_turn = match (&before, suspicion) {
            (Some(suspect), _) if suspect.is_quarantined() => return Err(self.quarantined(suspect)),
            // A caller is waiting, so the work runs without a trial, unless its next crash would
            // quarantine it.
            (Some(suspect), Suspicion::Call) if !suspect.is_last_chance() => {
                return Ok(Trial::default());
            }
            // Work without a counted crash waits for a turn only with the setting `suspects_wait`.
            (Some(suspect), _) if suspect.crashes == 0 => self.quarantine.all_wait,
            (Some(_), _) | (None, Suspicion::Crashed) => true,
            // Work that has been waiting for its turn stays suspect beyond the probation.
            (None, Suspicion::Interrupted) if has_waited || self.opened.elapsed() < PROBATION => {
                self.quarantine.all_wait
            }
            (None, _) => return Ok(Trial::default()),
        };

        // An activity waits for the long turn even if it could run without a record.
        let record = Suspect::after(&subject, before.as_ref(), now_ms());
        let Ok(long_turn) = self.take_long_turn(&record) else {
            return Err(self.wait(subject, "another suspect activity is running".into()));
        };

        match self.begin(record, before, needs_turn, long_turn).await {
            Err(why) if needs_turn => Err(self.wait(subject, why)),
            // Work that needs no turn has no counted crash. If its trial cannot start, for example
            // on a full disk, it runs without a record.
            begun => Ok(begun.unwrap_or_default()),
        }
    }

    /// Takes the part of the long turn that the run with this record needs, if any.
    ///
    /// Activities with excused crashes run for longer than a turn, so the activities beside a fatal
    /// one have the same crashes. They share the long turn, but the last run of any activity takes
    /// all of it, so that its crash is its own.
    fn take_long_turn(
        &self,
        record: &Suspect,
    ) -> Result<Option<OwnedSemaphorePermit>, TryAcquireError> {
        let shares = if record.is_quarantined() && record.subject.is_activity() {
            LONG_TURN_SHARES
        } else if record.excused > 0 {
            1
        } else {
            return Ok(None);
        };
        let long_turn = self.quarantine.long_turn.clone();
        long_turn.try_acquire_many_owned(shares).map(Some)
    }

    /// Starts a trial by storing a record that counts a crash in advance. `record.is_quarantined()`
    /// thus means that a crash in this trial would quarantine the work.
    ///
    /// `before` is the earlier record of the work. The error is the reason why the work must wait.
    async fn begin(
        self: &Arc<Self>,
        record: Suspect,
        before: Option<Suspect>,
        needs_turn: bool,
        long_turn: Option<OwnedSemaphorePermit>,
    ) -> Result<Trial, String> {
        let subject = &record.subject;
        let mut turn = None;
        // A recovery would otherwise wait for the turn of the command that waits for it.
        if needs_turn && !self.is_part_of_a_turn(subject) {
            turn = Some(Turn::take(&self.quarantine, subject).await?);
            // The crash that quarantines work must be its own.
            if record.is_quarantined() && self.quarantine.has_overrun_beside(subject) {
                Turn::end(turn).await;
                return Err(TAKEN.into());
            }
        }

        // A stop or an abort waits until `busy` is dropped, so that the record is withdrawn first.
        // It is taken before the check, so that neither can start unnoticed in between.
        let busy = self.quarantine.drain.recording();
        if self.quarantine.drain.has_started() || self.quarantine.is_aborting() {
            // The lease of an aborting node must last until its peers have noticed its end.
            if !self.quarantine.is_aborting() {
                Turn::end(turn).await;
            }
            return Err("the node is stopping".into());
        }

        // The channel has one place for progress and one for survival.
        let (trial, evidence) = mpsc::channel(2);

        // `before` was read before the wait for the turn, so it may be stale.
        let is_recorded = self.change(|state| {
            if state.suspect(subject) != before.as_ref() {
                return false;
            }
            state.forget(|other| other == subject);
            state.stored.suspects.push(record.clone());
            state.on_trial.insert(subject.clone(), trial.downgrade());
            true
        });
        if !is_recorded {
            Turn::end(turn).await;
            return Err("another attempt has started".into());
        }

        // The task starts before the save, so it also withdraws the record if the save fails or is
        // cancelled. The work starts after the save, so that a crash is counted.
        task::spawn(
            self.clone()
                .conclude(record, before, evidence, turn, busy, long_turn),
        );
        let saved = self.save().await;
        saved.map_err(|error| format!("failed to record the attempt: {error:#}"))?;
        Ok(Trial(Some(trial)))
    }

    /// Returns whether this is the recovery of an entity whose command has the turn.
    fn is_part_of_a_turn(&self, subject: &Subject) -> bool {
        subject.is_recovery() && self.quarantine.has_turn(&subject.target)
    }

    /// Waits for the end of a trial, and replaces its record.
    ///
    /// During the trial, an activity gets a milder record if it saves progress or runs for long, so
    /// that a crash after that does not count against it. `_busy` and `_long_turn` are held until
    /// the end.
    async fn conclude(
        self: Arc<Self>,
        mut record: Suspect,
        mut before: Option<Suspect>,
        mut evidence: mpsc::Receiver<Evidence>,
        mut turn: Option<Turn>,
        _busy: Busy,
        _long_turn: Option<OwnedSemaphorePermit>,
    ) {
        let started = Instant::now();
        let quarantine = &self.quarantine;
        // A run whose crash would quarantine the work gets the longest turn.
        let turn_length = if record.is_quarantined() {
            TURN_MAX
        } else {
            quarantine.short_turn
        };

        let mut overrun = None;
        let mut has_advanced = false;
        let mut may_excuse = record.subject.is_activity();
        let has_survived = loop {
            let milder = tokio::select! {
                biased;
                evidence = evidence.recv() => match evidence {
                    // The number of runs that progress can clear is limited, so each counts once.
                    Some(Evidence::Progress) if has_advanced => None,
                    Some(Evidence::Progress) => {
                        has_advanced = true;
                        // Progress also clears the earlier crashes, which must not be restored
                        // below.
                        before.take_if(|before| before.advance().is_some());
                        record.advance()
                    }
                    // The channel closes without evidence if every holder has dropped the trial.
                    last => break last.is_some(),
                },
                // The abort has its culprit, and does not count against other work.
                () = quarantine.aborting() => break false,
                // An orderly stop is not a crash.
                () = quarantine.drain.until(|phase| phase == Phase::Cancelling) => break false,
                // The work continues, but no longer keeps the other suspects waiting.
                () = sleep_until(started + turn_length), if overrun.is_none() => {
                    overrun = Some(quarantine.overrun(&record.subject, started + TURN_MAX));
                    Turn::end(turn.take()).await;
                    None
                }
                () = sleep_until(started + ACTIVITY_TRIAL), if overrun.is_some() && may_excuse => {
                    may_excuse = false;
                    record.excuse()
                }
            };

            if let Some(milder) = milder {
                let verdict = (std::mem::replace(&mut record, milder.clone()), Some(milder));
                self.change(|state| state.apply(&verdict));
                // The range may have moved, and its next owner has read the harsher record.
                if self.save().await.is_err() {
                    self.forward(&verdict).await;
                }
            }
        };
        drop(overrun);

        // The record has counted a crash in advance, which did not happen. Work that has survived
        // is cleared, and other work gets its earlier record back.
        let verdict = (record, before.filter(|_| !has_survived));
        self.change(|state| {
            // If this work has aborted the process, the abort has ended the trial, and its record
            // must stay.
            if state.on_trial.remove(&verdict.0.subject).is_some() {
                state.apply(&verdict);
            }
        });
        let saved = self.save().await;

        // The lease of an aborting node must last until its peers have noticed its end.
        if self.quarantine.is_aborting() {
            return;
        }
        Turn::end(turn).await;
        if saved.is_err() {
            self.forward(&verdict).await;
        }
    }

    /// Sends a verdict to a range that has moved, or whose store was opened again.
    async fn forward(&self, verdict: &Verdict) {
        if let Some(shared) = self.quarantine.shared.upgrade()
            && let Err(error) = shared.notify_range(self.range, VERDICT, verdict).await
        {
            tracing::debug!(target: "treewarden::app", %error, "failed to clear a suspect");
        }
    }

    fn quarantined(
        &self,
        Suspect {
            subject, crashes, ..
        }: &Suspect,
    ) -> Held {
        let id = subject.id(self.range);
        Held {
            is_quarantined: true,
            cause: format!(
                "the {subject} is quarantined, because its process died in {crashes} attempts; \
                 deploy a fix, and then release {id}"
            ),
        }
    }

    fn wait(&self, subject: Subject, why: String) -> Held {
        let cause = format!("the {subject} may have killed a process, and waits: {why}");
        self.change(|state| {
            state
                .waiting
                .retain(|_, (at, _)| at.elapsed() < WAITING_KEPT);
            state.waiting.insert(subject, (Instant::now(), why));
        });
        Held {
            is_quarantined: false,
            cause,
        }
    }
}
