//! Rules about people: what they have practised, if the service is told where the reports are.

use super::{DAY, Found, age, in_words};
use crate::audit::picture::Picture;

/// One in three months, with some days for whoever is ill.
const GAME_DAY_EACH: u32 = 100;

pub(super) fn no_game_day(picture: &Picture) -> Found {
    let long_ago = picture.reports.iter().filter_map(|reports| {
        let reason = match age(picture, reports.game_day) {
            None => format!("there is no report of one in {}", reports.place),
            Some(age) if age > GAME_DAY_EACH * DAY => {
                format!("the last one was {} ago", in_words(age))
            }
            Some(_) => return None,
        };
        Some((reports.path.clone(), reason))
    });
    long_ago.collect()
}
