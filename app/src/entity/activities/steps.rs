//! The steps of an activity, whose results are its progress.

use std::future::pending;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_resilience::IdempotencyKey;

use super::{ActivityContext, ActivityError, ProgressWriter, Saver, encode_any, in_own_task};
use crate::protocol::inspection::abbreviated;
use crate::protocol::{CauseId, StepResult, Steps, listed_steps};

const ERROR_BYTES_MAX: usize = 1024;
const REPEATED_NAME: &str = "an earlier step has this name; in a loop, add an index to it";

impl Steps {
    /// Without this check, a loop would silently skip all of its steps but the first.
    fn note_returned(&mut self, name: &str) -> Result<(), CodecError> {
        if !self.returned.insert(name.into()) {
            return Err(REPEATED_NAME.into());
        }
        Ok(())
    }
}

/// The step has had its effect, so a value that changes in storage is better than none.
fn encode_result<T: Serialize + DeserializeOwned>(
    step: &str,
    value: &T,
) -> Result<Bytes, CodecError> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes)?;
    if let Err(error) = cbor::internal::decode_same::<T, _>(value, &bytes) {
        cbor::decode::<T>(&bytes)?;
        warn_of_change(step, &error);
    }
    Ok(bytes.into())
}

fn warn_of_change(step: &str, error: &CodecError) {
    tracing::warn!(target: "treewarden::app", step, %error, "a step returns a changed result");
}

impl ActivityContext {
    /// Runs a step and stores its result: `cx.step("charge", |key| bank.charge(key, cents)).await?`.
    ///
    /// In later attempts, a finished step returns its stored value or its permanent error, and does
    /// not run. An unfinished step runs again with the same idempotency key, which no other step has.
    /// The code between the steps runs in every attempt.
    ///
    /// Steps are matched by name, so they can run concurrently, and a release can add or reorder
    /// them. They replace [`save_progress`](Self::save_progress), and each has its cost and resets the
    /// count of attempts.
    ///
    /// Every attempt gets the value as it decodes from storage. If that differs, as `Some(None)` and
    /// `Some(Value::Null)` become `None`, the step logs a warning.
    ///
    /// # Errors
    ///
    /// Returns only the error of `run`, so the function never compensates for a bug. Instead, the
    /// attempt is dropped, and the activity is reported and waits for a corrected release, if:
    ///
    /// - two steps have one name, or the function also saves progress;
    /// - the result cannot be stored, or the names and results of all steps exceed 64 KiB;
    /// - the stored result is not a `T`.
    pub async fn step<T, E, F>(
        &self,
        name: &str,
        run: impl FnOnce(IdempotencyKey) -> F,
    ) -> Result<T, ActivityError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<ActivityError>,
        F: IntoFuture<Output = Result<T, E>>,
    {
        // The outer error is a bug of the program, and the inner one is that of `run`.
        let running = async {
            let result = match self.stored_step(name)? {
                Some(stored) => stored,
                None => {
                    let result = match run(self.start_step(name)).await.map_err(Into::into) {
                        Ok(value) => Ok(encode_result(name, &value)?),
                        // The function may compensate for it, so the step must not succeed later.
                        Err(error) if error.is_permanent => {
                            Err(abbreviated(&error.cause, ERROR_BYTES_MAX))
                        }

                        // A transient error is not stored, so the step runs again in the next
                        // attempt.
                        Err(error) => return Ok(Err(error)),
                    };
                    self.store_step(name, &result).await?;
                    result
                }
            };

            // A new result is decoded too, so that this attempt sees the same value as later ones.
            match result {
                Ok(value) => cbor::decode(&value).map(Ok),
                Err(error) => Ok(Err(ActivityError::permanent(error))),
            }
        };

        let bug = match running.await {
            Ok(result) => return result,
            Err(bug) => format!("failed to store or read the step {name:?}: {bug}"),
        };
        // The attempt watches `broken_step` and drops the function, so this future never completes.
        self.reporter.broken_step.send_replace(bug);
        pending().await
    }

    fn stored_step(&self, name: &str) -> Result<Option<StepResult>, CodecError> {
        self.claim_progress(ProgressWriter::Step)?;
        let mut loaded = self.saver.steps.locked();
        let steps = match &mut *loaded {
            Some(steps) => steps,
            None => loaded.insert(self.progress()?.unwrap_or_default()),
        };

        let stored = steps.finished.get(name).cloned();
        if stored.is_some() {
            steps.note_returned(name)?;
        }
        Ok(stored)
    }

    /// Shows the step to operators, and returns its key.
    fn start_step(&self, name: &str) -> IdempotencyKey {
        let id = CauseId::of_step(self.idempotency_key().bits(), name);
        let key = IdempotencyKey::new(id.key());
        let mut open = self.reporter.run.open_steps.locked();
        open.get_or_insert_default().insert(name.into(), key);
        key
    }

    fn store_step<'a>(
        &'a self,
        name: &'a str,
        result: &'a StepResult,
    ) -> BoxFuture<'a, Result<(), CodecError>> {
        Box::pin(async move {
            let adding = self.saver.clone().add_step(name.into(), result.clone());
            in_own_task(adding).await?;

            // The name is used only now, so a step whose future was dropped can be asked for again.
            let mut steps = self.saver.steps.locked();
            steps.get_or_insert_default().note_returned(name)
        })
    }
}

impl Saver {
    /// Stores the result of a step. If this future is dropped, the step stays unfinished.
    async fn add_step(self: Arc<Self>, name: String, result: StepResult) -> Result<(), CodecError> {
        let _turn = self.turn.lock().await;
        let mut steps = self.steps.locked().clone().unwrap_or_default();
        if steps.finished.insert(name.clone(), result).is_some() {
            return Err(REPEATED_NAME.into());
        }
        self.save(encode_any(&steps)).await?;

        self.steps.locked().get_or_insert_default().finished = steps.finished;
        if let Some(open) = &mut *self.reporter.run.open_steps.locked() {
            open.remove(&name);
        }
        Ok(())
    }

    /// Warns of the steps of earlier attempts that this attempt has not asked for. If a release has
    /// renamed them, they have run again under their new names.
    pub(crate) fn warn_of_skipped_steps(&self, activity: &str) {
        let Some(earlier) = self.earlier.as_deref().and_then(Steps::of_progress) else {
            return;
        };
        let returned = self.steps.locked().clone().unwrap_or_default().returned;
        let skipped = earlier.finished.keys();
        if let Some(steps) = listed_steps(skipped.filter(|name| !returned.contains(*name))) {
            tracing::warn!(
                target: "treewarden::app",
                activity, entity = self.reporter.started.entity, steps,
                "an attempt has not asked for stored steps; if they were renamed, they have run again"
            );
        }
    }
}
