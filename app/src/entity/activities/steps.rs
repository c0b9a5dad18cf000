//! The steps of an activity, whose results are its progress.

use std::future::pending;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_resilience::IdempotencyKey;

use super::{ActivityContext, ActivityError, ProgressWriter, encode_any};
use crate::protocol::inspection::abbreviated;
use crate::protocol::{CauseId, StepResult, Steps};

const ERROR_BYTES_MAX: usize = 1024;

impl Steps {
    /// Without this check, a loop would silently skip all of its steps but the first.
    fn note_returned(&mut self, name: &str) -> Result<(), CodecError> {
        if !self.returned.insert(name.into()) {
            return Err("an earlier step has this name; in a loop, add an index to it".into());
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
            let result = match self.stored_step(name).await? {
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

    fn stored_step<'a>(
        &'a self,
        name: &'a str,
    ) -> BoxFuture<'a, Result<Option<StepResult>, CodecError>> {
        Box::pin(async move {
            self.claim_progress(ProgressWriter::Step)?;
            let mut loaded = self.steps.lock().await;
            let steps = match &mut *loaded {
                Some(steps) => steps,
                None => loaded.insert(self.progress()?.unwrap_or_default()),
            };

            let stored = steps.finished.get(name).cloned();
            if stored.is_some() {
                steps.note_returned(name)?;
            }
            Ok(stored)
        })
    }

    /// Shows the step to operators, and returns its key.
    fn start_step(&self, name: &str) -> IdempotencyKey {
        let id = CauseId::of_step(self.idempotency_key().bits(), name);
        let key = IdempotencyKey::new(id.key());
        let open = &self.reporter.run.open_steps;
        open.locked().insert(name.into(), key);
        key
    }

    fn store_step<'a>(
        &'a self,
        name: &'a str,
        result: &'a StepResult,
    ) -> BoxFuture<'a, Result<(), CodecError>> {
        Box::pin(async move {
            // The lock orders the writes of concurrent steps. The copy keeps a step unfinished if
            // this future is dropped.
            let mut current = self.steps.lock().await;
            let mut steps = current.clone().unwrap_or_default();
            steps.note_returned(name)?;
            steps.finished.insert(name.into(), result.clone());

            self.save(encode_any(&steps)).await?;
            *current = Some(steps);
            self.reporter.run.open_steps.locked().remove(name);
            Ok(())
        })
    }
}
