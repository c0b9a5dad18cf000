//! Rules about the backups that a service has registered.

use super::{DAY, Found, age, in_words};
use crate::audit::inventory::Inventory;

pub(super) fn unproven(inventory: &Inventory) -> Found {
    // A missing backup is reported by another rule.
    let backups = inventory
        .backups
        .iter()
        .filter(|backup| backup.newest.is_some());
    let unproven = backups.filter_map(|backup| {
        let reason = match age(inventory, backup.drilled) {
            None => format!("no backup in {} has ever been restored", backup.place),
            Some(age) if age > 30 * DAY => {
                format!("the last restore drill was {} ago", in_words(age))
            }
            Some(_) => return None,
        };
        Some((backup.path.clone(), reason))
    });
    unproven.collect()
}

pub(super) fn old(inventory: &Inventory) -> Found {
    let old = inventory.backups.iter().filter_map(|backup| {
        let reason = match age(inventory, backup.newest) {
            None => format!("there is no backup in {}", backup.place),
            Some(age) if age > 2 * DAY => format!("the newest backup is {} old", in_words(age)),
            Some(_) => return None,
        };
        Some((backup.path.clone(), reason))
    });
    old.collect()
}
