//! Rules about game days, if the service has registered the directory of their reports.

use super::{DAY, Found, age, in_words};
use crate::audit::inventory::Inventory;

/// One every three months, with some slack.
const GAME_DAY_EACH: u32 = 100;

pub(super) fn no_game_day(inventory: &Inventory) -> Found {
    let long_ago = inventory.reports.iter().filter_map(|reports| {
        let reason = match age(inventory, reports.game_day) {
            None => format!("there is no game day report in {}", reports.place),
            Some(age) if age > GAME_DAY_EACH * DAY => {
                format!("the last game day was {} ago", in_words(age))
            }
            Some(_) => return None,
        };
        Some((reports.path.clone(), reason))
    });
    long_ago.collect()
}
