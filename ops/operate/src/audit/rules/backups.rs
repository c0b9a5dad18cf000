//! Rules about the backups that a service has registered.

use super::{DAY, Found, age, in_words};
use crate::audit::picture::Picture;

pub(super) fn unproven(picture: &Picture) -> Found {
    // A missing backup is reported by another rule.
    let backups = picture
        .backups
        .iter()
        .filter(|backup| backup.newest.is_some());
    let unproven = backups.filter_map(|backup| {
        let reason = match age(picture, backup.drilled) {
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

pub(super) fn old(picture: &Picture) -> Found {
    let old = picture.backups.iter().filter_map(|backup| {
        let reason = match age(picture, backup.newest) {
            None => format!("there is no backup in {}", backup.place),
            Some(age) if age > 2 * DAY => format!("the newest backup is {} old", in_words(age)),
            Some(_) => return None,
        };
        Some((backup.path.clone(), reason))
    });
    old.collect()
}
