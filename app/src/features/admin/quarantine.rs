//! Lists and releases work that is suspected of killing its process.

use std::sync::Arc;

use treewarden_base::escape::escaped;
use treewarden_runtime::{Action, Failure};

use super::deliveries::action;
use super::{Admin, AdminError};
use crate::base::{Range, range_count};
use crate::deployment::Wiring;
use crate::protocol::inspection::Suspect;
use crate::protocol::{RELEASE, SUSPECTS};
use crate::tables::serve_range;

impl Admin {
    /// Returns the work that is quarantined or suspected of killing a process, on all nodes.
    ///
    /// # Errors
    ///
    /// Fails if a range cannot be reached.
    pub async fn suspects(&self) -> Result<Vec<Suspect>, AdminError> {
        let ranges = Range::all().collect();
        let found: Vec<Vec<Suspect>> = self
            .ask_ranges("list the suspects", ranges, SUSPECTS, &())
            .await?;
        Ok(found.concat())
    }

    /// Gives quarantined work one more attempt, once the cluster can lose a node. If the process
    /// dies again, the work returns to quarantine. Returns whether [such work](Self::suspects)
    /// exists.
    ///
    /// # Errors
    ///
    /// Fails if its range cannot be reached or written. A retry is safe.
    pub async fn release(&self, id: &str) -> Result<bool, AdminError> {
        self.change_suspect(id, false).await
    }

    async fn change_suspect(&self, id: &str, forgets: bool) -> Result<bool, AdminError> {
        let range = id.split_once('-').and_then(|(range, _)| range.parse().ok());
        let ranges = range
            .filter(|range| *range < range_count())
            .map(Range)
            .into_iter()
            .collect();
        let found = self
            .ask_ranges("release a suspect", ranges, RELEASE, &(id, forgets))
            .await?;
        let exists = found.contains(&true);
        if exists {
            tracing::warn!(target: "treewarden::app", id, forgets, "an operator has released a suspect");
        }
        Ok(exists)
    }
}

pub(super) fn actions(admin: &Arc<Admin>) -> [Action; 3] {
    let lists =
        "Lists the work that is quarantined or suspected of killing a process. Changes nothing.";
    let releases = "Gives quarantined work one more attempt, which may kill one node.";
    let forgets = "Removes the record of a suspect. If the work still exists, it runs at once, \
                   even if the cluster cannot afford to lose a node.";
    let input = "an ID from the list";
    [
        action(admin, "quarantine", "list", lists, list).read_only(),
        action(admin, "quarantine", "release", releases, |admin, id| {
            release(admin, id, false)
        })
        .input(input, ""),
        action(admin, "quarantine", "forget", forgets, |admin, id| {
            release(admin, id, true)
        })
        .input(input, "")
        .destructive(),
    ]
}

async fn list(admin: Arc<Admin>, _: String) -> Result<String, Failure> {
    let suspects = admin.suspects().await?;
    let mut lines = vec![format!("listed: {}", suspects.len())];
    lines.extend(suspects.iter().map(|suspect| {
        let state = if suspect.is_quarantined {
            "quarantined"
        } else {
            "suspect"
        };
        let work = escaped(&suspect.work);
        format!(
            "{} {state}: {work} of {:?}, crashes: {}",
            suspect.id, suspect.target, suspect.crashes
        )
    }));
    Ok(lines.join("\n"))
}

async fn release(admin: Arc<Admin>, id: String, forgets: bool) -> Result<String, Failure> {
    if admin.change_suspect(id.trim(), forgets).await? {
        if forgets {
            Ok(format!("forgotten: {id}"))
        } else {
            Ok(format!("released: {id}"))
        }
    } else {
        Err(Failure::msg(format!(
            "there is no suspect {id:?}; enter an ID from the action list"
        )))
    }
}

/// Adds the services that list the suspects of a range, and that release or forget one of them. The
/// latter responds with whether the range has a suspect with the ID.
pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(wiring, SUSPECTS, |_, state, (): ()| async move {
        Ok(state.holds.read(|holds| {
            let suspects = holds.suspects().map(|suspect| Suspect {
                id: suspect.subject.id(state.range),
                target: suspect.subject.target.clone(),
                work: suspect.subject.work.clone(),
                crashes: suspect.crashes,
                is_quarantined: suspect.is_quarantined(),
            });
            suspects.collect::<Vec<_>>()
        }))
    });

    serve_range(
        wiring,
        RELEASE,
        |_, state, (id, forgets): (String, bool)| async move {
            let changed = state.holds.change(|holds| {
                let suspect = holds
                    .suspects()
                    .find(|suspect| suspect.subject.id(state.range) == id)?;
                let subject = suspect.subject.clone();
                // Released work keeps its record, and gets one more trial.
                if forgets {
                    holds.forget(|other| *other == subject);
                } else {
                    holds.release(&subject);
                }
                Some(())
            });

            // The save also runs without a match, because an earlier request may have forgotten the
            // suspect in memory and then failed to write that.
            state.holds.save().await?;
            Ok(changed.is_some())
        },
    );
}
