//! Sends a commit notification together with the next entries, if those follow soon.
//!
//! openraft notifies each follower of each commit immediately. Requests to a follower are
//! sequential, so the next entries would wait for that response, and each write would take two
//! round trips. The leader replies to its clients without waiting for the notification.

use std::time::Duration;

use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use openraft::AsyncRuntime;

/// Skips a request without entries if the next request follows within `wait_max`. The next request
/// starts at the same position and carries the commit index too.
///
/// A heartbeat is never delayed, because it is the only request of its stream.
pub(super) fn piggybacked<R: AsyncRuntime, T: Send + 'static>(
    requests: impl Stream<Item = T> + Send + Unpin + 'static,
    wait_max: Duration,
    is_empty: fn(&T) -> bool,
) -> BoxStream<'static, T> {
    Box::pin(stream::unfold(
        requests.fuse(),
        move |mut requests| async move {
            let mut request = requests.next().await?;
            if is_empty(&request)
                && let Ok(Some(next)) = R::timeout(wait_max, requests.next()).await
            {
                request = next;
            }
            Some((request, requests))
        },
    ))
}

#[cfg(test)]
mod tests {
    use openraft_rt_tokio::TokioRuntime;
    use tokio::time::{Instant, sleep_until};

    use super::*;

    /// Each request is given as its arrival time in milliseconds and its number of entries.
    async fn sent(requests: &'static [(u64, usize)]) -> Vec<(u64, usize)> {
        let begun = Instant::now();
        let requests = stream::iter(requests).then(move |(at, entries)| async move {
            sleep_until(begun + Duration::from_millis(*at)).await;
            *entries
        });
        let wait = Duration::from_millis(10);
        let sent = piggybacked::<TokioRuntime, _>(requests.boxed(), wait, |entries| *entries == 0);
        sent.map(|entries| (begun.elapsed().as_millis() as u64, entries))
            .collect()
            .await
    }

    #[tokio::test(start_paused = true)]
    async fn only_commit_notifications_wait_for_the_next_entries() {
        assert_eq!(sent(&[(0, 1), (1, 0), (2, 3)]).await, [(0, 1), (2, 3)]);
        assert_eq!(sent(&[(1, 0), (50, 3)]).await, [(11, 0), (50, 3)]);
        assert_eq!(sent(&[(0, 0)]).await, [(0, 0)]);
    }
}
