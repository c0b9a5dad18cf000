//! Requests to the messaging of a range, on whichever node owns it.

use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};
use treewarden_base::backoff::grown;
use treewarden_runtime::Failure;

use super::range::RangeState;
use crate::App;
use crate::ranges::Range;
use crate::shared::Shared;

const BACKOFF: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));
/// The timeout of one attempt to notify an owner, and of all attempts.
const NOTIFY_TIMEOUT: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(60));

/// Adds a service that gets the state of its range, with the holds loaded.
pub(crate) fn serve<Q, R, F>(
    app: &mut App,
    name: &str,
    serve: fn(Arc<Shared>, Arc<RangeState>, Q) -> F,
) where
    Q: DeserializeOwned + Send + 'static,
    R: Serialize,
    F: Future<Output = Result<R, Failure>> + Send + 'static,
{
    let shared = app.shared.clone();
    app.range_services.add(name, move |range, store, request| {
        let (state, shared) = (shared.messaging().range(range, &store), shared.clone());
        async move {
            state.holds.load().await?;
            serve(shared, state, request).await
        }
    });
}

/// Returns whether a call has failed because the owner runs an earlier release. Those releases
/// report it only as text.
pub(crate) fn is_unknown(error: &Failure) -> bool {
    error
        .to_string()
        .contains("the owner's version does not have")
}

/// Calls an idempotent service, and retries across a move or a failover.
pub(super) async fn notify(
    shared: &Shared,
    range: Range,
    service: &str,
    request: &impl Serialize,
) -> Result<(), Failure> {
    let (started, mut failures) = (Instant::now(), 0);
    loop {
        match shared
            .call_range_within(range, service, request, NOTIFY_TIMEOUT.0)
            .await
        {
            Err(error) if !is_unknown(&error) && started.elapsed() < NOTIFY_TIMEOUT.1 => {}
            result => return result,
        }
        failures += 1;
        sleep(grown(BACKOFF.0, BACKOFF.1, 2.0, failures)).await;
    }
}
