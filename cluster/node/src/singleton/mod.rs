//! Cluster singletons: work that runs on one member at a time, and fails over to another.
//!
//! A *candidate* is a node that has a [`SingletonElection`] for the singleton, and the configured
//! role. The **oldest** candidate, which is the one with the smallest boot, starts the work and
//! becomes the *holder*. A holder keeps the singleton even if an older candidate appears. It moves
//! when its holder leaves, resigns, is declared down or is
//! [cut off](crate::membership::Metadata::is_cut_off). The election tells the application when to
//! start and stop the work. A node starts no work before it has [joined](crate::Node::joined).
//!
//! # Guarantees
//!
//! A singleton does not move when its holder is *unreachable*. It moves when the holder is *down*,
//! which is decided by the partition policy, an operator or a leave.
//!
//! A node holds work only while it is in *contact*: a majority of the members and a majority of the
//! [seeds](crate::NodeConfig::seeds) have responded within the [`contact`](SingletonConfig::contact)
//! period. A holder that loses contact stops its work, and kills it before the
//! [`margin`](SingletonConfig::margin) ends. A successor needs contact too, and waits for the margin
//! after the old holder was declared down.
//!
//! So two holders never run at the same time, whichever nodes start, stop, crash or are cut off,
//! under these conditions:
//!
//! * All nodes have the same seeds, which are at least three or else all nodes.
//! * The old holder is not paused, for example by `SIGSTOP` or a suspended machine, when it should
//!   stop, and its work reaches an `await`. A holder that resumes later asks whether it was declared
//!   down, and stops unless it gets a denial within one interval between checks.
//! * No firewall rejects connections to a seed that starts while [most seeds are
//!   stopped](self#the-seeds).
//!
//! In a cluster that has never had more than its two seeds, neither member has a majority, so the
//! holder continues. The operator [configures](crate::partition::OfTwo) which member survives.
//!
//! Outside these conditions, two holders can run for a while. Every term therefore has an
//! [epoch](Term::epoch), and a store that rejects writes with a stale epoch is safe from the old
//! holder. An epoch is the holder's wall-clock time, or one more than the greatest epoch that it
//! knows. Holders gossip their epochs. So epochs increase even with wrong clocks, unless a holder
//! has missed an earlier epoch and its clock is behind.
//!
//! # Exclusive singletons
//!
//! For a stronger guarantee, give the singleton a [lease](SingletonConfig::exclusive). The oldest
//! member acquires the lease before it starts. It stops the work before the lease can be granted to
//! another member, whatever membership or the lease provider report. If the oldest member cannot
//! reach the provider, a younger member acquires the lease after a delay and stands in.
//!
//! One risk remains: a process that is paused in the middle of its work. It stops at its first
//! check after it resumes. Until then, only its [fencing token](Term::token), which is guaranteed
//! to increase, protects a resource.
//!
//! # Design
//!
//! Choosing the oldest member needs no voting: every member sees who it is.
//!
//! The holder stops itself because an isolated member is slow to detect the loss of the others.
//! No member confirms its suspicions, and Lifeguard makes it doubt itself first. A margin that
//! covered this delay would slow down every failover. In contrast, a holder knows immediately
//! whether a majority responds, and its own clock bounds how long it can be wrong.
//!
#![doc = include_str!("../../docs/singletons.md")]

pub(crate) mod candidates;
mod claim;
mod config;
mod election;
pub(crate) mod elections;
mod line;
mod machine;
mod quorum_contact;
mod reserve;
mod vacancy;

pub use config::SingletonConfig;
pub use election::SingletonElection;
pub(crate) use elections::Elections;
pub(crate) use machine::age;
pub use machine::{SingletonCommand, Term};
// Internal API for the simulation.
#[doc(hidden)]
pub use machine::{Machine, Voter};
#[doc(hidden)]
pub use quorum_contact::QuorumContact;
