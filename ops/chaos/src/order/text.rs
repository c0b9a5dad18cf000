//! Formats an order as a line that can be parsed again.

use std::fmt::{self, Display, Formatter};

use super::{Children, DiskEffect, Fault, LinkEffect, MessageEffect, Order, Way, Which};
use crate::fields::{in_words, quoted};

impl Display for Order {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.fault)?;
        if !self.lasts.is_zero() {
            write!(f, " for={}", in_words(self.lasts))?;
        }
        if self.may_hit_last {
            f.write_str(" last=true")?;
        }
        if self.seed != 0 {
            write!(f, " seed={}", self.seed)?;
        }
        match &self.run {
            Some(run) => write!(f, " run={}", quoted(run)),
            None => Ok(()),
        }
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())?;

        match self {
            Self::Crash { children, every } => {
                write!(f, "{children}")?;
                match every {
                    Some(every) => write!(f, " every={}", in_words(*every)),
                    None => Ok(()),
                }
            }

            Self::Messages {
                children,
                which,
                effect,
            } => {
                write!(f, "{children}")?;
                if let MessageEffect::Slow(by) = effect {
                    write!(f, " by={}", in_words(*by))?;
                }
                write!(f, "{which}")
            }

            Self::Link {
                member,
                way,
                effect,
            } => {
                write!(f, " member={}", quoted(member))?;
                // `both` is the default, and the parser accepts `way` only for a cut. A node
                // can delay or throttle only its outgoing traffic.
                match (effect, way) {
                    (LinkEffect::Cut, Way::Both) => Ok(()),
                    (LinkEffect::Cut, Way::In) => f.write_str(" way=in"),
                    (LinkEffect::Cut, Way::Out) => f.write_str(" way=out"),
                    (LinkEffect::Lag(by), _) => write!(f, " by={}", in_words(*by)),
                    (LinkEffect::Throttle(rate), _) => write!(f, " bytes_per_second={rate}"),
                }
            }

            Self::Disk { name, effect } => {
                write!(f, " name={}", quoted(name))?;
                match effect {
                    DiskEffect::Slow(by) => write!(f, " by={}", in_words(*by)),
                    DiskEffect::Full | DiskEffect::Fails => Ok(()),
                }
            }

            Self::Breaker { name } | Self::Own { name } => write!(f, " name={}", quoted(name)),
            Self::Clock { by, is_ahead } => {
                let direction = if *is_ahead { "ahead" } else { "behind" };
                write!(f, " {direction}={}", in_words(*by))
            }
            Self::Cpu { threads } | Self::Workers { threads } => write!(f, " threads={threads}"),
            Self::Memory { mebibytes } => write!(f, " mebibytes={mebibytes}"),
            Self::Pause | Self::Kill => Ok(()),
        }
    }
}

impl Display for Children {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, " path={}", quoted(&self.pattern.to_string()))?;
        match self.share {
            Some(share) => write!(f, " share={share}"),
            None => Ok(()),
        }
    }
}

impl Display for Which {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if self.part < 1.0 {
            write!(f, " messages={}", self.part)?;
        }
        if let Some(label) = &self.label {
            write!(f, " label={}", quoted(label))?;
        }
        match &self.trace {
            Some(trace) => write!(f, " trace={trace}"),
            None => Ok(()),
        }
    }
}
