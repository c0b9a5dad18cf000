//! The systems that are compared, behind one small trait.

use std::str::FromStr;
use std::time::Duration;

use treewarden_cluster::membership::{Config, Lifeguard, MemberInfo};

pub(crate) mod foca;
pub(crate) mod treewarden;

/// The alpha value used in the Lifeguard paper (Dadgar, Phillips and Currey 2018, section V).
const PAPER_ALPHA: f64 = 5.0;

/// A report by a member. Members are identified by number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum News {
    /// The member with this number is considered failed: unreachable in Treewarden, down in foca.
    Lost(usize),
}

/// One member of one system, as a sans-I/O state machine.
pub(crate) trait Member {
    fn join(&mut self, now: Duration, seed: usize);
    /// Returns this member's entry for other members' views, if the system can preload them.
    fn info(&self) -> Option<MemberInfo> {
        None
    }
    /// Preloads this member's view with `members`.
    fn take_over(&mut self, _now: Duration, _members: &[MemberInfo]) {}
    fn handle_packet(&mut self, now: Duration, from: usize, bytes: &[u8]);
    fn handle_timeout(&mut self, now: Duration);
    fn poll_timeout(&self) -> Option<Duration>;
    fn poll_transmit(&mut self) -> Option<(usize, Vec<u8>)>;
    /// Returns a requested stream exchange: the peer, the first packet, and its time limit.
    fn poll_call(&mut self) -> Option<(usize, Vec<u8>, Duration)> {
        None
    }
    /// Handles a packet from a stream, and returns the responses to send on that stream.
    fn handle_stream(&mut self, _now: Duration, _from: usize, _bytes: &[u8]) -> Vec<Vec<u8>> {
        Vec::new()
    }
    fn poll_news(&mut self) -> Option<News>;
    /// Breaks down the size of one of this system's packets by purpose.
    fn split(&self, bytes: &[u8]) -> Vec<(&'static str, usize)>;
    /// Returns how many members this member considers alive, including itself.
    fn live_count(&self) -> usize;
}

/// A system under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    Treewarden,
    /// Plain SWIM as the Lifeguard paper measured it: no Lifeguard extensions, and the paper's
    /// alpha.
    Swim,
    /// Treewarden's settings without the Lifeguard extensions.
    Bare,
    LhaProbe,
    LhaSuspicion,
    Buddy,
    Foca,
    /// Treewarden with its preset for one machine.
    Local,
    /// Treewarden with its preset for wide-area networks.
    Wan,
}

impl System {
    pub(crate) const ALL: [Self; 7] = [
        Self::Treewarden,
        Self::Swim,
        Self::Bare,
        Self::LhaProbe,
        Self::LhaSuspicion,
        Self::Buddy,
        Self::Foca,
    ];
    /// The systems for experiments that do not compare individual Lifeguard extensions.
    pub(crate) const MAIN: [Self; 3] = [Self::Treewarden, Self::Swim, Self::Foca];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Treewarden => "treewarden",
            Self::Swim => "swim",
            Self::Bare => "bare",
            Self::LhaProbe => "lha-probe",
            Self::LhaSuspicion => "lha-suspicion",
            Self::Buddy => "buddy",
            Self::Foca => "foca",
            Self::Local => "treewarden-local",
            Self::Wan => "treewarden-wan",
        }
    }

    /// Returns the enabled Lifeguard extensions, or `None` for foca.
    fn lifeguard(self) -> Option<Lifeguard> {
        let mut lifeguard = Lifeguard::NONE;
        match self {
            Self::Treewarden | Self::Local | Self::Wan => lifeguard = Lifeguard::ALL,
            Self::Swim | Self::Bare => {}
            Self::LhaProbe => lifeguard.local_health = true,
            Self::LhaSuspicion => lifeguard.dynamic_suspicion = true,
            Self::Buddy => lifeguard.buddy = true,
            Self::Foca => return None,
        }
        Some(lifeguard)
    }

    /// Creates a member of a cluster of `nodes` members.
    pub(crate) fn member(
        self,
        now: Duration,
        index: usize,
        nodes: usize,
        seed: u64,
    ) -> Box<dyn Member> {
        let mut config = match self {
            Self::Local => Config::local(),
            Self::Wan => Config::wan(),
            _ => Config::lan(),
        };
        if matches!(self, Self::Swim) {
            config.suspicion_alpha = PAPER_ALPHA;
        }
        match self.lifeguard() {
            Some(lifeguard) => {
                config.lifeguard = lifeguard;
                Box::new(treewarden::TreewardenMember::new(now, index, config, seed))
            }
            None => Box::new(foca::FocaMember::new(now, index, nodes, seed)),
        }
    }
}

impl FromStr for System {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL
            .into_iter()
            .chain([Self::Local, Self::Wan])
            .find(|system| system.name() == text)
            .ok_or_else(|| format!("unknown system {text:?}"))
    }
}
