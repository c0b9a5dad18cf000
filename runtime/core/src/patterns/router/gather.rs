//! Scatter-gather: asks all workers and waits for enough replies.

use std::{
    fmt,
    future::{Future, IntoFuture, poll_fn},
    marker::PhantomData,
    ops::ControlFlow,
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::plural::counted;

use super::{
    Router,
    balancer::{Routes, Tier},
    error::RoutedAskError,
    fan_out::{FanOut, POLLS_MAX, WHOLE_MAX, ends_slice},
    send::ask_target,
    target::{AskTerms, Target},
};
use crate::{actor::cell::poll_budget::YieldNow, message::reply::Reply};

/// How many answers are enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// This many replies.
    Some(usize),
    /// A reply from every worker.
    All,
}

/// A scatter-gather request to all workers. Nothing is sent before it is awaited.
///
/// It resolves as soon as it has enough replies, or can no longer get enough. Queued requests are
/// still handled, and their replies are discarded. A request that still waits for capacity is
/// withdrawn. An ineligible worker is not asked and counts as failed. So does a worker that gathers
/// through its own router.
#[must_use = "the request is sent only when it is awaited"]
pub struct Gather<'a, M, T, F, R = Router<M>> {
    router: &'a R,
    question: F,
    need: Need,
    terms: AskTerms,
    answer: PhantomData<fn(M) -> T>,
}

impl<'a, M, T, F, R> Gather<'a, M, T, F, R> {
    /// Creates a request through this router.
    #[doc(hidden)]
    pub fn new(router: &'a R, question: F) -> Self {
        Self {
            router,
            question,
            need: Need::All,
            terms: AskTerms::default(),
            answer: PhantomData,
        }
    }

    /// Completes at the first reply.
    pub fn first(self) -> Self {
        self.quorum(1)
    }

    /// Completes after this many replies, at least one.
    pub fn quorum(mut self, answers: usize) -> Self {
        self.need = Need::Some(answers.max(1));
        self
    }

    /// Requires a reply from all workers, including ineligible ones. This is the default.
    ///
    /// If some workers fail, the request still waits for all others, because their replies may be
    /// useful.
    pub fn all(mut self) -> Self {
        self.need = Need::All;
        self
    }

    /// Gives up after `timeout` from now.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.terms.timeout(timeout);
        self
    }

    /// Gives up at `deadline`.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.terms.deadline = Some(deadline);
        self
    }
}

/// The result of a [`Gather`]. `W` identifies a worker, and `E` is the error of an ask.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Gathered<T, W = Arc<str>, E = RoutedAskError> {
    /// The answers, in the order in which they came.
    pub answers: Vec<T>,
    /// The paths of the workers that are known to have failed, each with its error.
    pub failures: Vec<(W, E)>,
}

impl<T, W, E> Default for Gathered<T, W, E> {
    fn default() -> Self {
        Self {
            answers: Vec::new(),
            failures: Vec::new(),
        }
    }
}

/// There were not enough answers.
#[derive(Clone, Debug)]
pub struct TooFew<T, W = Arc<str>, E = RoutedAskError> {
    /// The required number of replies.
    pub needed: usize,
    /// The replies and failures so far.
    pub gathered: Gathered<T, W, E>,
}

impl<T, W: fmt::Display, E: fmt::Display> fmt::Display for TooFew<T, W, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Gathered { answers, failures } = &self.gathered;
        write!(f, "{} answers of {} needed", answers.len(), self.needed)?;
        match failures.first() {
            Some((who, error)) => write!(
                f,
                "; {} did not reply, and the first was {who}: {error}",
                counted(failures.len() as u64, "worker", "workers")
            ),
            None if self.needed == 0 => f.write_str("; there are no workers"),
            None => f.write_str("; there are not enough workers"),
        }
    }
}

impl<T, W, E> std::error::Error for TooFew<T, W, E>
where
    T: fmt::Debug,
    W: fmt::Debug + fmt::Display,
    E: fmt::Debug + fmt::Display,
{
}

/// Whether a gather has finished, and with which result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    Open,
    Enough,
    TooFew,
}

fn progress(need: Need, workers: usize, answers: usize, failures: usize) -> Progress {
    let pending = workers - answers - failures;
    match need {
        Need::Some(needed) if answers >= needed => Progress::Enough,
        Need::Some(needed) if answers + pending < needed => Progress::TooFew,
        Need::All if pending == 0 && failures == 0 && workers > 0 => Progress::Enough,
        Need::All if pending == 0 => Progress::TooFew,
        Need::Some(_) | Need::All => Progress::Open,
    }
}

impl<'a, M, T, F, R> IntoFuture for Gather<'a, M, T, F, R>
where
    M: Send + 'static,
    T: Send + 'static,
    F: Fn(Reply<T>) -> M + Send + Sync + 'a,
    R: Routes<Target: Target<Message = M>>,
{
    type Output = Result<GatheredBy<R, T>, TooFewBy<R, T>>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.run())
    }
}

type GatheredBy<R, T> =
    Gathered<T, <<R as Routes>::Target as Target>::Name, <R as Routes>::AskError>;
type TooFewBy<R, T> = TooFew<T, <<R as Routes>::Target as Target>::Name, <R as Routes>::AskError>;

impl<M, T, F, R> Gather<'_, M, T, F, R>
where
    M: Send + 'static,
    T: Send + 'static,
    F: Fn(Reply<T>) -> M + Send + Sync,
    R: Routes<Target: Target<Message = M>>,
{
    async fn run(self) -> Result<GatheredBy<R, T>, TooFewBy<R, T>> {
        let targets = self.router.targets();
        let mut gathered = Gathered::default();
        let question = &self.question;
        let mut asked = Vec::new();
        let tier = Tier::for_ask(&targets);
        for target in targets.iter() {
            if tier.admits(target) && !target.is_current() {
                let asking = ask_target(self.router, target, self.terms.clone(), question);
                asked.push((target.name(), asking));
            } else {
                gathered.failures.push((target.name(), R::ask_error(None)));
            }
            if ends_slice(asked.len() + gathered.failures.len(), targets.len()) {
                YieldNow::default().await;
            }
        }
        collect(self.need, gathered, asked).await
    }
}

/// Waits until enough futures in `asked` have succeeded, or until that is no longer possible.
/// Results that are already in `gathered` also count.
///
/// Cancel safety: dropping the future drops all outstanding asks, as completing it does.
///
/// # Errors
///
/// Fails if there were not enough replies.
pub async fn collect<T, W, E, A>(
    need: Need,
    mut gathered: Gathered<T, W, E>,
    asked: impl IntoIterator<Item = (W, A), IntoIter: ExactSizeIterator>,
) -> Result<Gathered<T, W, E>, TooFew<T, W, E>>
where
    A: Future<Output = Result<T, E>>,
{
    let mut unstarted = asked.into_iter();
    let workers = gathered.answers.len() + gathered.failures.len() + unstarted.len();
    let progress_of = |Gathered { answers, failures }: &Gathered<T, W, E>| {
        progress(need, workers, answers.len(), failures.len())
    };

    // No ask is sent or awaited once the result is certain.
    if progress_of(&gathered) == Progress::Open {
        let mut asks = FanOut::default();
        let mut settle = |who, answer| {
            match answer {
                Ok(answer) => gathered.answers.push(answer),
                Err(error) => gathered.failures.push((who, error)),
            }
            match progress_of(&gathered) {
                Progress::Open => ControlFlow::Continue(()),
                Progress::Enough | Progress::TooFew => ControlFlow::Break(()),
            }
        };
        poll_fn(|cx| asks.poll(cx, &mut unstarted, &mut settle)).await;

        // Dropping thousands of asks at once would keep the other tasks from this thread.
        if asks.pending() + unstarted.len() > WHOLE_MAX {
            while asks.drop_slice(POLLS_MAX) || unstarted.nth(POLLS_MAX - 1).is_some() {
                YieldNow::default().await;
            }
        }
    }

    let needed = match need {
        Need::Some(needed) => needed,
        Need::All => workers,
    };
    match progress_of(&gathered) {
        Progress::Enough => Ok(gathered),
        // The result is never open once all asks have ended.
        Progress::Open | Progress::TooFew => Err(TooFew { needed, gathered }),
    }
}

impl<M, T, F, R: fmt::Debug> fmt::Debug for Gather<'_, M, T, F, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gather")
            .field("router", self.router)
            .field("need", &self.need)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gather_ends_when_quorum_is_reached_or_impossible() {
        use Progress::{Enough, Open, TooFew};
        let cases = [
            // need, workers, answers, failures, progress
            (Need::Some(1), 3, 0, 0, Open),
            (Need::Some(1), 3, 0, 2, Open),
            (Need::Some(1), 3, 1, 2, Enough),
            (Need::Some(1), 3, 0, 3, TooFew),
            (Need::Some(1), 0, 0, 0, TooFew),
            (Need::Some(2), 3, 1, 1, Open),
            (Need::Some(2), 3, 2, 0, Enough),
            (Need::Some(2), 3, 0, 2, TooFew),
            (Need::Some(4), 3, 0, 0, TooFew),
            (Need::All, 3, 2, 0, Open),
            (Need::All, 3, 1, 1, Open),
            (Need::All, 3, 3, 0, Enough),
            (Need::All, 3, 2, 1, TooFew),
            (Need::All, 0, 0, 0, TooFew),
        ];
        for (need, workers, answers, failures, expected) in cases {
            let progress = progress(need, workers, answers, failures);
            assert_eq!(
                progress, expected,
                "{need:?} of {workers}: {answers}, {failures}"
            );
        }
    }
}
