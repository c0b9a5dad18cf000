//! The configurable fields of supervisors and children: names, bounds and accessors. It does no
//! I/O.

use std::{ops::RangeInclusive, sync::Arc, time::Duration};

use treewarden_base::{
    config::{Error, Place, Section},
    duration,
};

use crate::machine::{Backoff, ChildRole, Shutdown};
use crate::spec::{Child, Supervisor};

/// The upper bound of a count.
const MANY: u64 = 1 << 30;
/// The upper bound of a duration.
const LONG: Duration = Duration::from_secs(30 * 24 * 3600);
const MILLISECOND: Duration = Duration::from_millis(1);
/// The initial restart delay if only the maximum delay is configured.
const DELAY: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Setting {
    Count(u64),
    Time(Duration),
}

impl Setting {
    /// Returns the count, or a duration in milliseconds.
    fn count(self) -> u64 {
        match self {
            Self::Count(count) => count,
            Self::Time(time) => u64::try_from(time.as_millis()).unwrap_or(u64::MAX),
        }
    }

    fn time(self) -> Duration {
        match self {
            Self::Count(ms) => Duration::from_millis(ms),
            Self::Time(time) => time,
        }
    }

    /// Formats the value as TOML.
    pub(super) fn text(self) -> String {
        match self {
            Self::Count(count) => count.to_string(),
            Self::Time(time) => format!("\"{}\"", duration::print(time)),
        }
    }
}

#[derive(Clone, Debug)]
enum Bounds {
    Count(RangeInclusive<u64>),
    Time(RangeInclusive<Duration>),
}

/// A setting of `T`, which is a supervisor or a child.
pub(super) struct Field<T: 'static> {
    pub(super) name: &'static str,
    bounds: Bounds,
    /// The text to show when the setting has no value, such as "no limit".
    pub(super) none: &'static str,
    /// Returns whether the setting applies to this supervisor or child.
    pub(super) is_there: fn(&T) -> bool,
    pub(super) get: fn(&T) -> Option<Setting>,
    pub(super) set: fn(&mut T, Setting),
}

/// The number of identical children. It applies only while a supervisor is being built.
pub(super) const WORKERS: &str = "workers";

pub(super) static OF_SUPERVISOR: [Field<Supervisor>; 4] = [
    Field {
        name: WORKERS,
        bounds: Bounds::Count(1..=4096),
        none: "",
        is_there: |supervisor| supervisor.equal.is_some(),
        get: |supervisor| Some(Setting::Count(supervisor.size() as u64)),
        set: |supervisor, workers| {
            supervisor.set_size(usize::try_from(workers.count()).unwrap_or(usize::MAX));
        },
    },
    Field {
        name: "restarts",
        bounds: Bounds::Count(0..=1_000_000),
        none: "one for each child",
        is_there: |_| true,
        get: |Supervisor { flags, .. }| {
            (!flags.intensity_grows).then_some(Setting::Count(flags.intensity.limit.into()))
        },
        set: |supervisor, restarts| {
            supervisor.flags.intensity_grows = false;
            supervisor.flags.intensity.limit = u32::try_from(restarts.count()).unwrap_or(u32::MAX);
        },
    },
    Field {
        name: "within",
        bounds: Bounds::Time(MILLISECOND..=LONG),
        none: "",
        is_there: |_| true,
        get: |supervisor| Some(Setting::Time(supervisor.flags.intensity.period)),
        set: |supervisor, period| supervisor.flags.intensity.period = period.time(),
    },
    Field {
        name: "children_max",
        bounds: Bounds::Count(1..=MANY),
        none: "no limit",
        is_there: |_| true,
        get: |supervisor| Some(Setting::Count(supervisor.flags.children_max? as u64)),
        set: |supervisor, most| {
            supervisor.flags.children_max = usize::try_from(most.count()).ok();
        },
    },
];

pub(super) static OF_CHILD: [Field<Child>; 5] = [
    Field {
        name: "mailbox",
        bounds: Bounds::Count(1..=MANY),
        none: "unbounded",
        is_there: |child| child.options.has_mailbox,
        get: |child| Some(Setting::Count(child.options.mailbox.capacity()? as u64)),
        set: |child, capacity| {
            let capacity = usize::try_from(capacity.count()).unwrap_or(usize::MAX);
            child.options.mailbox = child.options.mailbox.clone().with_capacity(capacity);
        },
    },
    Field {
        name: "shutdown",
        bounds: Bounds::Time(Duration::ZERO..=LONG),
        none: "no limit",
        is_there: |_| true,
        get: |child| match child.spec.shutdown {
            Shutdown::BrutalKill => Some(Setting::Time(Duration::ZERO)),
            Shutdown::Timeout(time) => Some(Setting::Time(time)),
            Shutdown::Infinity => None,
        },
        set: |child, time| child.spec.set_shutdown(Shutdown::Timeout(time.time())),
    },
    Field {
        name: "start_timeout",
        bounds: Bounds::Time(MILLISECOND..=LONG),
        none: "no limit",
        is_there: |_| true,
        get: |child| Some(Setting::Time(child.spec.start_timeout?)),
        set: |child, time| child.spec.start_timeout = Some(time.time()),
    },
    Field {
        name: "restart_delay",
        bounds: Bounds::Time(Duration::ZERO..=LONG),
        none: "none",
        is_there: |_| true,
        get: |child| Some(Setting::Time(child.spec.backoff.as_ref()?.first)),
        set: |child, delay| {
            let first = delay.time();
            let cap = child.spec.backoff.as_ref().map_or(first, |was| was.cap);
            delay_restarts(child, first, cap.max(first));
        },
    },
    Field {
        name: "restart_delay_max",
        bounds: Bounds::Time(Duration::ZERO..=LONG),
        none: "the same as restart_delay",
        is_there: |_| true,
        get: |child| Some(Setting::Time(child.spec.backoff.as_ref()?.cap)),
        set: |child, delay| {
            let cap = delay.time();
            let first = child.spec.backoff.as_ref().map_or(DELAY, |was| was.first);
            delay_restarts(child, first.min(cap), cap);
        },
    },
];

/// Sets the first and the maximum restart delay, and keeps the program's other backoff parameters.
fn delay_restarts(child: &mut Child, first: Duration, cap: Duration) {
    let backoff = match child.spec.backoff.as_deref() {
        Some(was) => Backoff {
            first,
            cap,
            // The default follows the cap. Another value is the program's choice.
            reset_after: if was.reset_after == was.cap.saturating_mul(2) {
                was.reset_after.max(cap.saturating_mul(2))
            } else {
                was.reset_after
            },
            ..*was
        },
        None => Backoff::exponential(first, cap),
    };
    child.spec.backoff = Some(Arc::new(backoff));
}

/// Describes the kind of child, for errors about a setting that it does not have.
pub(super) fn kind_of(child: &Child) -> &'static str {
    match child.spec.role {
        ChildRole::Supervisor => "a supervisor",
        ChildRole::Worker if child.options.has_mailbox => "an actor",
        ChildRole::Worker => "a task",
    }
}

/// Reads the settings of one path, and rejects unknown fields.
pub(super) fn read(section: &mut Section) -> Result<Vec<(&'static str, Setting, Place)>, Error> {
    let of_supervisor = OF_SUPERVISOR
        .iter()
        .map(|field| (field.name, &field.bounds));
    let of_child = OF_CHILD.iter().map(|field| (field.name, &field.bounds));
    let mut settings = Vec::new();
    for (name, bounds) in of_supervisor.chain(of_child) {
        let setting = match bounds.clone() {
            Bounds::Count(bounds) => section.integer(name, bounds)?.map(Setting::Count),
            Bounds::Time(bounds) => section.duration(name, bounds)?.map(Setting::Time),
        };
        if let Some((setting, field)) = setting.zip(section.field(name)) {
            settings.push((name, setting, field.place.clone()));
        }
    }
    section.finish()?;
    Ok(settings)
}
