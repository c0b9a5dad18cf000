//! Cluster singletons: work that one member does, and another takes over.
//!
//! The **oldest** member with the role does it: the one with the smallest boot. Members that join are younger, so it moves only when its host
//! leaves or is declared down. A pure machine decides, from what membership says; [`SingletonElection`] is the shell around it that an application
//! asks what to do.
//!
//! # What it is worth
//!
//! *Unreachable* moves nothing: only *down* does, and that comes from the partition policy, an operator or a leave. The side that yields in a
//! partition stops its singletons when it goes down; the side that stays waits for [`margin`](SingletonConfig::margin) after it has declared the old
//! host down. And the host does not wait to be told: when for [`contact`](SingletonConfig::contact), which is shorter than the margin, it had no answers
//! from so many others that they are more than half with it, it stops, and begins again only when it is in touch once more and nobody has
//! declared it down. So no two run at the same time, however late either side finds out about the split, as long as
//!
//! * the work stops within what is left of the margin (a quarter of it, less a look each eighth of the margin), and
//! * the old host is not stopped (SIGSTOP, a suspended machine) when it should stop the work. One that wakes up later stops the work at its first
//!   look, and until then two run.
//!
//! In a cluster of two neither is more than half, so there the host goes on; who stays is [said](crate::partition::OfTwo) by the operator.
//!
//! Beyond these bounds two can run for a while. Every term of office has an [epoch](Term::epoch) for whatever can compare it: a store that
//! refuses writes with a lower epoch than it has seen is safe from the old host. An epoch is the wall clock of its host, or one more than the
//! greatest that the host has heard of: hosts tell theirs to all members. So epochs rise although clocks are wrong, unless a host has not heard of an
//! earlier one, and its clock is behind.
//!
//! # Exclusive singletons
//!
//! Whoever can't live with these bounds gives the singleton a [lease](SingletonConfig::exclusive). Then the oldest member is the one who asks for it, and
//! begins with it; it stops the work before the lease can be somebody else's, whatever membership or the provider say. If it can't reach the provider, a
//! younger member that can gets the lease after a while, and stands in. What is left is a process that
//! stood still in the middle of its work: it stops at its first look, and until then only the [token](Term::token) of its term, which is guaranteed to
//! rise, keeps it from doing harm.
//!
//! | file | subject |
//! |---|---|
//! | `machine` | who does the work, by what membership says; pure |
//! | `quorum_contact` | whether enough others answer |
//! | `options`, `claim` | the lease of an exclusive singleton |
//! | `reserve` | when somebody asks for it who is not the oldest; pure |
//! | `election` | the shell around them |
//!
//! Which member is the oldest is a matter of clocks, too: one that was started while its clock was behind counts as older than it is, and the work
//! moves there.
//!
//! # Why the oldest, and why it stops by itself
//!
//! The oldest, because that needs no election: every member sees who it is, and new ones never take over. A lone member finds the loss of the others
//! late: nobody confirms its suspicions, and it doubts itself first. A margin that is long enough for that would slow down every failover. Whether
//! enough others answer is known at once, needs no agreement, and the host's own clock bounds how long it can be wrong.

mod claim;
mod election;
mod machine;
mod options;
mod quorum_contact;
mod reserve;

pub(crate) use election::ActiveWork;
pub use election::SingletonElection;
pub use machine::{SingletonCommand, SingletonConfig, Term};
pub use options::SingletonOptions;
// Plumbing, for the simulation.
#[doc(hidden)]
pub use machine::{Machine, Voter};

/// The earlier name of [`SingletonElection`].
#[deprecated(since = "0.1.0", note = "renamed to `SingletonElection`")]
pub type Duty = SingletonElection;

// The earlier name. Not a deprecated type alias: through one, programs could not import the variants.
#[doc(hidden)]
pub use machine::SingletonCommand as Verdict;

#[cfg(test)]
#[expect(unused_imports, reason = "it only has to compile")]
use self::Verdict::Begin as _;
