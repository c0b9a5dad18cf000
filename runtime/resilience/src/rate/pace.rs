//! A virtual clock that lets a rate limit be changed while it is in use.
//!
//! All state of a rate limit is expressed in time: the permits taken, and the turns of waiting
//! callers. A rate change therefore changes only the speed of this clock. Every caller keeps its
//! position, and nothing has to be recomputed.

/// The speed of a rate's virtual clock, and when it was set. Times are in nanoseconds since the
/// rate's epoch.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Pace {
    since_ns: u64,
    /// The virtual time at `since_ns`.
    own_ns: u64,
    speed: f64,
}

impl Pace {
    /// The pace at which virtual time equals real time.
    pub(super) const USUAL: Pace = Pace {
        since_ns: 0,
        own_ns: 0,
        speed: 1.0,
    };

    /// Returns the speed relative to real time.
    pub(super) fn speed(&self) -> f64 {
        self.speed
    }

    /// Returns a clock that continues from `now_ns` at another speed.
    #[must_use]
    pub(super) fn change(&self, speed: f64, now_ns: u64) -> Self {
        let own_ns = self.own_time(now_ns);
        Pace {
            since_ns: now_ns.max(self.since_ns),
            own_ns,
            speed,
        }
    }

    /// Converts a real time to virtual time, which never goes back.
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

    /// Converts a real duration to a virtual one. The cast saturates.
    pub(super) fn own_length(&self, ns: u64) -> u64 {
        if self.speed == 1.0 {
            ns
        } else {
            (ns as f64 * self.speed) as u64
        }
    }

    /// Converts a virtual duration to a real one, rounding up.
    pub(super) fn length(&self, own_ns: u64) -> u64 {
        if self.speed == 1.0 {
            return own_ns;
        }

        // The division can round down, and a caller that has waited this long must be due.
        let mut ns = (own_ns as f64 / self.speed).ceil() as u64;
        while ns < u64::MAX && self.own_length(ns) < own_ns {
            ns += 1;
        }
        ns
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn virtual_clock_is_continuous_across_speed_changes() {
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
