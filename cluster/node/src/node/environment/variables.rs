//! The variables that configure a node, and the warnings about those that nothing has read.

use std::{
    collections::BTreeMap,
    ffi::{OsStr, OsString},
};

use treewarden_base::{config::no_such, secret, text};
use treewarden_runtime::Failure;

const PREFIX: &str = "TREEWARDEN__";

// An app reads `NODE_FILE`, `LISTEN` and `ADVERTISE` with the same meaning.
pub(super) const NODE_FILE: &str = "TREEWARDEN__NODE_FILE";
pub(super) const SECRET: &str = "TREEWARDEN__CLUSTER_SECRET";
pub(super) const SEEDS: &str = "TREEWARDEN__CLUSTER_SEEDS";
pub(super) const MEMBERS_MIN: &str = "TREEWARDEN__CLUSTER_MEMBERS_MIN";
pub(super) const NAME: &str = "TREEWARDEN__NODE_NAME";
pub(super) const LISTEN: &str = "TREEWARDEN__CLUSTER_LISTEN";
pub(super) const ADVERTISE: &str = "TREEWARDEN__CLUSTER_ADVERTISE";

const ALL: [&str; 8] = [
    NODE_FILE,
    SECRET,
    "TREEWARDEN__CLUSTER_SECRET_FILE",
    SEEDS,
    MEMBERS_MIN,
    NAME,
    LISTEN,
    ADVERTISE,
];

/// The variables that have not been read yet. It has no `Debug`, because they include secrets.
pub(super) struct Variables(BTreeMap<OsString, OsString>);

impl Variables {
    pub(super) fn new(
        variables: impl IntoIterator<Item = (impl Into<OsString>, impl Into<OsString>)>,
    ) -> Self {
        let variables = variables.into_iter();
        let variables = variables.map(|(name, value)| {
            let name: OsString = name.into();
            // Windows ignores the case of names.
            let name = if cfg!(windows) {
                name.to_ascii_uppercase()
            } else {
                name
            };
            (name, value.into())
        });
        Self(variables.collect())
    }

    pub(super) fn take(&mut self, name: &str) -> Option<OsString> {
        self.0.remove(OsStr::new(name))
    }

    /// Takes a variable as text, without the white space around it.
    pub(super) fn text(&mut self, name: &str) -> Result<Option<String>, Failure> {
        let Some(value) = self.take(name) else {
            return Ok(None);
        };
        match value.to_str() {
            Some(value) => Ok(Some(text::trim(value).to_owned())),
            None => Err(Failure::permanent(format!("{name} is not valid UTF-8"))),
        }
    }

    /// Like [`text`](Self::text), for a secret that can also be in a file.
    pub(super) fn secret(&mut self, name: &str) -> Result<Option<String>, Failure> {
        let secret = secret::read(name, |name| self.take(name)).map_err(Failure::permanent)?;
        Ok(secret.map(|secret| text::trim(&secret).to_owned()))
    }

    /// Names each remaining variable that has the prefix in any case, or is a known one with a single
    /// underscore. Its value may be a secret, and is never logged.
    pub(super) fn warn_of_unused(&self) {
        for name in self.0.keys().map(|name| name.to_string_lossy()) {
            let upper_case = name.to_ascii_uppercase();
            let has_one_underscore = |known: &&str| known.replacen("__", "_", 1) == upper_case;

            let reason = if ALL.contains(&&*name) {
                format!("it applies only together with {SECRET}")
            } else if upper_case.starts_with(PREFIX) || ALL.iter().any(has_one_underscore) {
                no_such("variable of a node", &name, ALL)
            } else {
                continue;
            };
            tracing::warn!("the node ignores {name}: {reason}");
        }
    }
}
