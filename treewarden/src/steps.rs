//! Operations of several steps, as an order whose goods are reserved, paid and settled. They must not stay half done when whoever asked for them goes away,
//! or when an actor has no room for a moment.
//!
#![cfg_attr(feature = "macros", doc = "```")]
#![cfg_attr(not(feature = "macros"), doc = "```ignore")]
//! use treewarden::{prelude::*, steps};
//!
//! # struct Books;
//! #[treewarden::actor]
//! impl Books {
//!     /// Doing it again changes nothing.
//!     #[ask]
//!     fn settle(&mut self, order: u64) {
//!         # let _ = order;
//!     }
//! }
//!
//! async fn pay(books: BooksClient, order: u64) -> Result<(), AskError> {
//!     // .. the card is charged: from here on there is no way back
//!     steps::insist(|| books.settle(order)).await
//! }
//!
//! /// A handler of a web server, which is dropped when the client hangs up.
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
use treewarden_runtime::{AskError, Criticality, MessageContext};

/// How long [`insist`] waits for an answer.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(1);
/// How long it waits before it asks again: at first, and at most.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));
/// A request that crashes its actor again and again would end the tree in the end.
const CRASHES_MAX: u32 = 3;

/// Goes on with `work` to its end, also if this future is dropped. Asks in it inherit deadline, criticality, request id and trace.
///
/// It ends with the process: whoever stops the tree stops what began it first, and waits for it.
///
/// # Errors
///
/// [`AskError::CrashedWhileHandling`] if it panics.
pub async fn finish<T>(work: impl Future<Output = T> + Send + 'static) -> Result<T, AskError>
where
    T: Send + 'static,
{
    let context = MessageContext::inherited().unwrap_or_default();
    let work = tokio::spawn(context.scope(work));
    work.await.map_err(|_| AskError::CrashedWhileHandling)
}

/// Asks again and again until there is an answer, for a step that must be done however busy everybody is, and whatever the deadline of the request was: each
/// attempt has a second, and is critical. It may be handled several times, so doing it again must change nothing.
///
/// # Errors
///
/// If there will be no answer: [`AskError::Dead`]; [`AskError::SelfAsk`]; [`AskError::CrashedWhileHandling`], if that has happened three times.
/// A request that the actor rejects, for example as [too large](AskError::TooLarge), is not repeated.
pub async fn insist<T, A>(ask: impl Fn() -> A) -> Result<T, AskError>
where
    A: IntoFuture<Output = Result<T, AskError>>,
{
    let ((mut pause, pause_max), mut crashes) = (PAUSES, 0);
    loop {
        let context = MessageContext::inherited().unwrap_or_default();
        let context = context.with_criticality(Criticality::Critical);
        let context = context.with_deadline(Instant::now() + ANSWER_TIME_MAX);
        let answer = context.scope(async { ask().await }).await;
        crashes += u32::from(matches!(answer, Err(AskError::CrashedWhileHandling)));
        match answer {
            Ok(_) | Err(AskError::Dead | AskError::SelfAsk) => return answer,
            Err(AskError::TooLarge { .. } | AskError::TooMany { .. } | AskError::NotEncoded) => {
                return answer;
            }
            Err(_) if crashes == CRASHES_MAX => return answer,
            Err(_) => {}
        }
        sleep(pause).await;
        pause = (2 * pause).min(pause_max);
    }
}
