//! Multi-step operations that must not stop halfway, such as reserving, paying for and settling
//! an order.
//!
//! [`finish`] runs an operation to completion even if its caller is cancelled. [`insist`] retries
//! one step while an actor is overloaded or restarting. Neither survives the process; use the
//! outbox of the feature `persistence` for that.
//!
#![cfg_attr(feature = "macros", doc = "```")]
#![cfg_attr(not(feature = "macros"), doc = "```ignore")]
//! use treewarden::{prelude::*, steps};
//!
//! # struct Books;
//! #[treewarden::actor]
//! impl Books {
//!     /// Settles an order. It is idempotent.
//!     #[ask]
//!     fn settle(&mut self, order: u64) {
//!         # let _ = order;
//!     }
//! }
//!
//! async fn pay(books: BooksClient, order: u64) -> Result<(), AskError> {
//!     // The card is charged here, so the order must be settled.
//!     steps::insist(|| books.settle(order)).await
//! }
//!
//! /// A web handler. The server drops it if the client disconnects.
//! async fn handle(books: BooksClient, order: u64) -> Result<(), AskError> {
//!     steps::finish(pay(books, order)).await?
//! }
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Failure> {
//! # let books = System::new("demo").spawn(Books);
//! # Ok(handle(books.into(), 7).await?)
//! # }
//! ```

use std::future::Future;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::backoff::grown;
use treewarden_runtime::plumbing::noting_drains;
use treewarden_runtime::plumbing::on_behalf_of_caller;
use treewarden_runtime::{AskError, Criticality, MessageContext};

/// The timeout of the first attempt of [`insist`].
const TIMEOUT_FIRST: Duration = Duration::from_secs(1);
/// The longest timeout, which only keeps the deadline from overflowing.
const TIMEOUT_MAX: Duration = Duration::from_secs(365 * 24 * 3600);
/// The first delay between attempts.
const PAUSE_FIRST: Duration = Duration::from_millis(50);
/// The longest delay between attempts.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The limit on crashes, because a request that keeps crashing its actor would stop the tree.
const CRASHES_MAX: u32 = 3;
/// The limit on dropped replies. It is higher, because a reply is also dropped if the actor forwards
/// it to an overloaded one.
const DROPPED_REPLIES_MAX: u32 = 10;

/// Runs `work` to completion in a separate task, even if this future is dropped.
///
/// Asks within `work` inherit the caller's deadline, criticality, request ID and trace. The task
/// is not supervised and ends with the process, so stop and drain its callers before the tree.
///
/// # Errors
///
/// Returns [`AskError::CrashedWhileHandling`] if `work` panics.
pub async fn finish<T>(work: impl Future<Output = T> + Send + 'static) -> Result<T, AskError>
where
    T: Send + 'static,
{
    let context = MessageContext::inherited().unwrap_or_default();
    let work = tokio::spawn(on_behalf_of_caller(context.scope(work)));
    work.await.map_err(|_| AskError::CrashedWhileHandling)
}

/// Retries an ask until it gets a reply, regardless of load and of the request's deadline.
///
/// Each attempt is critical. The first one has a timeout of one second, and each further one twice
/// as long, so a slow step or a long queue only delays the reply. The actor may handle the request
/// more than once, so the request must be idempotent.
///
/// # Errors
///
/// Returns the errors that a retry cannot overcome: [`AskError::Dead`], [`AskError::SelfAsk`],
/// [`AskError::TooLarge`], [`AskError::TooMany`] and [`AskError::NotEncoded`]. Returns
/// [`AskError::CrashedWhileHandling`] after the third crash, and [`AskError::NoReply`] after the
/// tenth dropped reply.
///
/// A supervised actor of this process that is draining may be restarted, so its `Dead` is retried
/// until it has stopped permanently. The `Dead` of an actor on another node is final.
pub async fn insist<T, A>(ask: impl Fn() -> A) -> Result<T, AskError>
where
    A: IntoFuture<Output = Result<T, AskError>>,
{
    let mut attempt: u32 = 1;
    let mut crashes = 0;
    let mut dropped_replies = 0;
    loop {
        // With a fixed timeout, an actor with a backlog would start every request just before its
        // deadline. No reply would be in time, and the retries would keep the backlog forever.
        let timeout = grown(TIMEOUT_FIRST, TIMEOUT_MAX, 2.0, attempt);
        let context = MessageContext::inherited().unwrap_or_default();
        let context = context.with_criticality(Criticality::Critical);
        let context = context.with_deadline(Instant::now() + timeout);
        let asked = noting_drains(context.scope(async { ask().await })).await;
        let answer = asked.output;

        crashes += u32::from(matches!(answer, Err(AskError::CrashedWhileHandling)));
        dropped_replies += u32::from(matches!(answer, Err(AskError::NoReply)));
        match answer {
            Err(AskError::Dead) if asked.may_restart => {}
            Ok(_) | Err(AskError::Dead | AskError::SelfAsk) => return answer,
            Err(AskError::TooLarge { .. } | AskError::TooMany { .. } | AskError::NotEncoded) => {
                return answer;
            }
            Err(_) if crashes == CRASHES_MAX || dropped_replies == DROPPED_REPLIES_MAX => {
                return answer;
            }
            Err(_) => {}
        }

        sleep(grown(PAUSE_FIRST, PAUSE_MAX, 2.0, attempt)).await;
        attempt = attempt.saturating_add(1);
    }
}
