//! [`Moment`], the point up to which a backup is restored, and the parsing and display of times.

use std::fmt;
use std::str::FromStr;

const DAY_S: i64 = 24 * 60 * 60;

/// The point up to which a backup is restored.
///
/// It parses from `newest`, a position such as `4711`, or a time such as `2026-12-21T03:15:00Z` or
/// `2026-12-21T04:15+01:00`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Moment {
    /// Everything in the backup.
    #[default]
    Newest,
    /// The entries before this position, such as the [position](crate::Appended::position) of an
    /// append that you want to undo. Transactions are never split.
    Position(u64),
    /// The entries that were written up to this time, in Unix milliseconds.
    Time(u64),
}

/// The error for text that is not a [`Moment`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a restore point: write newest, a position such as 4711, or a time with its zone \
     such as 2026-12-21T03:15:00Z or 2026-12-21T04:15+01:00"
)]
pub struct MomentError(String);

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Newest => f.write_str("the newest event"),
            Self::Position(position) => write!(f, "position {position}"),
            Self::Time(ms) => Utc(*ms).fmt(f),
        }
    }
}

impl FromStr for Moment {
    type Err = MomentError;

    fn from_str(text: &str) -> Result<Self, MomentError> {
        if text == "newest" {
            return Ok(Self::Newest);
        }
        let position = text.parse().map(Self::Position).ok();
        let moment = position.or_else(|| parse_time(text).map(Self::Time));
        moment.ok_or_else(|| MomentError(text.to_owned()))
    }
}

/// A time in Unix milliseconds, displayed as `2026-12-21 03:15:00 UTC`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Utc(pub u64);

impl fmt::Display for Utc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = (self.0 / 1000) as i64;
        let (year, month, day) = date_of(seconds / DAY_S);
        let hour = seconds / 3600 % 24;
        let minute = seconds / 60 % 60;
        let second = seconds % 60;
        write!(
            f,
            "{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02} UTC"
        )
    }
}

/// Parses `YYYY-MM-DDThh:mm[:ss[.fff]]` followed by a zone, which is `Z` or `+hh:mm`.
fn parse_time(text: &str) -> Option<u64> {
    let (date, rest) = text.split_once(['T', 't', ' '])?;
    let (clock, offset_minutes) = split_zone(rest)?;
    let midnight_s = parse_date(date)? * DAY_S - offset_minutes * 60;
    u64::try_from(midnight_s * 1000 + parse_clock(clock)?).ok()
}

/// Returns the text before the zone, and the zone's offset from UTC in minutes.
fn split_zone(text: &str) -> Option<(&str, i64)> {
    if let Some(clock) = text.strip_suffix(['Z', 'z']) {
        return Some((clock, 0));
    }

    let (clock, zone) = text.split_at(text.rfind(['+', '-'])?);
    let sign = if zone.starts_with('-') { -1 } else { 1 };
    let (hours, minutes) = zone[1..].split_once(':')?;
    let offset = number(hours, 23)? * 60 + number(minutes, 59)?;
    Some((clock, sign * offset))
}

/// Parses `YYYY-MM-DD` into the number of days since 1970.
fn parse_date(date: &str) -> Option<i64> {
    let mut date = date.splitn(3, '-');
    let year = date.next().filter(|year| year.len() == 4)?;
    let year = number(year, 9999)?;
    let month = number(date.next()?, 12)?;
    let day = number(date.next()?, 31)?;
    let days = days_to(year, month, day);

    // An invalid date, such as February 30, converts back to another date.
    (date_of(days) == (year, month, day)).then_some(days)
}

/// Parses `hh:mm[:ss[.fff]]` into the milliseconds since midnight.
fn parse_clock(clock: &str) -> Option<i64> {
    let mut clock = clock.splitn(3, ':');
    let hour = number(clock.next()?, 23)?;
    let minute = number(clock.next()?, 59)?;
    let (seconds, fraction) = match clock.next() {
        None => ("00", "0"),
        Some(seconds) => seconds.split_once('.').unwrap_or((seconds, "0")),
    };

    let is_fraction = !fraction.is_empty() && fraction.bytes().all(|c| c.is_ascii_digit());
    let ms: i64 = format!("{fraction:0<3}").get(..3)?.parse().ok()?;
    let seconds = (hour * 60 + minute) * 60 + number(seconds, 60)?;
    is_fraction.then_some(seconds * 1000 + ms)
}

fn number(text: &str, max: i64) -> Option<i64> {
    let is_number = text.len() >= 2 && text.bytes().all(|c| c.is_ascii_digit());
    let number = text.parse().ok().filter(|_| is_number)?;
    (number <= max).then_some(number)
}

/// Returns the number of days from 1970 to a date. The calculation starts each year in March, so
/// that a leap day is the last day of its year.
fn days_to(year: i64, month: i64, day: i64) -> i64 {
    let (year, month) = match month {
        ..=2 => (year - 1, month + 9),
        _ => (year, month - 3),
    };
    let days = year * 365 + year / 4 - year / 100 + year / 400;
    days + (month * 153 + 2) / 5 + day - 1 - 719_468
}

fn date_of(days: i64) -> (i64, i64, i64) {
    let days = days + 719_468;
    let era = days / 146_097;
    let day = days % 146_097;
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (year * 365 + year / 4 - year / 100);
    let month = (day * 5 + 2) / 153;
    let day = day - (month * 153 + 2) / 5 + 1;
    match month {
        ..=9 => (era * 400 + year, month + 3, day),
        _ => (era * 400 + year + 1, month - 9, day),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restore_points_are_parsed_from_text() {
        let check = |text: &str, moment| assert_eq!(text.parse(), Ok(moment), "{text}");
        check("newest", Moment::Newest);
        check("4711", Moment::Position(4711));
        check("1970-01-01T00:00:00Z", Moment::Time(0));
        check("2026-12-21T03:15:00Z", Moment::Time(1_797_822_900_000));
        check("2026-12-21T04:15+01:00", Moment::Time(1_797_822_900_000));
        check(
            "2026-12-20 22:45:00.5-04:30",
            Moment::Time(1_797_822_900_500),
        );
        check("2024-02-29T00:00Z", Moment::Time(1_709_164_800_000));
    }

    #[test]
    fn ambiguous_or_invalid_restore_points_are_rejected() {
        for text in [
            "",
            "-1",
            "now",
            "2026-12-21",
            "2026-12-21T03:15:00",
            "2026-02-30T00:00Z",
            "2026-13-01T00:00Z",
            "2026-12-21T24:00Z",
            "21.12.2026 03:15Z",
            "2026-12-21T03:15:00.xZ",
            "2026-12-21T03:15:ßZ",
        ] {
            assert!(text.parse::<Moment>().is_err(), "{text}");
        }
    }

    #[test]
    fn displayed_time_parses_to_the_same_time() {
        for day in (0..80_000).step_by(13) {
            let text = Utc(day * 86_400_000 + 3_723_000).to_string();
            let read = text.replace(" UTC", "Z").parse();
            assert_eq!(read, Ok(Moment::Time(day * 86_400_000 + 3_723_000)));
        }
    }
}
