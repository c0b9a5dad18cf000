//! Rules about backups: those that a service shows.

use super::{DAY, Found, age, in_words};
use crate::audit::picture::Picture;

pub(super) fn unproven(picture: &Picture) -> Found {
    // Without a backup, that is what is to be told.
    let backups = picture
        .backups
        .iter()
        .filter(|backup| backup.newest.is_some());
    let unproven = backups.filter_map(|backup| {
        let reason = match age(picture, backup.drilled) {
            None => format!("none in {} was ever restored", backup.place),
            Some(age) if age > 30 * DAY => format!("one was restored {} ago", in_words(age)),
            Some(_) => return None,
        };
        Some((backup.path.clone(), reason))
    });
    unproven.collect()
}

pub(super) fn old(picture: &Picture) -> Found {
    let old = picture.backups.iter().filter_map(|backup| {
        let reason = match age(picture, backup.newest) {
            None => format!("there is none in {}", backup.place),
            Some(age) if age > 2 * DAY => format!("the newest is {} old", in_words(age)),
            Some(_) => return None,
        };
        Some((backup.path.clone(), reason))
    });
    old.collect()
}
