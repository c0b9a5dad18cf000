//! The hours in which experiments may run.

use std::{fmt, str::FromStr};

use jiff::{Timestamp, tz::TimeZone};

const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// A weekly time window, parsed from a text such as `Mon-Fri 09:00-16:00 Europe/Berlin`.
///
/// Without a time zone, the window is in local time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    text: String,
    days: [bool; 7],
    /// The start (inclusive) and the end (exclusive), in minutes since midnight.
    from: u16,
    to: u16,
    /// `None` for the local time zone.
    zone: Option<TimeZone>,
}

/// The description of the syntax, for error messages.
pub(crate) const FORM: &str =
    "days, hours and an optional time zone, such as \"Mon-Fri 09:00-16:00 Europe/Berlin\"";

impl Window {
    /// Returns the window from Monday to Friday, 09:00 to 16:00 local time.
    pub(crate) fn office_hours() -> Self {
        Self {
            text: "Mon-Fri 09:00-16:00".into(),
            days: [true, true, true, true, true, false, false],
            from: 9 * 60,
            to: 16 * 60,
            zone: None,
        }
    }

    /// Returns whether the current time is within the window.
    #[must_use]
    pub fn is_open(&self) -> bool {
        let zone = self.zone.clone().unwrap_or_else(TimeZone::system);
        let now = Timestamp::now().to_zoned_datetime(zone);
        let day = now.weekday().to_monday_zero_offset();
        let minute = 60 * now.hour() as u16 + now.minute() as u16;
        self.contains(day as usize, minute)
    }

    fn contains(&self, day: usize, minute: u16) -> bool {
        self.days[day] && (self.from..self.to).contains(&minute)
    }
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The error for a text that is not a [`Window`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it has to be {FORM}")]
pub struct WindowError;

impl FromStr for Window {
    type Err = WindowError;

    fn from_str(text: &str) -> Result<Self, WindowError> {
        read(text).ok_or(WindowError)
    }
}

fn read(text: &str) -> Option<Window> {
    let mut words = text.split_whitespace();
    let days = days(words.next()?)?;
    let (from, to) = words.next()?.split_once('-')?;
    let from = minute(from)?;
    let to = minute(to)?;
    let zone = match words.next() {
        Some(name) => Some(TimeZone::get(name).ok()?),
        None => None,
    };
    let is_all = words.next().is_none() && from < to;
    is_all.then(|| Window {
        text: text.into(),
        days,
        from,
        to,
        zone,
    })
}

/// Parses days such as `Mon-Fri` or `Mon,Wed`.
fn days(text: &str) -> Option<[bool; 7]> {
    let mut days = [false; 7];
    let day = |name: &str| DAYS.iter().position(|day| day.eq_ignore_ascii_case(name));
    for part in text.split(',') {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let first = day(first)?;
        let last = day(last)?;
        // A range such as `Sat-Mon` wraps around the end of the week.
        let count = (last + 7 - first) % 7;
        for number in first..=first + count {
            days[number % 7] = true;
        }
    }
    Some(days)
}

fn minute(text: &str) -> Option<u16> {
    let (hour, minute) = text.split_once(':')?;
    let hour: u16 = hour.parse().ok()?;
    let minute: u16 = minute.parse().ok()?;
    let minutes = hour.checked_mul(60)?.checked_add(minute)?;
    (hour <= 24 && minute < 60 && minutes <= 24 * 60).then_some(minutes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn window_is_open_only_in_its_hours_and_days() {
        let office = Window::office_hours();
        assert_eq!(office.text.parse::<Window>(), Ok(office.clone()));
        assert!(office.contains(0, 9 * 60) && office.contains(4, 16 * 60 - 1));
        assert!(!office.contains(0, 16 * 60) && !office.contains(5, 12 * 60));
        let weekend: Window = "sat-mon,Wed 00:00-24:00".parse().unwrap();
        let open: Vec<_> = (0..7).filter(|day| weekend.contains(*day, 0)).collect();
        assert_eq!(open, [0, 2, 5, 6]);
        assert!(
            "Mon-Sun 00:00-24:00 UTC"
                .parse::<Window>()
                .unwrap()
                .is_open()
        );
    }

    #[test]
    fn invalid_window_is_rejected() {
        for text in [
            "",
            "Mon",
            "Mon-Fri 9-16",
            "Mon-Fri 16:00-09:00",
            "Mon-Fri 09:00-25:00",
            "Mon-Fri 0900:00-1600:00",
            "Funday 09:00-16:00",
            "Mon 09:00-16:00 Atlantis/Centre",
            "Mon 09:00-16:00 UTC x",
        ] {
            assert_eq!(text.parse::<Window>(), Err(WindowError), "{text}");
        }
    }
}
