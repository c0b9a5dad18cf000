//! Servers that need several round trips for a lease. A state machine chooses each request.

use std::time::Duration;

use super::RELEASE_EACH;
use super::ask::{Ask, Failure};

/// A server that executes a state machine's requests.
pub(crate) trait Exchange: Send + Sync {
    type Request: Send;
    type Answer: Send;

    /// Sends one request for the lease `name`, with the timeout `time`.
    fn request(
        &self,
        name: &str,
        request: Self::Request,
        time: Duration,
    ) -> impl Future<Output = Result<Self::Answer, Failure>> + Send;
}

/// Releases a lease. Sends `first`, and then each request that `answered` returns.
pub(crate) async fn give_back<E: Exchange>(
    server: &E,
    name: &str,
    first: E::Request,
    mut answered: impl FnMut(E::Answer) -> Option<E::Request> + Send,
) -> Result<(), Failure> {
    let mut next = Some(first);
    while let Some(request) = next {
        next = answered(server.request(name, request, RELEASE_EACH).await?);
    }
    Ok(())
}

impl Ask<'_> {
    /// Sends a request that may grant the lease, and records whether its outcome is unknown.
    ///
    /// `is_refusal` identifies the responses that certainly grant nothing.
    pub(crate) async fn request_grant<E: Exchange>(
        &self,
        server: &E,
        name: &str,
        request: E::Request,
        is_refusal: impl Fn(&E::Answer) -> bool + Send,
    ) -> Result<E::Answer, Failure> {
        let before = self.set_uncertain(true);
        let answer = server.request(name, request, self.time_each()).await;
        let is_refused = match &answer {
            Ok(answer) => is_refusal(answer),
            Err(failure) => matches!(failure, Failure::Lasting(_)),
        };
        if is_refused {
            self.set_uncertain(before);
        }
        answer
    }
}
