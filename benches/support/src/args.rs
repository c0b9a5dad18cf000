//! Checked option values, on top of `lexopt`.

use std::ffi::OsString;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::str::FromStr;

use lexopt::prelude::*;

use crate::JsonFile;

/// The reason why a command line starts no run.
#[derive(Debug, PartialEq)]
pub enum Usage {
    /// The command line contains `--help`.
    Help,
    /// An argument is invalid, as the text describes.
    Invalid(String),
}

impl<T: Display> From<T> for Usage {
    fn from(problem: T) -> Self {
        Self::Invalid(problem.to_string())
    }
}

/// The remaining arguments. Each error names the current option.
pub struct Args {
    parser: lexopt::Parser,
    current: String,
}

impl Args {
    pub(crate) fn new(args: impl IntoIterator<Item: Into<OsString>>) -> Self {
        Self {
            parser: lexopt::Parser::from_args(args),
            current: String::new(),
        }
    }

    /// Returns the next option with its dashes, or the next positional argument.
    pub fn next_arg(&mut self) -> Result<Option<String>, Usage> {
        self.current = match self.parser.next()? {
            None => return Ok(None),
            Some(Short('h') | Long("help")) => return Err(Usage::Help),
            Some(Short(letter)) => format!("-{letter}"),
            Some(Long(name)) => format!("--{name}"),
            Some(Value(value)) => value.string()?,
        };
        Ok(Some(self.current.clone()))
    }

    /// Returns the error that rejects the current argument.
    pub fn unexpected(&self) -> Usage {
        format!("unexpected argument {:?}", self.current).into()
    }

    /// Parses the value of the current option.
    pub fn value<T: FromStr<Err: Display>>(&mut self) -> Result<T, Usage> {
        let text = self.parser.value()?.string()?;
        text.parse().map_err(|error| self.invalid(&text, error))
    }

    /// Parses a number that must be in `range`.
    pub fn within<T>(&mut self, range: RangeInclusive<T>) -> Result<T, Usage>
    where
        T: FromStr + PartialOrd + Display,
    {
        let text: String = self.value()?;
        let number = text.parse().ok().filter(|number| range.contains(number));
        let expected = format!(
            "expected a number from {} to {}",
            range.start(),
            range.end()
        );
        number.ok_or_else(|| self.invalid(&text, expected))
    }

    /// Returns the choice that the value names.
    pub fn one_of<T: Copy, N: Display>(
        &mut self,
        choices: &[T],
        name: fn(T) -> N,
    ) -> Result<T, Usage> {
        let text: String = self.value()?;
        let names: Vec<_> = choices
            .iter()
            .map(|choice| name(*choice).to_string())
            .collect();
        match names.iter().position(|name| *name == text) {
            Some(index) => Ok(choices[index]),
            None => Err(self.invalid(&text, format!("expected one of {}", names.join(", ")))),
        }
    }

    /// Returns the value as a path, which does not have to be UTF-8.
    pub fn path(&mut self) -> Result<PathBuf, Usage> {
        Ok(self.parser.value()?.into())
    }

    /// Opens the result file, so that a wrong path fails before the measurement.
    pub fn json_file(&mut self) -> Result<JsonFile, Usage> {
        let path = self.path()?;
        JsonFile::open(path.clone()).map_err(|error| self.invalid(&path.to_string_lossy(), error))
    }

    /// Returns all remaining arguments, none of which may be an option.
    pub fn positional(&mut self) -> Result<Vec<String>, Usage> {
        let mut rest = Vec::new();
        while let Some(arg) = self.next_arg()? {
            if arg.starts_with('-') {
                return Err(self.unexpected());
            }
            rest.push(arg);
        }
        Ok(rest)
    }

    fn invalid(&self, value: &str, problem: impl Display) -> Usage {
        format!("invalid value {value:?} for {}: {problem}", self.current).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_option(line: &str) -> Args {
        let mut args = Args::new(line.split(' '));
        args.next_arg().unwrap();
        args
    }

    #[test]
    fn number_outside_its_range_is_rejected_with_the_range() {
        assert_eq!(at_option("--rounds=9").within(1..=9), Ok(9));
        let message = r#"invalid value "10" for --rounds: expected a number from 1 to 9"#;
        assert_eq!(at_option("--rounds 10").within(1..=9), Err(message.into()));
    }

    #[test]
    fn unknown_name_is_rejected_with_the_choices() {
        let parse = |line| at_option(line).one_of(&['A', 'B'], char::to_lowercase);
        assert_eq!(parse("--only b"), Ok('B'));
        let message = r#"invalid value "c" for --only: expected one of a, b"#;
        assert_eq!(parse("--only c"), Err(message.into()));
    }

    #[test]
    fn unwritable_result_file_is_rejected_at_once() {
        assert!(at_option("--json missing/results").json_file().is_err());
    }

    #[test]
    fn help_is_recognized_among_positional_arguments() {
        assert_eq!(Args::new(["7", "--help"]).positional(), Err(Usage::Help));
    }
}
