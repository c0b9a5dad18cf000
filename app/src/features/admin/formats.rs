//! The operator's upgrade of the formats, and its progress.

use std::collections::BTreeMap;
use std::fmt;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::join::join_all;
use treewarden_runtime::{Action, ActionOrder, Failure, MetricFamily};
use treewarden_supervisor::Child;

use super::{Admin, AdminError, unavailable};
use crate::base::data_dir::record_level;
use crate::base::{NEWEST, OLDEST, add_metrics};
use crate::deployment::{StartOrder, Wiring};
use crate::protocol::REMAINING;

const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

type Counts = BTreeMap<String, u64>;

/// The format level of a service, and the progress of the migration to it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FormatStatus {
    /// The level that the service writes, from 1 to 3. A new service has level 3.
    pub level: u32,
    /// The amount of each kind of unfinished work, by its description.
    pub remaining: BTreeMap<String, u64>,
}

impl FormatStatus {
    /// Returns whether the service has the newest level, and all its data has been migrated.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.level == NEWEST && self.remaining.is_empty()
    }
}

impl fmt::Display for FormatStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let level = self.level;
        if self.is_complete() {
            return write!(f, "the service has format level {level}");
        }
        if level < NEWEST {
            return write!(
                f,
                "the service has format level {level}, and can be upgraded to {NEWEST}"
            );
        }

        write!(f, "migrating to format level {level}")?;
        for (what, count) in &self.remaining {
            write!(f, "; {what}: {count}")?;
        }
        Ok(())
    }
}

impl Admin {
    /// Switches the service to the newest stored formats. **This cannot be undone.**
    ///
    /// It returns once the decision is durable. The data is migrated in the background, also after a
    /// restart, and [`formats`](Self::formats) reports the progress. Repeating the call is safe.
    ///
    /// # Errors
    ///
    /// Fails with [`AdminError::Unsupported`], which names the nodes, while a member or a voter of
    /// the cluster runs no app, does not read the newest formats, or does not respond.
    pub async fn upgrade_formats(&self) -> Result<(), AdminError> {
        self.upgrade_formats_ignoring(&[]).await
    }

    async fn upgrade_formats_ignoring(&self, nodes: &[&str]) -> Result<(), AdminError> {
        let stopped = || Err(Failure::msg("the node has stopped"));
        let shared = &self.shared;
        let raising = Box::pin(async move {
            if shared.formats.level() == Some(NEWEST) {
                Ok(None)
            } else {
                shared.agreement.upgrade_formats(shared, nodes).await
            }
        });
        match shared.home.run(raising, stopped).await {
            Ok(None) => Ok(()),
            Ok(Some(obstacles)) => Err(AdminError::Unsupported(format!(
                "failed to upgrade the formats: {obstacles}; upgrade, start or remove each of \
                 them, or pass --ignore for a member that never runs this app"
            ))),
            Err(cause) => Err(unavailable("upgrade the formats", &cause)),
        }
    }

    /// Returns the format level, and what remains to be migrated on all nodes.
    ///
    /// # Errors
    ///
    /// Fails until this node has learned the level. A store that does not respond counts as
    /// unfinished work.
    pub async fn formats(&self) -> Result<FormatStatus, AdminError> {
        let shared = &self.shared;
        let mut remaining = Counts::new();
        let failed = |cause| unavailable("read the format level", &cause);
        let level = shared
            .formats
            .level()
            .ok_or_else(|| failed(Failure::msg("the app is still starting")))?;
        if level > OLDEST {
            let ask =
                |home| shared.call_range_within::<Counts>(home, REMAINING, &(), STATUS_TIMEOUT);
            for counts in join_all(shared.homes().map_err(failed)?.into_iter().map(ask)).await {
                let silent = |_| [("stores that are busy or unavailable".into(), 1)].into();
                for (what, count) in counts.unwrap_or_else(silent) {
                    *remaining.entry(what).or_default() += count;
                }
            }
        }
        remaining.retain(|_, count| *count > 0);
        Ok(FormatStatus { level, remaining })
    }
}

/// Adds the service, the metric, and the child that copies the level to the data directory.
pub(crate) fn install(wiring: &mut Wiring) {
    let formats = wiring.shared.formats.clone();
    wiring.services.add(REMAINING, move |_, store, (): ()| {
        formats.clone().remaining(store)
    });

    let formats = wiring.shared.formats.clone();
    let dir = wiring.config.dir();
    let child = Child::future("$formats", move || {
        let formats = formats.clone();
        let dir = dir.clone();
        async move {
            // A new record has the oldest level, so only a higher one is written.
            let mut level = OLDEST;
            while level < NEWEST {
                level = formats.above(level).await;
                // A program that does not know the level then refuses this directory. A failure is
                // harmless, because it also refuses the stores, and the next start tries again.
                if let Err(error) = record_level(dir.clone(), level).await {
                    tracing::debug!(target: "treewarden::app", %error, "failed to record the format level");
                }
            }

            // The child must not exit, because its supervisor would restart it.
            pending::<()>().await;
        }
    });
    wiring.add_child(StartOrder::Monitors, child);

    add_metrics(&wiring.shared.system, &wiring.shared, |shared| {
        let family = MetricFamily::gauge(
            "app_format_level",
            "The level of the stored formats, or 0 until the node knows it.",
        );
        let level = f64::from(shared.formats.level().unwrap_or(0));
        vec![family.sample([("app", shared.name.clone().into())], level)]
    });
}

pub(crate) fn actions(admin: &Arc<Admin>) -> [Action; 5] {
    let path = format!("formats/{}", admin.shared.name);
    let action = |verb, effect: &str, upgrades: bool| {
        let admin = admin.clone();
        Action::new(&*path, verb, effect, move |order: ActionOrder| {
            let admin = admin.clone();
            async move {
                if !upgrades {
                    return Ok(admin.formats().await?.to_string());
                }
                let ignored: Vec<_> = order.value.split_whitespace().collect();
                admin.upgrade_formats_ignoring(&ignored).await?;
                Ok(format!("the service writes format level {NEWEST}"))
            }
        })
    };
    let polled = admin.clone();
    let progress = Action::new(&*path, "progress.json", "", move |_| {
        let admin = polled.clone();
        async move {
            let status = admin.formats().await?;
            let (is_done, text) = (status.is_complete(), status.to_string());
            Ok(serde_json::json!({ "is_done": is_done, "text": text }).to_string())
        }
    });
    let upgrades = "Migrates the service to the newest stored formats. This cannot be undone.";
    [
        action(
            "status",
            "Shows the format level, and the progress of a migration.",
            false,
        )
        .read_only(),
        action("progress", "", false).for_programs(),
        progress.for_programs(),
        action("upgrade", upgrades, true).destructive(),
        action("upgrade-ignoring", upgrades, true)
            .input("the members that never run this app", "")
            .destructive(),
    ]
}
