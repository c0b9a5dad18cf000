//! A limit that is changed while it is in use. Pure.
//!
//! All that a rate knows is counted in time: what is taken, who waits, for how long. So not that is changed, but how fast the clock goes by which it
//! is counted. Nobody loses a place, and nothing has to be worked out anew.

/// How fast time passes for a rate, since when. All in nanoseconds since its epoch.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Pace {
    since_ns: u64,
    /// What its own clock said then.
    own_ns: u64,
    speed: f64,
}

impl Pace {
    /// As everywhere.
    pub(super) const USUAL: Pace = Pace {
        since_ns: 0,
        own_ns: 0,
        speed: 1.0,
    };

    /// Times faster than usual.
    pub(super) fn speed(&self) -> f64 {
        self.speed
    }

    /// The same clock with another speed from now on.
    #[must_use]
    pub(super) fn change(&self, speed: f64, now_ns: u64) -> Self {
        let own_ns = self.own_time(now_ns);
        Pace {
            since_ns: now_ns,
            own_ns,
            speed,
        }
    }

    /// What its clock says. It never goes back.
    pub(super) fn own_time(&self, now_ns: u64) -> u64 {
        let since_ns = now_ns.saturating_sub(self.since_ns);
        self.own_ns.saturating_add(self.own_length(since_ns))
    }

    /// Returns the real time at which the paced clock reaches `own_ns`.
    #[cfg(any(feature = "tokio", test))]
    pub(super) fn time(&self, own_ns: u64) -> u64 {
        let since_ns = self.length(own_ns.saturating_sub(self.own_ns));
        self.since_ns.saturating_add(since_ns)
    }

    /// How long its clock takes for this. Casts stop at their bounds.
    pub(super) fn own_length(&self, ns: u64) -> u64 {
        match self.speed == 1.0 {
            true => ns,
            false => (ns as f64 * self.speed) as u64,
        }
    }

    /// How long that is, never too short.
    pub(super) fn length(&self, own_ns: u64) -> u64 {
        match self.speed == 1.0 {
            true => own_ns,
            false => (own_ns as f64 / self.speed).ceil() as u64,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_goes_on_from_where_it_was_and_tells_when_to_come() {
        let fast = Pace::USUAL.change(4.0, 1000);
        assert_eq!(fast.own_time(1500), 3000);
        let slow = fast.change(0.5, 1500);
        assert_eq!(slow.own_time(1500), 3000);
        assert_eq!(slow.own_time(1700), 3100);
        assert_eq!(slow.own_time(10), 3000, "it never goes back");
        assert_eq!(slow.time(3100), 1700);
        assert_eq!((slow.length(3), slow.own_length(u64::MAX)), (6, 1 << 63));
    }
}
