//! Converts the stores in a database from logs to rows, once the formats have been upgraded.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::sleep;
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::rows::ConvertError;
use treewarden_runtime::{Failure, HealthProblem};

use super::Wiring;
use crate::base::{Formats, Ranges, add_check};

/// The number of stores that a process converts at a time.
const CONCURRENCY: usize = 2;

/// The first pause before an interrupted conversion continues.
const BACKOFF_MIN: Duration = Duration::from_secs(1);
/// The longest pause before an interrupted conversion continues.
const BACKOFF_MAX: Duration = Duration::from_secs(30);

struct Conversions {
    formats: Formats,
    turns: Semaphore,
    /// The errors of the stores that are still here. Their work has the other reference.
    errors: Mutex<Vec<Weak<String>>>,
}

pub(crate) fn install(wiring: &mut Wiring) {
    if wiring.config.settings.database_url.is_none() {
        return;
    }
    let formats = wiring.shared.formats.clone();
    formats.add_step("stores to convert to rows", |store| {
        store.can_convert_to_rows().into()
    });
    formats.add_step("stores that wait for a running backup to end", |store| {
        store.conversion_waits_for_backup().into()
    });
    let conversions = Arc::new(Conversions {
        formats,
        turns: Semaphore::new(CONCURRENCY),
        errors: Mutex::default(),
    });
    let component = format!("app/{}", wiring.config.name);
    add_check(&wiring.shared.system, &conversions, move |conversions| {
        let error = conversions.errors.locked().iter().find_map(Weak::upgrade);
        let problem =
            HealthProblem::degraded(&*component, "the conversion of a store to rows has failed");
        error
            .map(|error| problem.with_detail(&**error))
            .into_iter()
            .collect::<Vec<_>>()
    });
    let work = move |ranges, store| conversions.clone().run(ranges, store);
    wiring.deployment.for_each_store("conversion to rows", work);
}

impl Conversions {
    /// Restarts with each opening of the store, because a database can go back to its log.
    async fn run(self: Arc<Self>, ranges: Ranges, store: Store) -> Result<(), Failure> {
        let mut _reported = None;
        for failures in 1.. {
            let Err(error) = Box::pin(self.convert(&store)).await else {
                break;
            };
            treewarden_persistence::log_limited!(warn, ?ranges, %error, "failed to convert a store to rows; it continues with its log");
            _reported = Some(self.report(&error));
            match error {
                ConvertError::Interrupted(_) => {
                    sleep(grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures)).await
                }
                ConvertError::Rejected(_) => break,
            }
        }
        std::future::pending().await
    }

    async fn convert(&self, store: &Store) -> Result<(), ConvertError> {
        if store.can_convert_to_rows() {
            self.formats.upgraded().await;
            let _turn = self.turns.acquire().await;
            Box::pin(store.convert_to_rows()).await?;
        }
        Ok(())
    }

    /// Degrades the health until the result is dropped.
    fn report(&self, error: &ConvertError) -> Arc<String> {
        let error = Arc::new(error.to_string());
        let mut errors = self.errors.locked();
        errors.retain(|error| error.strong_count() > 0);
        errors.push(Arc::downgrade(&error));
        error
    }
}
