//! Claims about the state of a boot, and their precedence.
//!
//! Claims about one name form a lattice, so the result does not depend on their order of arrival:
//!
//! 1. A greater boot beats a smaller one.
//! 2. For one boot, *down* beats everything and is terminal.
//! 3. Otherwise the greater incarnation wins. Only the subject increases its incarnation, which is
//!    how it refutes a claim.
//! 4. At equal incarnations, unreachable beats suspect, and suspect beats alive (SWIM, section 4.2,
//!    with "unreachable" in place of "confirm").
//!
//! A member that receives *unreachable* treats it as *suspect* until the minimum suspicion timeout
//! has passed locally. Otherwise one member with a bad connection could impose its verdict on all.

use std::fmt;
use std::sync::Arc;

use super::identity::{BootUid, NodeName};
use super::metadata::Record;

/// The greatest valid incarnation. Greater ones are rejected, so that a suspected member can always
/// refute with a higher number.
pub(crate) const INCARNATION_MAX: u64 = 1 << 48;

/// The reason why a boot is permanently down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum DownReason {
    /// The member left the cluster.
    Left,
    /// The partition policy declared the member down after it was unreachable.
    Policy,
    /// An operator or a program declared the member down.
    Operator,
    /// A newer process with the same name has appeared.
    Replaced,
}

/// A statement about one incarnation of a boot, with its author.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claim {
    /// The member responds.
    Alive,
    /// A probe by `accuser` got no response.
    Suspect {
        /// The member that probed.
        accuser: NodeName,
    },
    /// A suspicion was not refuted in time. It can still be refuted.
    Unreachable {
        /// The member on which the suspicion timed out.
        accuser: NodeName,
    },
    /// The boot is permanently down.
    Down {
        /// The reason.
        reason: DownReason,
        /// The member that decided.
        decider: NodeName,
    },
}

/// The state of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum State {
    /// The member responds, as far as is known.
    Alive,
    /// The member did not respond to a probe, and has time to refute the suspicion.
    Suspect,
    /// The member did not refute a suspicion in time. It returns if it refutes later.
    Unreachable,
    /// The member never returns under this boot.
    Down(DownReason),
}

impl State {
    /// Returns whether the member counts as working, which means alive or suspect.
    pub fn is_reachable(self) -> bool {
        matches!(self, Self::Alive | Self::Suspect)
    }

    /// Returns whether the member is down.
    pub fn is_down(self) -> bool {
        matches!(self, Self::Down(_))
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Alive => write!(f, "alive"),
            Self::Suspect => write!(f, "suspect"),
            Self::Unreachable => write!(f, "unreachable"),
            Self::Down(reason) => write!(f, "down ({reason:?})"),
        }
    }
}

impl Claim {
    /// Returns the claimed state.
    pub fn state(&self) -> State {
        match self {
            Self::Alive => State::Alive,
            Self::Suspect { .. } => State::Suspect,
            Self::Unreachable { .. } => State::Unreachable,
            Self::Down { reason, .. } => State::Down(*reason),
        }
    }

    fn rank(&self) -> u8 {
        match self {
            Self::Alive => 0,
            Self::Suspect { .. } => 1,
            Self::Unreachable { .. } => 2,
            Self::Down { .. } => 3,
        }
    }

    /// Returns whether this claim at `incarnation` overrides `held` at `held_incarnation`. Both
    /// must be about the same boot.
    pub fn beats(&self, incarnation: u64, held: &Self, held_incarnation: u64) -> bool {
        match (self, held) {
            (_, Self::Down { .. }) => false,
            (Self::Down { .. }, _) => true,
            _ => (incarnation, self.rank()) > (held_incarnation, held.rank()),
        }
    }
}

/// A gossiped claim about a boot, with the boot's record if the receiver may lack it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// The name of the member that the claim is about.
    pub name: NodeName,
    /// The boot of that member.
    pub boot: BootUid,
    /// The incarnation number, which only that member increases.
    pub incarnation: u64,
    /// The claim.
    pub claim: Claim,
    /// The member's address and metadata, if they are included.
    pub record: Option<Arc<Record>>,
    /// Trailing bytes from a newer protocol version. They are forwarded without being parsed.
    pub unknown: Box<[u8]>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn who(name: &str) -> NodeName {
        NodeName::new(name).unwrap()
    }

    #[test]
    fn which_claim_wins_about_one_boot() {
        let alive = Claim::Alive;
        let suspect = Claim::Suspect { accuser: who("b") };
        let unreachable = Claim::Unreachable { accuser: who("b") };
        let down = Claim::Down {
            reason: DownReason::Policy,
            decider: who("b"),
        };
        let check = |new: (&Claim, u64), held: (&Claim, u64), wins| {
            assert_eq!(
                new.0.beats(new.1, held.0, held.1),
                wins,
                "{new:?} against {held:?}"
            );
        };
        check((&alive, 1), (&alive, 0), true);
        check((&alive, 0), (&alive, 0), false);
        check((&suspect, 0), (&alive, 0), true);
        check((&suspect, 0), (&alive, 1), false);
        check((&alive, 1), (&suspect, 0), true);
        check((&unreachable, 0), (&suspect, 0), true);
        check((&suspect, 0), (&unreachable, 0), false);
        check((&suspect, 1), (&unreachable, 0), true);
        check((&alive, 1), (&unreachable, 0), true);
        check((&down, 0), (&alive, 9), true);
        check((&alive, 9), (&down, 0), false);
        check((&down, 9), (&down, 0), false);
    }
}
