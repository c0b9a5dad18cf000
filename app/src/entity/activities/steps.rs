//! The steps of an activity, whose results are its progress.

use std::fmt::Display;
use std::future::{Pending, pending};

use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor;
use treewarden_resilience::IdempotencyKey;

use super::{ActivityContext, ActivityError, ProgressWriter, encode_any};
use crate::protocol::inspection::abbreviated;
use crate::protocol::{CauseId, StepResult, Steps};

const ERROR_BYTES_MAX: usize = 1024;

impl Steps {
    /// Without this check, a loop would silently skip all of its steps but the first.
    fn note_returned(&mut self, name: &str) -> Result<(), ActivityError> {
        if !self.returned.insert(name.into()) {
            return Err(invalid(
                name,
                "an earlier step has this name; in a loop, add an index to it",
            ));
        }
        Ok(())
    }
}

fn invalid(name: &str, cause: impl Display) -> ActivityError {
    ActivityError::permanent(format!("failed to store the step {name:?}: {cause}"))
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
    /// # Errors
    ///
    /// Returns the error of `run`. Fails permanently if two steps have one name, if the function also
    /// saves progress, or if the names and results of all steps exceed 64 KiB. A stored result that is
    /// not a `T` drops the attempt, and the activity waits for a release that can decode it.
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
        let result = match self.stored_step(name).await? {
            Some(stored) => stored,
            None => {
                let result = match run(self.start_step(name)).await.map_err(Into::into) {
                    Ok(value) => Ok(encode_any(&value).map_err(|error| invalid(name, error))?),
                    // The function may compensate for it, so the step must not succeed later.
                    Err(error) if error.is_permanent => {
                        Err(abbreviated(&error.cause, ERROR_BYTES_MAX))
                    }
                    Err(error) => return Err(error),
                };
                self.store_step(name, &result).await?;
                result
            }
        };

        // Every attempt gets the value as it is stored.
        let value = result.map_err(ActivityError::permanent)?;
        let error = match cbor::decode(&value) {
            Ok(value) => return Ok(value),
            Err(error) => format!("the step {name:?}: {error}"),
        };
        *self.reporter.undecodable.locked() = Some(error);
        self.end_attempt().await
    }

    /// The function gets no error for an undecodable step, because it might compensate for that.
    fn end_attempt<T>(&self) -> Pending<T> {
        self.reporter.undecodable_step.notify_one();
        pending()
    }

    fn stored_step<'a>(
        &'a self,
        name: &'a str,
    ) -> BoxFuture<'a, Result<Option<StepResult>, ActivityError>> {
        Box::pin(async move {
            self.claim_progress(ProgressWriter::Step)
                .map_err(|error| invalid(name, error))?;
            let mut loaded = self.steps.lock().await;
            let steps = match &mut *loaded {
                Some(steps) => steps,
                None => match self.progress::<Steps>() {
                    Ok(stored) => loaded.insert(stored.unwrap_or_default()),
                    Err(_) => return self.end_attempt().await,
                },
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
    ) -> BoxFuture<'a, Result<(), ActivityError>> {
        Box::pin(async move {
            // The lock orders the writes of concurrent steps. The copy keeps a step unfinished if
            // this future is dropped.
            let mut current = self.steps.lock().await;
            let mut steps = current.clone().unwrap_or_default();
            steps.note_returned(name)?;
            steps.finished.insert(name.into(), result.clone());

            let saved = self.save(encode_any(&steps)).await;
            saved.map_err(|error| invalid(name, error))?;
            *current = Some(steps);
            self.reporter.run.open_steps.locked().remove(name);
            Ok(())
        })
    }
}
