//! One typed configuration for a program and its supervision tree, from a TOML file and environment
//! variables (feature `config`).
//!
//! It holds the program's own settings, and overrides mailbox sizes, restart intensities and pool
//! sizes by path.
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
//! # Tree settings
//!
//! | Applies to | Field | Meaning |
//! |---|---|---|
//! | a supervisor | `restarts`, `within` | its [intensity](crate::Supervisor::intensity) |
//! | | `children_max` | the number of children that can be [added](crate::Tree::start_child) |
//! | a [pool](crate::Pool), [partitions](crate::PartitionSupervisor) | `workers` | the initial size |
//! | a child | `shutdown` | the time allowed to stop |
//! | | `start_timeout` | the time allowed to start |
//! | | `restart_delay`, `restart_delay_max` | its [backoff](crate::Child::backoff) |
//! | an actor | `mailbox` | the capacity, in messages |
//!
//! A path is written as it appears in snapshots and logs: `[tree."/shop/payments"]`. A `*` matches
//! any one name, as in `"/shop/payments/*"`. If several paths match, the one with the most literal
//! names wins, and among those a variable overrides the file. [One-shot
//! futures](crate::Tree::spawn_once) have no settings.
//!
//! Write the name of a dynamic child without its number: `"/shop/sessions/session"`. Its settings
//! are applied before it has a number, so a path that ends in `session#17` does not match it.
//!
//! # Environment variables
//!
//! A variable's name is the prefix followed by the field's path, in upper case and separated by
//! `__`. Write `_` for other characters and `ANY` for `*`: `SHOP__BANK_TIMEOUT=5s`,
//! `SHOP__TREE__SHOP__PAYMENTS__WORKERS=8`. A slash in an ID is written as `__`, like any other slash
//! in a path. The ID `db::pool` becomes `DB__POOL`. A variable applies to every path that has its
//! spelling, such as both `a-b` and `a_b`; the file can distinguish them.
//!
//! A string field receives the value exactly as it was written, including quotes and spaces. For
//! other types the value is read as TOML, so a list is written as `["a", "b"]`.
//!
//! Strategies, restart types and mailbox policies can be set only in code.
//!
//! # Errors
//!
//! The whole configuration is validated before any child starts. An error gives the location, the
//! field and the expected value:
//!
//! ```text
//! shop.toml:7: tree."/shop/paymnts": there is no such child; did you mean "/shop/payments"?
//! SHOP__TREE__SHOP__PAYMENTS__WORKERS: it is 0; it has to be from 1 to 4096
//! ```

mod declared;
mod document;
mod fields;
mod place;
mod reader;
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
use crate::error::StartError;
use crate::spec::Supervisor;
use crate::tree;

/// The configuration of a program and its tree, as returned by [`Sources::read`].
///
/// It dereferences to the program's own settings.
#[derive(Clone, Debug)]
pub struct Config<T> {
    own: T,
    places: Places,
    rules: Arc<[Rule]>,
}

impl<T> Config<T> {
    /// Returns the program's own settings.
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
    /// Returns the effective configuration of the program and of `tree` as TOML, without starting
    /// anything. Each overridden value has a comment with its origin, and defaults are commented
    /// out. The settings for the future children of dynamic supervisors come last. If dynamic
    /// children share a path, the first one is shown, and comments list the values that differ.
    ///
    /// It hides the password in a URL, and a text whose name ends in a word such as `password`,
    /// `secret` or `token`. Mark other secrets with `#[serde(skip_serializing)]`.
    ///
    /// # Errors
    ///
    /// Returns the error that starting the [configured](Supervisor::configured) tree would return.
    /// The names of dispatchers are not checked, because they belong to a system.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime, as [`Supervisor::start`] does.
    pub fn show(&self, tree: &Supervisor) -> Result<String, StartError> {
        let tuner = Arc::new(Tuner::for_preview(self.rules.clone()));
        let mut tree = tree.clone();
        tree.tune = Some(tuner.clone());
        let path = format!("/{}", tree.id).into();
        let made = tree::build(&tree, path, &System::new("settings"))?;
        made.core.locked().retire();
        Ok(show::own(&self.own, &self.places) + &show::tree(&tuner.latest(), &self.rules))
    }
}

/// The settings type of a program that configures only its tree: `read::<TreeOnly>()`.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct TreeOnly {}

impl Supervisor {
    /// Applies a [configuration](crate::config) to this tree, overriding the values in the code.
    /// Call it on the root supervisor.
    ///
    /// The tree fails to start if the configuration names a path or field that it does not have.
    #[cfg(feature = "config")]
    pub fn configured<T>(mut self, config: &Config<T>) -> Self {
        self.tune = Some(Arc::new(Tuner::new(config.rules.clone())));
        self
    }
}
