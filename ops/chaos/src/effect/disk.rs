//! Makes stores slow, full or broken. A wrapped storage calls [`Disk::write`] before each change,
//! which applies the fault.

use std::{
    collections::BTreeMap,
    sync::{Arc, Condvar, Mutex, PoisonError},
    time::Instant,
};

use treewarden_base::sync::MutexExt;

use super::{Effect, EffectCounter, Plan};
use crate::order::DiskEffect;

/// The disks that faults can target, by the names under which the program registered them.
#[derive(Default)]
pub(crate) struct Disks(Mutex<BTreeMap<String, Arc<Disk>>>);

/// The fault state of one disk.
#[derive(Default)]
pub(crate) struct Disk {
    fault: Mutex<Option<(DiskEffect, EffectCounter)>>,
    changed: Condvar,
}

/// The reason why a write is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(not(feature = "persistence"), allow(dead_code))]
pub(crate) enum DiskRefusal {
    Full,
    Failed,
}

impl Disks {
    #[cfg_attr(not(feature = "persistence"), allow(dead_code))]
    pub(crate) fn of(&self, name: &str) -> Arc<Disk> {
        let mut disks = self.0.locked();
        disks.entry(name.to_owned()).or_default().clone()
    }

    pub(crate) fn plan(&self, name: &str, effect: DiskEffect) -> Result<Plan, String> {
        let disks = self.0.locked();
        let Some(disk) = disks.get(name).cloned() else {
            let known: Vec<_> = disks.keys().map(String::as_str).collect();
            let known = match known.len() {
                0 => "none was given to `Chaos::storage`".into(),
                _ => format!("there are {}", known.join(", ")),
            };
            return Err(format!("no disk is called {name:?}; {known}"));
        };
        if disk.fault.locked().is_some() {
            return Err(format!("a fault is already active on the disk {name:?}"));
        }
        let text = match effect {
            DiskEffect::Slow(_) => "slows down the disk",
            DiskEffect::Full => "fills the disk",
            DiskEffect::Fails => "breaks the disk",
        };
        let text = format!("{text} {name:?}; reads still work");
        Ok(Plan::new(format!("disk/{name}"), text, move |counter| {
            *disk.fault.locked() = Some((effect, counter));
            Ok(Box::new(Broken(disk)))
        }))
    }
}

impl Disk {
    /// Applies the active fault before a write, by blocking or by returning an error.
    #[cfg_attr(not(feature = "persistence"), allow(dead_code))]
    pub(crate) fn write(&self) -> Result<(), DiskRefusal> {
        let mut fault = self.fault.locked();
        let by = match &*fault {
            None => return Ok(()),
            Some((effect, counter)) => {
                counter.note();
                match effect {
                    DiskEffect::Full => return Err(DiskRefusal::Full),
                    DiskEffect::Fails => return Err(DiskRefusal::Failed),
                    DiskEffect::Slow(by) => *by,
                }
            }
        };
        // Waits for the delay, or until the fault ends.
        let until = Instant::now() + by;
        while fault.is_some() {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }
            let waited = self.changed.wait_timeout(fault, left);
            fault = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
        Ok(())
    }
}

struct Broken(Arc<Disk>);

impl Effect for Broken {}

impl Drop for Broken {
    fn drop(&mut self) {
        *self.0.fault.locked() = None;
        self.0.changed.notify_all();
    }
}
