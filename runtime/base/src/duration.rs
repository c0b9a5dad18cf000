//! The syntax of durations in every file, variable and flag, and their upper limit.
//!
//! A duration is one or more numbers, each followed by a unit: `500ms`, `1.5s`, `1m 30s` or
//! `2 weeks`. The units and their lengths are those of the `humantime` crate, except that `M` is
//! rejected: it is too easily written for minutes.

use std::{fmt, time::Duration};

/// The longest duration that code computes with: 100 years. It leaves a wide margin before a sum or
/// a small multiple overflows a `Duration` or an `Instant`.
pub const LONGEST: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Limits a duration to [`LONGEST`]. Programs write `Duration::MAX` for "never", so pass each
/// setting through this function before it is added or multiplied.
#[inline]
#[must_use]
pub fn capped(duration: Duration) -> Duration {
    duration.min(LONGEST)
}

const SECOND: u128 = 1_000_000_000;
const DAY: u128 = 24 * 3600 * SECOND;

/// The length of each unit in nanoseconds, and its names. [`print()`] uses the first name.
const UNITS: [(u128, &[&str]); 10] = [
    (DAY * 36525 / 100, &["y", "yr", "yrs", "year", "years"]),
    (DAY * 3044 / 100, &["month", "months"]),
    (7 * DAY, &["w", "wk", "wks", "week", "weeks"]),
    (DAY, &["d", "day", "days"]),
    (3600 * SECOND, &["h", "hr", "hrs", "hour", "hours"]),
    (60 * SECOND, &["m", "min", "mins", "minute", "minutes"]),
    (SECOND, &["s", "sec", "secs", "second", "seconds"]),
    (1_000_000, &["ms", "msec", "millis"]),
    (1000, &["us", "µs", "usec"]),
    (1, &["ns", "nsec", "nanos"]),
];

/// Digits of a fraction beyond this count are worth less than a nanosecond in every unit.
const FRACTION_DIGITS_MAX: usize = 20;

/// The reason why a text is not a duration. The message gives the remedy, but not the text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ParseError {
    /// The text is not a sequence of numbers with units.
    Syntax,
    /// The unit is `M`, which could mean minutes or months.
    AmbiguousUnit,
    /// The unit does not exist.
    UnknownUnit(String),
    /// The value does not fit in a [`Duration`].
    TooLong,
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syntax => f.write_str("write a number with a unit, such as 500ms, 1.5s or 2m"),
            Self::AmbiguousUnit => {
                f.write_str("the unit M is ambiguous: write m for minutes, or months")
            }
            Self::UnknownUnit(unit) => {
                write!(f, "{unit:?} is not a unit: write ms, s, m, h or d")
            }
            Self::TooLong => f.write_str("the number is too large"),
        }
    }
}

impl std::error::Error for ParseError {}

/// Parses a duration. A plain `0` needs no unit.
///
/// # Errors
///
/// Returns a [`ParseError`] if the text is not a duration.
pub fn parse(text: &str) -> Result<Duration, ParseError> {
    let mut rest = crate::text::trim(text);
    if rest == "0" {
        return Ok(Duration::ZERO);
    }
    let mut nanos = part(&mut rest)?;
    while !rest.is_empty() {
        nanos = nanos
            .checked_add(part(&mut rest)?)
            .ok_or(ParseError::TooLong)?;
    }
    let seconds = u64::try_from(nanos / SECOND).map_err(|_| ParseError::TooLong)?;
    Ok(Duration::new(seconds, (nanos % SECOND) as u32))
}

/// Consumes one number with its unit, and returns its length in nanoseconds.
fn part(rest: &mut &str) -> Result<u128, ParseError> {
    let whole = digits(rest)?;
    let mut fraction = String::from("0");
    if let Some(after_point) = rest.strip_prefix('.') {
        *rest = after_point;
        fraction = digits(rest)?;
        fraction.truncate(FRACTION_DIGITS_MAX);
    }
    let unit = match take_while(rest, char::is_alphabetic) {
        "" => return Err(ParseError::Syntax),
        "M" => return Err(ParseError::AmbiguousUnit),
        name => {
            let unit = UNITS.iter().find(|(_, names)| names.contains(&name));
            unit.ok_or_else(|| ParseError::UnknownUnit(name.into()))?.0
        }
    };
    let scaled = |digits: &str| digits.parse::<u128>().ok()?.checked_mul(unit);
    let divisor = 10u128.pow(fraction.len() as u32);
    let nanos = scaled(&whole).zip(scaled(&fraction));
    nanos
        .and_then(|(whole, fraction)| whole.checked_add(fraction / divisor))
        .ok_or(ParseError::TooLong)
}

/// Consumes digits, which may be grouped with spaces as in `1 000ms`.
fn digits(rest: &mut &str) -> Result<String, ParseError> {
    let taken = take_while(rest, |c| c.is_ascii_digit() || c.is_whitespace());
    match taken.replace(char::is_whitespace, "") {
        digits if digits.is_empty() => Err(ParseError::Syntax),
        digits => Ok(digits),
    }
}

fn take_while<'t>(rest: &mut &'t str, is_wanted: impl Fn(char) -> bool) -> &'t str {
    let end = rest.find(|c| !is_wanted(c)).unwrap_or(rest.len());
    let (taken, after) = rest.split_at(end);
    *rest = after;
    taken
}

/// Returns a duration as a whole number of the largest unit that fits, up to days.
pub fn print(duration: Duration) -> String {
    let nanos = duration.as_nanos();
    let fits = |unit: u128| nanos > 0 && unit <= DAY && nanos.is_multiple_of(unit);
    match UNITS.iter().find(|(unit, _)| fits(*unit)) {
        Some((unit, names)) => format!("{}{}", nanos / unit, names[0]),
        None => "0s".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_fractions_several_parts_and_long_unit_names() {
        for (text, ms) in [
            ("0", 0),
            ("0ms", 0),
            ("500ms", 500),
            (" 2 s \n", 2000),
            ("1.5s", 1500),
            ("0.050s", 50),
            ("1.500000000000000000000000000000000000000001s", 1500),
            ("1m30s", 90_000),
            ("1 min 30 sec", 90_000),
            ("1 000ms", 1000),
            ("1h", 3_600_000),
            ("1d", 86_400_000),
            ("2 weeks", 14 * 86_400_000),
            ("5months", 5 * 2_630_016_000),
        ] {
            assert_eq!(parse(text), Ok(Duration::from_millis(ms)), "{text:?}");
        }
    }

    #[test]
    fn invalid_durations_are_rejected_with_their_cause() {
        for text in ["", "2", "s", "-1s", "1.s", ".5s", "1,5s", "1m 30", "1s;"] {
            assert_eq!(parse(text), Err(ParseError::Syntax), "{text:?}");
        }
        for text in ["5M", "1h 5M", "1.5 M"] {
            assert_eq!(parse(text), Err(ParseError::AmbiguousUnit), "{text:?}");
        }
        assert_eq!(parse("5S"), Err(ParseError::UnknownUnit("S".into())));
        for digits in [20, 38, 60] {
            let text = format!("{}s", "9".repeat(digits));
            assert_eq!(parse(&text), Err(ParseError::TooLong), "{text}");
        }
    }

    #[test]
    fn a_printed_duration_is_short_and_parses_to_the_same_value() {
        for text in ["0s", "7ns", "1500us", "1ms", "1500ms", "90s", "2h", "14d"] {
            assert_eq!(parse(text).map(print).as_deref(), Ok(text));
        }
        assert_eq!(parse(&print(Duration::MAX)), Ok(Duration::MAX));
    }
}
