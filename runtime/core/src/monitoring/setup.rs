//! The configuration of a system's components, such as restart limits, voters and zones. Tools such
//! as `treewarden audit` use it to assess a whole service.
//!
//! Like [metrics](crate::monitoring::metric), it is collected on demand, and nothing runs in between. The
//! caller interprets the values.

use std::{
    borrow::Cow,
    fmt,
    sync::{Arc, Mutex},
    time::{Duration, SystemTime},
};

use treewarden_base::sync::MutexExt;

use crate::base::keys;

/// The value of one setting of a component.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Setting {
    /// A boolean flag.
    Flag(bool),
    /// A count.
    Count(u64),
    /// A duration.
    Time(Duration),
    /// A point in time.
    Moment(SystemTime),
    /// A name, or another word.
    Text(Cow<'static, str>),
    /// Several names.
    List(Vec<String>),
}

/// The configuration of one component of a system. Unknown settings are omitted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Setup {
    /// The type of the component: `child`, `node`, `singleton`, ...
    pub kind: &'static str,
    /// The name of the component, as in [events](crate::SystemEvent::path): the path of a child,
    /// `member/b`, `singleton/cron`.
    pub path: Arc<str>,
    settings: Vec<(&'static str, Setting)>,
}

impl Setup {
    /// Creates the entry of a component, without settings.
    pub fn new(kind: &'static str, path: impl Into<Arc<str>>) -> Self {
        Self {
            kind,
            path: path.into(),
            settings: Vec::new(),
        }
    }

    /// Describes a call from one component to an actor or an external system.
    ///
    /// `timeout` is the total time that the caller waits, and `attempts` includes the first
    /// attempt. The entry is kept as long as the system exists.
    ///
    /// ```
    /// use std::time::Duration;
    /// use treewarden_runtime::{Setup, System};
    ///
    /// let system = System::new("shop");
    /// let call = Setup::call("/app/api", "card provider")
    ///     .with("timeout", Duration::from_secs(2))
    ///     .with("attempts", 3_u64);
    /// system.setups().add(move || Some(vec![call.clone()]));
    /// ```
    pub fn call(from: impl Into<Arc<str>>, to: impl Into<String>) -> Self {
        Self::new(keys::call::KIND, from).with(keys::call::TO, to.into())
    }

    /// Adds a setting to the entry.
    pub fn with(mut self, name: &'static str, setting: impl Into<Setting>) -> Self {
        self.settings.push((name, setting.into()));
        self
    }

    /// Adds a setting to the entry if it has a value.
    pub fn with_some(self, name: &'static str, setting: Option<impl Into<Setting>>) -> Self {
        match setting {
            Some(setting) => self.with(name, setting),
            None => self,
        }
    }

    /// The setting of this name.
    pub fn get(&self, name: &str) -> Option<&Setting> {
        let mut settings = self.settings.iter();
        settings
            .find(|(known, _)| *known == name)
            .map(|(_, setting)| setting)
    }

    /// Returns whether the flag with this name is set.
    pub fn is(&self, name: &str) -> bool {
        matches!(self.get(name), Some(Setting::Flag(true)))
    }

    /// Returns the number with this name.
    pub fn count(&self, name: &str) -> Option<u64> {
        match self.get(name)? {
            Setting::Count(count) => Some(*count),
            _ => None,
        }
    }

    /// Returns the duration with this name.
    pub fn time(&self, name: &str) -> Option<Duration> {
        match self.get(name)? {
            Setting::Time(time) => Some(*time),
            _ => None,
        }
    }

    /// Returns the point in time with this name.
    pub fn moment(&self, name: &str) -> Option<SystemTime> {
        match self.get(name)? {
            Setting::Moment(moment) => Some(*moment),
            _ => None,
        }
    }

    /// Returns the text with this name, or an empty string.
    pub fn text(&self, name: &str) -> &str {
        match self.get(name) {
            Some(Setting::Text(text)) => text,
            _ => "",
        }
    }

    /// Returns the list with this name, or an empty list.
    pub fn list(&self, name: &str) -> &[String] {
        match self.get(name) {
            Some(Setting::List(names)) => names,
            _ => &[],
        }
    }
}

impl From<bool> for Setting {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<u64> for Setting {
    fn from(count: u64) -> Self {
        Self::Count(count)
    }
}

impl From<Duration> for Setting {
    fn from(time: Duration) -> Self {
        Self::Time(time)
    }
}

impl From<SystemTime> for Setting {
    fn from(moment: SystemTime) -> Self {
        Self::Moment(moment)
    }
}

impl From<&'static str> for Setting {
    fn from(text: &'static str) -> Self {
        Self::Text(text.into())
    }
}

impl From<String> for Setting {
    fn from(text: String) -> Self {
        Self::Text(text.into())
    }
}

impl From<Vec<String>> for Setting {
    fn from(names: Vec<String>) -> Self {
        Self::List(names)
    }
}

type Read = dyn Fn() -> Option<Vec<Setup>> + Send + Sync;

/// The configuration that the components of one [`System`](crate::System) report.
#[derive(Default)]
pub struct Setups {
    sources: Mutex<Vec<Arc<Read>>>,
}

impl Setups {
    /// Registers a source of configuration entries. It is removed permanently when `read` returns
    /// `None`.
    ///
    /// `read` runs on a thread that may block briefly, and should hold only a weak reference to its
    /// subject.
    pub fn add(&self, read: impl Fn() -> Option<Vec<Setup>> + Send + Sync + 'static) {
        self.sources.locked().push(Arc::new(read));
    }

    pub(crate) fn read(&self) -> Vec<Setup> {
        // Call the sources outside the lock, because they are foreign code.
        let sources = self.sources.locked().clone();
        let mut setups = Vec::new();
        let mut over = Vec::new();
        for source in sources {
            match source() {
                Some(read) => setups.extend(read),
                None => over.push(source),
            }
        }
        super::unregister(&self.sources, &over, |source| source);
        setups
    }
}

impl fmt::Debug for Setups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.read()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::System;

    #[test]
    fn a_setup_is_read_as_long_as_its_subject_exists() {
        let system = System::new("test");
        let zone = Arc::new(String::from("a"));
        let weak = Arc::downgrade(&zone);
        system.setups().add(move || {
            let zone = weak.upgrade()?.to_string();
            let member = Setup::new("member", "member/b").with("zone", zone);
            Some(vec![member.with_some("ends", None::<SystemTime>)])
        });
        let [member] = &system.read_setups()[..] else {
            panic!("one is told");
        };
        assert_eq!((member.text("zone"), member.count("zone")), ("a", None));
        assert_eq!((member.get("ends"), member.list("roles").len()), (None, 0));
        drop(zone);
        assert!(system.read_setups().is_empty());
        assert!(system.setups().sources.locked().is_empty());
    }
}
