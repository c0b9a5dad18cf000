//! Parsing of amounts and account names.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, Sub};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// An amount in cents. A difference can be negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Money(pub(crate) i64);

/// The largest amount of one transfer. It keeps sums far from overflowing.
const MAX: i64 = 100_000_000_000;

impl FromStr for Money {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = || {
            let (whole, cents) = text.split_once('.').unwrap_or((text, "00"));
            let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
            let is_amount = !whole.is_empty() && matches!(cents.len(), 1 | 2);
            if !is_amount || !is_number(whole) || !is_number(cents) {
                return None;
            }
            format!("{whole}{cents:0<2}").parse().ok()
        };
        match parse() {
            Some(0) => Err(format!(
                "{text:?} is zero; expected an amount such as 12.50"
            )),
            Some(cents) if cents <= MAX => Ok(Self(cents)),
            Some(_) => Err(format!(
                "{text:?} is too much; the maximum is {}",
                Self(MAX)
            )),
            None => Err(format!(
                "{text:?} is not an amount; expected one such as 12.50"
            )),
        }
    }
}

impl fmt::Display for Money {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let cents = self.0.unsigned_abs();
        f.pad(&format!("{sign}{}.{:02}", cents / 100, cents % 100))
    }
}

impl Add for Money {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self(self.0 + other.0)
    }
}

impl Sub for Money {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self(self.0 - other.0)
    }
}

impl Sum for Money {
    fn sum<I: Iterator<Item = Self>>(amounts: I) -> Self {
        amounts.fold(Self::default(), Add::add)
    }
}

/// Validates an account name, which becomes part of a path.
pub(crate) fn name(text: &str) -> Result<String, String> {
    if text.contains('/') {
        Err(format!(
            "{text:?} can't be the name of an account: it has a slash"
        ))
    } else {
        id(text)
    }
}

/// Validates text that is printed verbatim, so it must contain no control characters.
pub(crate) fn id(text: &str) -> Result<String, String> {
    let reason = match text.chars().count() {
        0 => "it is empty",
        41.. => "it has more than 40 characters",
        _ if text.contains(char::is_control) => "it has a control character",
        _ if text.trim() != text => "it begins or ends with a space",
        _ => return Ok(text.to_owned()),
    };
    Err(format!("{text:?} can't be a name or an id: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimal_amounts_are_parsed_and_validated() {
        let check = |text: &str, expected: &str| match text.parse::<Money>() {
            Ok(money) => assert_eq!(money.to_string(), expected),
            Err(error) => assert!(error.contains(expected), "{error}"),
        };
        check("12", "12.00");
        check("12.5", "12.50");
        check("0.05", "0.05");
        check("1000000000", "1000000000.00");
        check("1000000000.01", "too much");
        check("99999999999999999999999", "not an amount");
        check("0", "is zero");
        for wrong in [
            "", ".", "12.", ".5", "-1", "+1", "1.234", "12,50", "1e3", "ten", "1.-1",
        ] {
            check(wrong, "not an amount");
        }
    }

    #[test]
    fn names_must_be_safe_for_paths_and_terminals() {
        for good in ["anna", "Jörg & Søn", "$(reboot)", "猫"] {
            assert_eq!(name(good), Ok(good.to_owned()));
        }
        for bad in ["", "a/b", "\u{1b}[2J", " anna", &"x".repeat(41)] {
            assert!(name(bad).is_err(), "{bad:?}");
        }
    }
}
