//! Enables fault injection and limits its effect.

use std::time::Duration;

/// The environment variable that enables faults.
const VARIABLE: &str = "TREEWARDEN_CHAOS";

/// The upper limit on the duration of a fault, which the settings cannot raise.
const TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// The switch and the limits of fault injection.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(crate) is_on: bool,
    pub(crate) faults_max: usize,
    pub(crate) time_max: Duration,
    pub(crate) share_max: f64,
}

impl Settings {
    /// Enables faults with the default limits: 8 at a time, 10 minutes each, and half of a group of
    /// similar children.
    #[must_use]
    pub fn on() -> Self {
        Self {
            is_on: true,
            faults_max: 8,
            time_max: TIME_MAX,
            share_max: 0.5,
        }
    }

    /// Disables faults. No hook is installed, and every fault is rejected.
    #[must_use]
    pub fn off() -> Self {
        Self {
            is_on: false,
            ..Self::on()
        }
    }

    /// Enables faults if the environment variable `TREEWARDEN_CHAOS` is `on`. Disables them if it
    /// is `off`, empty or not set.
    ///
    /// # Errors
    ///
    /// Fails if the variable has another value.
    pub fn from_env() -> Result<Self, SettingsError> {
        match std::env::var_os(VARIABLE) {
            None => Ok(Self::off()),
            Some(value) => Self::of(&value.to_string_lossy()),
        }
    }

    fn of(value: &str) -> Result<Self, SettingsError> {
        match value.trim().to_ascii_lowercase().as_str() {
            "" | "off" | "no" | "false" | "0" => Ok(Self::off()),
            "on" | "yes" | "true" | "1" => Ok(Self::on()),
            _ => Err(SettingsError(value.into())),
        }
    }

    /// Sets the maximum number of active faults. The default is 8.
    #[must_use]
    pub fn faults_max(mut self, faults: usize) -> Self {
        self.faults_max = faults;
        self
    }

    /// Sets the maximum duration of a fault. The default, and the upper limit, is 10 minutes.
    #[must_use]
    pub fn time_max(mut self, time: Duration) -> Self {
        self.time_max = time.min(TIME_MAX);
        self
    }

    /// Sets the largest share of similar children that faults may affect at a time. One child may
    /// always be affected. The default is 0.5.
    #[must_use]
    pub fn share_max(mut self, share: f64) -> Self {
        self.share_max = share.clamp(0.0, 1.0);
        self
    }
}

/// The error for an invalid value of `TREEWARDEN_CHAOS`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{VARIABLE} is {0:?}; it has to be on or off")]
pub struct SettingsError(String);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_are_enabled_only_explicitly() {
        let is_on = |value| Settings::of(value).map(|settings| settings.is_on);
        assert_eq!(is_on(""), Ok(false));
        assert_eq!(is_on("off"), Ok(false));
        assert_eq!(is_on(" On\n"), Ok(true));
        assert_eq!((is_on("yes"), is_on("no")), (Ok(true), Ok(false)));
        let error = is_on("yse").expect_err("a slip is not a switch");
        assert!(error.to_string().contains("on or off"), "{error}");
    }

    #[test]
    fn fault_duration_is_capped_at_ten_minutes() {
        let settings = Settings::on().time_max(Duration::from_secs(3600));
        assert_eq!(settings.time_max, TIME_MAX);
    }
}
