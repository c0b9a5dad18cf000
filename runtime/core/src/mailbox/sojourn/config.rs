//! [`Shedding`]: the choice of discipline, with its target and interval.

use std::time::Duration;

use treewarden_base::duration::capped;

/// The load-shedding policy of a mailbox that receives more than its actor can handle. See
/// [`Mailbox::shed`](crate::Mailbox::shed).
///
/// [The book](https://github.com/treewarden/treewarden/blob/main/docs/concepts/overload.md)
/// compares the policies.
///
/// ```
/// # use std::time::Duration;
/// # use futures_util::future::join_all;
/// # use treewarden_runtime::{Actor, AskError, Context, Failure, Reply, SpawnOptions, System};
/// use treewarden_runtime::{Mailbox, Shedding};
/// # struct Server;
/// # struct Request(Reply<()>);
/// # impl Actor for Server {
/// #     type Msg = Request;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, Request(reply): Request, _: &mut Context<Self>) -> Result<(), Failure> {
/// #         tokio::time::sleep(Duration::from_millis(10)).await;
/// #         reply.send(());
/// #         Ok(())
/// #     }
/// # }
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
///
/// let mailbox = Mailbox::bounded(4096).shed(Shedding::adaptive());
/// let server = system.spawn_with(SpawnOptions::new().mailbox(mailbox), Server)?;
///
/// // Each request takes 10 ms. The burst fits into the mailbox, but most of it waits too long.
/// let replies = join_all((0..100).map(|_| server.ask(Request))).await;
/// assert!(replies[0].is_ok());
/// assert!(matches!(replies[50], Err(AskError::Shed)));
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../../docs/shedding.md")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Shedding {
    pub(super) discipline: Discipline,
    pub(super) target: Duration,
    pub(super) interval: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Discipline {
    Codel,
    Adaptive,
}

impl Shedding {
    /// The default target for the queueing delay of a healthy queue (RFC 8289, section 4.3).
    const DEFAULT_TARGET: Duration = Duration::from_millis(5);
    /// The default interval for which the target may be exceeded (RFC 8289, section 4.4).
    const DEFAULT_INTERVAL: Duration = Duration::from_millis(100);

    /// Creates the recommended policy for a service under open-loop load, with deadlines and
    /// criticality classes.
    ///
    /// Each class of [`Criticality`](crate::Criticality) has a queue of its own. The more critical
    /// queue is served first, always. A queue is *congested* when its oldest message has waited
    /// longer than the target for a whole interval. Any other queue is served in the order of
    /// arrival. In a congested queue:
    ///
    /// - the newest message is served first (its sender still waits for it),
    /// - messages that have waited longer than half the interval are shed (so their senders are
    ///   notified before their deadlines),
    /// - messages of every *less* critical class are refused on arrival: they would not be reached.
    ///
    /// A full mailbox sheds the oldest message of the least critical class below that of the new
    /// message. If there is none and the new message's queue is congested, the new message replaces
    /// the oldest one in that queue. Otherwise it is refused.
    ///
    /// A sender's messages of one class stay in order while that class is not congested. Monitor
    /// messages come before all others. Timer messages and pulled work come next, but if they
    /// follow each other without a gap, the other queued messages are served in between.
    ///
    /// Source: the detection of CoDel (RFC 8289); "controlled delay" and "adaptive LIFO" in Maurer,
    /// "Fail at Scale" (ACM Queue 13:8, 2015); criticality in "Site Reliability Engineering",
    /// chapter 21.
    pub fn adaptive() -> Self {
        Self::of(Discipline::Adaptive)
    }

    /// Creates the standard CoDel policy, for senders that slow down when they are refused.
    ///
    /// Messages are served in arrival order. Once every message has exceeded the target for a whole
    /// interval, one is shed, and the shedding rate increases while that lasts. Criticality is
    /// ignored. A full mailbox refuses new messages.
    ///
    /// Source: RFC 8289, section 5, with the parts that concern packets left out.
    pub fn codel() -> Self {
        Self::of(Discipline::Codel)
    }

    fn of(discipline: Discipline) -> Self {
        Self {
            discipline,
            target: Self::DEFAULT_TARGET,
            interval: Self::DEFAULT_INTERVAL,
        }
    }

    /// Sets the target queueing delay of a healthy queue. The minimum is one microsecond.
    ///
    /// Choose a few times the duration of a slow handler, so that one slow message does not count
    /// as overload.
    #[must_use]
    pub fn target(mut self, target: Duration) -> Self {
        self.target = capped(target).max(Duration::from_micros(1));
        self
    }

    /// Sets how long the target may be exceeded. The minimum is one microsecond.
    ///
    /// Choose about the deadline of the requests. With [`adaptive`](Self::adaptive), a message
    /// waits in a congested queue for at most half of this interval.
    #[must_use]
    pub fn interval(mut self, interval: Duration) -> Self {
        self.interval = capped(interval).max(Duration::from_micros(1));
        self
    }
}
