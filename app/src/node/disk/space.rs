//! Decides when a disk counts as full, and how large its reserve is (sans-I/O).
//!
//! The reserve has two parts. The *work* part is released when the disk is full. The *start* part
//! is released only when the process starts, so it is still there after another program has used
//! up the first.

pub(super) const MIB: u64 = 1 << 20;

/// The size of a file system, and the bytes that are available to this process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Space {
    pub(super) total: u64,
    pub(super) free: u64,
}

impl Space {
    /// Returns whether the disk will soon be full. The alert on the metric fires much earlier.
    pub(super) fn is_low(self) -> bool {
        self.free < (self.total / 10).min(1024 * MIB)
    }
}

/// The sizes of the two parts of the reserve, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Parts {
    pub(super) start: u64,
    pub(super) work: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Plan {
    /// Give the reserve these sizes.
    Keep(Parts),
    /// Release the work part until this many bytes are free.
    Release { needed: u64 },
}

/// The thresholds for one disk, in bytes. They are smaller on a small disk.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The disk is full with less free space than this.
    pub(super) floor: u64,
    pub(super) start: u64,
    pub(super) work_max: u64,
}

impl Limits {
    pub(super) fn of(total: u64, reserve_max: u64) -> Self {
        let reserve = reserve_max.min(total / 4);
        let start = (16 * MIB).min(reserve / 3);
        Self {
            floor: (8 * MIB).min(total / 16),
            start,
            work_max: reserve - start,
        }
    }

    /// Returns the next step, for a directory with `data` bytes and the reserve `held`.
    pub(super) fn plan(self, free: u64, data: u64, held: Parts, is_released: bool) -> Plan {
        // Compaction copies live data, so a small app needs only a small reserve.
        let work = (data + 1).next_multiple_of(16 * MIB).min(self.work_max);
        let start = self.start;
        let needed = 2 * self.floor + work + start.saturating_sub(held.start);
        if free < self.floor || is_released && free < needed {
            return Plan::Release { needed };
        }
        if is_released {
            return Plan::Keep(Parts { start, work });
        }
        // Growing the reserve must not be what fills the disk.
        let all = held.start + held.work;
        let affordable = all.max((all + free.saturating_sub(2 * self.floor)) / 2);
        let start = start.min(affordable);
        let work = work.min(affordable - start);
        Plan::Keep(Parts { start, work })
    }
}

/// Returns the length of log files on a disk of `total` bytes.
pub(super) fn file_length(total: u64) -> u64 {
    (total / 32).min(64 * MIB)
}
