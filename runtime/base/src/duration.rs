//! Durations in files of settings: a whole number and its unit, as `500ms`, `2s`, `15m`, `1h` or `30d`.

use std::time::Duration;

/// The units, the longest first, in milliseconds.
const UNITS_MS: [(&str, u64); 5] = [
    ("d", 24 * 3600 * 1000),
    ("h", 3600 * 1000),
    ("m", 60 * 1000),
    ("s", 1000),
    ("ms", 1),
];

/// What a text means. Between number and unit there may be blanks.
pub fn parse(text: &str) -> Option<Duration> {
    let text = text.trim();
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let (number, unit) = text.split_at(digits);
    let number: u64 = number.parse().ok()?;
    let unit = unit.trim_start();
    let (_, unit_ms) = UNITS_MS.iter().find(|(name, _)| *name == unit)?;
    Some(Duration::from_millis(number.checked_mul(*unit_ms)?))
}

/// The shortest text that means the same. What is shorter than a millisecond is left out.
pub fn print(duration: Duration) -> String {
    let ms = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let fits = |(_, unit_ms): &&(&str, u64)| ms > 0 && ms.is_multiple_of(*unit_ms);
    match UNITS_MS.iter().find(fits) {
        Some((name, unit_ms)) => format!("{}{name}", ms / unit_ms),
        None => "0s".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_a_whole_number_and_a_unit() {
        for (text, expected_ms) in [
            ("0ms", Some(0)),
            ("500ms", Some(500)),
            ("2s", Some(2000)),
            (" 2 s ", Some(2000)),
            ("3m", Some(180_000)),
            ("1h", Some(3_600_000)),
            ("1d", Some(86_400_000)),
            ("", None),
            ("2", None),
            ("s", None),
            ("-1s", None),
            ("1.5s", None),
            ("2 weeks", None),
            ("99999999999999999999s", None),
            ("9999999999999999999s", None),
        ] {
            let expected = expected_ms.map(Duration::from_millis);
            assert_eq!(parse(text), expected, "{text:?}");
        }
    }

    #[test]
    fn what_is_printed_is_short_and_means_the_same() {
        for (ms, expected) in [
            (0, "0s"),
            (1, "1ms"),
            (1500, "1500ms"),
            (90_000, "90s"),
            (7_200_000, "2h"),
            (86_400_000, "1d"),
        ] {
            let duration = Duration::from_millis(ms);
            assert_eq!(print(duration), expected);
            assert_eq!(parse(expected), Some(duration));
        }
    }
}
