//! Whether faults can be ordered at all, and how much may be broken at once.

use std::{fmt, time::Duration};

/// The variable that turns faults on.
const VARIABLE: &str = "TREEWARDEN_CHAOS";

/// No fault lasts longer, whatever the settings say.
const TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// Whether faults can be ordered, and how much may be broken at once.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(crate) is_on: bool,
    pub(crate) faults_max: usize,
    pub(crate) time_max: Duration,
    pub(crate) share_max: f64,
}

impl Settings {
    /// Faults can be ordered: at most 8 at once, for 10 minutes each, at half of the children that are alike.
    #[must_use]
    pub fn on() -> Self {
        Self {
            is_on: true,
            faults_max: 8,
            time_max: TIME_MAX,
            share_max: 0.5,
        }
    }

    /// Nothing is installed, and every order is refused.
    #[must_use]
    pub fn off() -> Self {
        Self {
            is_on: false,
            ..Self::on()
        }
    }

    /// On if the environment variable `TREEWARDEN_CHAOS` is `on`. Off if it is `off`, empty or not there.
    ///
    /// # Errors
    ///
    /// It is something else.
    pub fn from_env() -> Result<Self, SettingsError> {
        match std::env::var_os(VARIABLE) {
            None => Ok(Self::off()),
            Some(value) => Self::of(&value.to_string_lossy()),
        }
    }

    fn of(value: &str) -> Result<Self, SettingsError> {
        match value.trim().to_ascii_lowercase().as_str() {
            "" | "off" | "false" | "0" => Ok(Self::off()),
            "on" | "true" | "1" => Ok(Self::on()),
            _ => Err(SettingsError(value.into())),
        }
    }

    /// So many faults at once.
    #[must_use]
    pub fn faults_max(mut self, faults: usize) -> Self {
        self.faults_max = faults;
        self
    }

    /// No fault lasts longer; at most 10 minutes.
    #[must_use]
    pub fn time_max(mut self, time: Duration) -> Self {
        self.time_max = time.min(TIME_MAX);
        self
    }

    /// Of the children that are alike, no more than this share is broken at once; but always one.
    #[must_use]
    pub fn share_max(mut self, share: f64) -> Self {
        self.share_max = share.clamp(0.0, 1.0);
        self
    }
}

/// The variable has another value than those that it can have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingsError(String);

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{VARIABLE} is {:?}; it has to be on or off", self.0)
    }
}

impl std::error::Error for SettingsError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_are_on_only_if_that_is_said() {
        let is_on = |value| Settings::of(value).map(|settings| settings.is_on);
        assert_eq!(is_on(""), Ok(false));
        assert_eq!(is_on("off"), Ok(false));
        assert_eq!(is_on(" On\n"), Ok(true));
        let error = is_on("yse").expect_err("a slip is not a switch");
        assert!(error.to_string().contains("on or off"), "{error}");
    }

    #[test]
    fn nothing_lasts_longer_than_ten_minutes() {
        let settings = Settings::on().time_max(Duration::from_secs(3600));
        assert_eq!(settings.time_max, TIME_MAX);
    }
}
