//! Servers whose leases take several requests each: a pure machine says what to ask next.

use std::time::Duration;

use super::RELEASE_EACH;
use super::ask::{Ask, Failure};

/// A server that answers the requests of a machine.
pub(crate) trait Exchange: Send + Sync {
    type Request: Send;
    type Answer: Send;

    /// Makes one request about what is called so, which takes no longer than `time`.
    fn request(
        &self,
        name: &str,
        request: Self::Request,
        time: Duration,
    ) -> impl Future<Output = Result<Self::Answer, Failure>> + Send;
}

/// Gives a lease back: makes the first request, and then those that `answered` returns for each answer.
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
    /// Makes a request that may grant the lease. Whoever asked is told so if no answer comes; `is_refusal` knows the answers that say no.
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
