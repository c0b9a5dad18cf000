//! One configuration for a program and its whole tree (feature `config`): limits, restart intensities and sizes of pools by path, beside the program's
//! own settings, from a TOML file and the environment.
//!
//! ```
//! use std::time::Duration;
//! use serde::{Deserialize, Serialize};
//! use treewarden_runtime::System;
//! use treewarden_supervisor::{Child, Supervisor, config::Sources};
//!
//! #[derive(Serialize, Deserialize)]
//! #[serde(default)]
//! struct Shop {
//!     listen: String,
//!     #[serde(with = "treewarden_supervisor::config::time")]
//!     bank_timeout: Duration,
//! }
//!
//! impl Default for Shop {
//!     fn default() -> Self {
//!         Shop { listen: "127.0.0.1:8080".into(), bank_timeout: Duration::from_secs(2) }
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), treewarden_runtime::Failure> {
//! // In the file: bank_timeout = "5s", and [tree."/shop"] with restarts = 20
//! # let text = "bank_timeout = \"5s\"\n[tree.\"/shop\"]\nrestarts = 20\n";
//! # let config = Sources::new().text(text).variables("SHOP", [("SHOP__LISTEN", "0.0.0.0:80")]).read::<Shop>()?;
//! # let _ = || -> Result<(), treewarden_runtime::Failure> {
//! let config = Sources::new().file("shop.toml").env("SHOP").read::<Shop>()?;
//! # Ok(()) };
//! let tree = Supervisor::one_for_one("shop")
//!     .child(Child::future("heartbeat", || async { std::future::pending().await }))
//!     .configured(&config);
//! println!("{}", config.show(&tree)?); // all settings; defaults are commented out
//! assert_eq!(config.bank_timeout, Duration::from_secs(5));
//! let tree = tree.start(&System::new("demo")).await?;
//! # tree.shutdown().await;
//! # Ok(()) }
//! ```
//!
//! # What can be said
//!
//! | of | field | is |
//! |---|---|---|
//! | a supervisor | `restarts`, `within` | its [intensity](crate::Supervisor::intensity) |
//! | | `children_max` | the most children that can be [added](crate::Tree::start_child) |
//! | a [pool](crate::Pool), [partitions](crate::PartitionSupervisor) | `workers` | how many there are at the start |
//! | a child | `shutdown` | how long it may take to stop |
//! | | `start_timeout` | how long it may take to start |
//! | | `restart_delay`, `restart_delay_max` | its [backoff](crate::Child::backoff) |
//! | an actor | `mailbox` | the most messages that wait |
//!
//! A path is that of snapshots and logs: `[tree."/shop/payments"]`. A `*` stands for any one name: `"/shop/payments/*"`. Where several fit, the one
//! with the most names counts, and the environment before the file.
//!
//! In the environment, `__` is between names, all in capitals and with `_` for other characters; `ANY` is `*`: `SHOP__BANK_TIMEOUT=5s`,
//! `SHOP__TREE__SHOP__PAYMENTS__WORKERS=8`.
//!
//! What it is *not*: strategies, kinds of restarts and policies of mailboxes are part of the program.
//!
//! # Errors
//!
//! Everything is checked before anything is started. An error says the place, the field, and what would be right:
//!
//! ```text
//! shop.toml:7: tree."/shop/paymnts": there is no such child; did you mean "/shop/payments"?
//! SHOP__TREE__SHOP__PAYMENTS__WORKERS: it is 0; it has to be from 1 to 4096
//! ```
//!
//! | file | subject |
//! |---|---|
//! | `sources` | reads the file and the environment; the only one that does |
//! | `document` | what they say, and where |
//! | `typed` | the program's own settings, through serde |
//! | `fields` | what can be said of supervisors and children, with bounds |
//! | `rules` | which setting is for which path |
//! | `tuner` | brings settings into a tree while it is made |
//! | `show` | all settings as a file |
//! | `place`, `near`, `time` | errors and their places; names that are nearly right; durations for serde |

mod document;
mod fields;
mod near;
mod place;
mod rules;
mod show;
mod sources;
#[cfg(test)]
mod tests;
pub mod time;
mod tuner;
mod typed;

use std::{ops::Deref, sync::Arc};

use serde::Serialize;
use treewarden_runtime::System;

pub use self::place::{ConfigError, Origin};
pub use self::sources::Sources;
use self::{document::Places, rules::Rule, tuner::Tuner};
use crate::{error::StartError, supervisor::Supervisor, tree};

/// The settings of a program: its own, which this dereferences to, and those of its tree. Made by [`Sources::read`].
#[derive(Clone, Debug)]
pub struct Config<T> {
    own: T,
    places: Places,
    rules: Arc<[Rule]>,
}

impl<T> Config<T> {
    /// The program's own settings.
    pub fn into_own(self) -> T {
        self.own
    }
}

impl<T> Deref for Config<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.own
    }
}

impl<T: Serialize> Config<T> {
    /// All settings of the program and of a tree that is [configured](Supervisor::configured) with them, as a file: what was said with its place,
    /// and defaults commented out. Nothing is started.
    ///
    /// Secrets don't belong into it: mark them `#[serde(skip_serializing)]`.
    ///
    /// # Errors
    ///
    /// What a start would say of the tree.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime, as [`Supervisor::start`].
    pub fn show(&self, tree: &Supervisor) -> Result<String, StartError> {
        let tuner = Arc::new(Tuner::new(self.rules.clone()));
        let mut tree = tree.clone();
        tree.tune = Some(tuner.clone());
        let path = format!("/{}", tree.id).into();
        let made = tree::build(&tree, path, &System::new("settings"))?;
        made.core.locked().retire();
        Ok(show::own(&self.own, &self.places) + &show::tree(&tuner.latest()))
    }
}

/// For programs that have no settings of their own: `read::<TreeOnly>()`.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct TreeOnly {}

impl Supervisor {
    /// Has the settings of a [configuration](crate::config) in this tree, before those of the program. For the root.
    ///
    /// They are checked when the tree is started: a path or field that it does not have is an error.
    pub fn configured<T>(mut self, config: &Config<T>) -> Self {
        self.tune = Some(Arc::new(Tuner::new(config.rules.clone())));
        self
    }
}
