//! Decides which events are written. It has no clock.
//!
//! A temporary change for a module or a subtree overrides the initial filter. If two changes match
//! an event, a subtree wins over a module, and a longer name wins over a shorter one.

use std::time::{Duration, Instant};

use tracing::{Level, Metadata, level_filters::LevelFilter};
use tracing_subscriber::filter::Targets;

use crate::actions::AUDIT;

/// The maximum number of active level changes.
pub(crate) const CHANGES_MAX: usize = 64;

/// The events that a level change applies to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// A module and its submodules, such as `treewarden_remote` or `shop::payments`.
    Target(String),
    /// The actor or supervisor at this path, such as `/app/payments`, and its descendants. This
    /// covers what is logged about them, and what [`Observed`](treewarden_runtime::Observed) actors
    /// log in their handlers.
    Subtree(String),
}

/// An active level change.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LevelChange {
    /// The events that it applies to.
    pub scope: Scope,
    /// The most verbose level that is written.
    pub level: LevelFilter,
    /// When the change expires.
    pub until: Instant,
}

/// An error from [`Logs::change`](super::Logs::change).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeError {
    /// The subtree's path does not start with `/`, or the module's name is invalid.
    #[error("{}", invalid_scope(.0))]
    NoScope(Scope),
    /// The maximum of 64 changes is already active.
    #[error("{CHANGES_MAX} level changes are already active; end one first")]
    TooMany,
}

fn invalid_scope(scope: &Scope) -> String {
    match scope {
        Scope::Subtree(path) => format!(
            "invalid subtree {path:?}: the path must begin with \"/\", like \"/app/payments\""
        ),
        Scope::Target(name) => format!(
            "invalid module {name:?}: use a name like \"treewarden_remote\" or \"shop::payments\""
        ),
    }
}

#[derive(Clone, Debug)]
pub(super) struct Levels {
    settings: Targets,
    changes: Vec<LevelChange>,
}

/// Whether the events of a call site are written, as far as their metadata can tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Enabled {
    Written,
    Ignored,
    /// It depends on the path of the actor.
    Depends,
}

impl Levels {
    pub(super) fn new(settings: Targets) -> Self {
        Self {
            settings,
            changes: Vec::new(),
        }
    }

    pub(super) fn change(
        &mut self,
        now: Instant,
        scope: Scope,
        level: LevelFilter,
        lasts: Duration,
    ) -> Result<(), ChangeError> {
        let is_good = match &scope {
            Scope::Target(name) => !name.trim().is_empty() && !name.contains(['/', '=', ',']),
            Scope::Subtree(path) => path.starts_with('/'),
        };
        if !is_good {
            return Err(ChangeError::NoScope(scope));
        }
        self.end(&scope);
        if self.changes.len() >= CHANGES_MAX {
            return Err(ChangeError::TooMany);
        }
        // The duration is capped at a year, so that the addition cannot overflow.
        let year = Duration::from_secs(365 * 24 * 3600);
        let until = now + lasts.min(year);
        self.changes.push(LevelChange {
            scope,
            level,
            until,
        });
        Ok(())
    }

    /// Ends the change for `scope` early. Returns `false` if there is none.
    pub(super) fn end(&mut self, scope: &Scope) -> bool {
        let before = self.changes.len();
        self.changes.retain(|change| change.scope != *scope);
        self.changes.len() < before
    }

    /// Removes the expired changes, and returns whether there were any.
    pub(super) fn expire(&mut self, now: Instant) -> bool {
        let before = self.changes.len();
        self.changes.retain(|change| change.until > now);
        self.changes.len() < before
    }

    pub(super) fn next_end(&self) -> Option<Instant> {
        self.changes.iter().map(|change| change.until).min()
    }

    pub(super) fn changes(&self) -> &[LevelChange] {
        &self.changes
    }

    /// Returns the most verbose level that is enabled for any scope.
    pub(super) fn max(&self) -> LevelFilter {
        let settings = self.settings.iter().map(|(_, level)| level);
        let default = self.settings.default_level();
        let changes = self.changes.iter().map(|change| change.level);
        let all = settings.chain(default).chain(changes);
        all.max().unwrap_or(LevelFilter::OFF)
    }

    pub(super) fn verdict(&self, metadata: &Metadata<'_>) -> Enabled {
        let target = metadata.target();
        let level = *metadata.level();
        let is_written = self.is_target_written(target, level);
        let mut subtrees = self.changes.iter().filter(|change| change.is_subtree());
        if subtrees.any(|change| (level <= change.level) != is_written) {
            Enabled::Depends
        } else if is_written {
            Enabled::Written
        } else {
            Enabled::Ignored
        }
    }

    /// Returns whether an event about the actor at `path` is written.
    pub(super) fn is_written(&self, target: &str, level: Level, path: Option<&str>) -> bool {
        let subtree = path.and_then(|path| self.longest(|scope| subtree_holds(scope, path)));
        match subtree.filter(|_| target != AUDIT) {
            Some(change) => level <= change.level,
            None => self.is_target_written(target, level),
        }
    }

    fn is_target_written(&self, target: &str, level: Level) -> bool {
        match self.longest(|scope| target_holds(scope, target)) {
            _ if target == AUDIT => true,
            Some(change) => level <= change.level,
            None => self.settings.would_enable(target, &level),
        }
    }

    fn longest(&self, holds: impl Fn(&Scope) -> bool) -> Option<&LevelChange> {
        let holding = self.changes.iter().filter(|change| holds(&change.scope));
        holding.max_by_key(|change| match &change.scope {
            Scope::Target(name) | Scope::Subtree(name) => name.len(),
        })
    }
}

impl LevelChange {
    fn is_subtree(&self) -> bool {
        matches!(self.scope, Scope::Subtree(_))
    }
}

/// Returns whether `whole` equals `part`, or starts with `part` followed by `border`.
fn is_below(whole: &str, part: &str, border: &str) -> bool {
    let rest = whole.strip_prefix(part);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(border))
}

fn target_holds(scope: &Scope, target: &str) -> bool {
    matches!(scope, Scope::Target(name) if is_below(target, name, "::"))
}

fn subtree_holds(scope: &Scope, path: &str) -> bool {
    matches!(scope, Scope::Subtree(top) if is_below(path, top.trim_end_matches('/'), "/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    fn levels() -> Levels {
        Levels::new("info,remote=warn".parse().expect("they are levels"))
    }

    fn target(name: &str) -> Scope {
        Scope::Target(name.to_owned())
    }

    fn subtree(path: &str) -> Scope {
        Scope::Subtree(path.to_owned())
    }

    #[test]
    fn level_change_applies_only_to_its_scope_and_expires() {
        let now = Instant::now();
        let mut levels = levels();
        let debug = LevelFilter::DEBUG;
        levels.change(now, target("remote"), debug, MINUTE).unwrap();
        levels
            .change(now, subtree("/app/pay"), debug, 2 * MINUTE)
            .unwrap();
        let of = |levels: &Levels, target, path| levels.is_written(target, Level::DEBUG, path);
        assert!(of(&levels, "remote::links", None));
        assert!(!of(&levels, "remotely", None));
        assert!(!of(&levels, "shop", None));
        assert!(of(&levels, "shop", Some("/app/pay")));
        assert!(of(&levels, "shop", Some("/app/pay/1")));
        assert!(!of(&levels, "shop", Some("/app/payments")));
        assert_eq!(levels.next_end(), Some(now + MINUTE));
        assert!(!levels.expire(now + MINUTE / 2));
        assert!(levels.expire(now + MINUTE));
        assert!(!of(&levels, "remote::links", None));
        assert!(of(&levels, "shop", Some("/app/pay")));
        assert!(levels.expire(now + 2 * MINUTE));
        assert!(!of(&levels, "shop", Some("/app/pay")));
        assert_eq!(levels.max(), LevelFilter::INFO);
    }

    #[test]
    fn narrower_change_wins_and_can_reduce_verbosity() {
        let now = Instant::now();
        let mut levels = levels();
        let change = |levels: &mut Levels, scope, level| levels.change(now, scope, level, MINUTE);
        change(&mut levels, subtree("/"), LevelFilter::TRACE).unwrap();
        change(&mut levels, subtree("/app/loud"), LevelFilter::ERROR).unwrap();
        assert!(levels.is_written("shop", Level::TRACE, Some("/app/quiet")));
        assert!(!levels.is_written("shop", Level::WARN, Some("/app/loud/1")));
        assert!(levels.is_written("shop", Level::INFO, None));
    }

    #[test]
    fn invalid_scope_is_rejected_and_changes_are_bounded() {
        let now = Instant::now();
        let mut levels = levels();
        for scope in [
            subtree("app/pay"),
            target(""),
            target("/app"),
            target("a=b"),
        ] {
            let refused = levels.change(now, scope.clone(), LevelFilter::DEBUG, MINUTE);
            assert_eq!(refused, Err(ChangeError::NoScope(scope)));
        }
        for number in 0..CHANGES_MAX {
            let scope = target(&format!("m{number}"));
            levels
                .change(now, scope, LevelFilter::DEBUG, MINUTE)
                .unwrap();
        }
        let one_more = levels.change(now, target("more"), LevelFilter::DEBUG, Duration::MAX);
        assert_eq!(one_more, Err(ChangeError::TooMany));
        // A new level for the same scope does not count against the limit.
        assert!(
            levels
                .change(now, target("m1"), LevelFilter::TRACE, Duration::MAX)
                .is_ok()
        );
    }
}
