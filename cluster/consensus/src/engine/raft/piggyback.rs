//! News of a commit travels with the next entries, if those come soon.
//!
//! openraft tells each follower of each commit at once. Requests to a follower go one after the other, so the next entries would wait for the answer to that, and
//! each write would cost two round trips. The leader answers its clients without it.

use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use openraft::errors::RPCError;
use openraft::network::{NetAppend, RPCOption, stream_append_sequential};
use openraft::raft::{AppendEntriesRequest, StreamAppendResult};
use openraft::{AsyncRuntime, RaftTypeConfig};

/// What a follower answers to a stream of requests.
pub type Appended<'s, C> =
    BoxFuture<'s, Result<BoxStream<'s, Result<StreamAppendResult<C>, RPCError<C>>>, RPCError<C>>>;

/// Sends requests one after the other. Each begins where the one before has ended and has its commit, so one without entries can be left out for the next.
///
/// `wait_max`: how much later than the leader a follower may apply the last entry.
pub fn stream_append<C: RaftTypeConfig>(
    network: &mut impl NetAppend<C>,
    requests: impl Stream<Item = AppendEntriesRequest<C>> + Send + Unpin + 'static,
    option: RPCOption,
    wait_max: Duration,
) -> Appended<'_, C> {
    let requests =
        piggybacked::<C::AsyncRuntime, _>(requests, wait_max, |request| request.entries.is_empty());
    stream_append_sequential(network, requests, option)
}

/// A heartbeat is a stream of its own, which ends: it never waits.
fn piggybacked<R: AsyncRuntime, T: Send + 'static>(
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

    /// Requests as the millisecond in which they come, and their number of entries.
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
    async fn a_commit_waits_a_little_for_entries_and_neither_entries_nor_heartbeats_wait() {
        assert_eq!(sent(&[(0, 1), (1, 0), (2, 3)]).await, [(0, 1), (2, 3)]);
        assert_eq!(sent(&[(1, 0), (50, 3)]).await, [(11, 0), (50, 3)]);
        assert_eq!(sent(&[(0, 0)]).await, [(0, 0)]);
    }
}
