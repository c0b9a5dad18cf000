//! Pauses and resumes deliveries.
//!
//! The pause of an entity is stored in its range, which refuses its messages and timers. The pause
//! of an entity type or of an outbox is stored in every range.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::escape::escaped;
use treewarden_base::join::join_all;
use treewarden_base::task;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::{Admin, AdminError, unavailable};
use crate::base::{RANGES, Range};
use crate::deployment::Wiring;
use crate::entity::{DurableEntity, IntoKey};
use crate::protocol::{ENTITIES, PAUSE, PAUSED, QueueKind};
use crate::supervision::{has_type_of, requests_of};
use crate::tables::{Messaging, serve_range};

/// The most paused entities in one range. All its pauses are written together.
const PAUSED_MAX: usize = 1000;

/// The deliveries that an operator can [pause](Admin::pause). It is displayed as `entities/TYPE`,
/// `entities/TYPE/KEY`, `outbox/NAME` or `activity/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Deliveries(String);

impl Deliveries {
    /// Selects the messages and timers of one entity.
    pub fn to_entity<E: DurableEntity>(key: impl IntoKey<E::Key>) -> Self {
        Self(format!("{ENTITIES}{}/{}", E::NAME, key.into_text()))
    }

    /// Selects the messages and timers of all entities of a type.
    #[must_use]
    pub fn to_type<E: DurableEntity>() -> Self {
        Self(format!("{ENTITIES}{}", E::NAME))
    }

    /// Selects the calls of an [outbox](crate::App::outbox).
    #[must_use]
    pub fn to_outbox(name: &str) -> Self {
        Self(QueueKind::Outbox.queue(name).to_string())
    }

    /// Selects the attempts of an [activity's function](crate::App::activity).
    #[must_use]
    pub fn to_activity(name: &str) -> Self {
        Self(QueueKind::Activity.queue(name).to_string())
    }

    /// Returns the type and the key, if this selects one entity.
    fn entity(&self) -> Option<(&str, &str)> {
        self.0.strip_prefix(ENTITIES)?.split_once('/')
    }

    fn ranges(&self) -> Vec<Range> {
        match self.entity() {
            Some((_, key)) => vec![Range::of(&key.into())],
            None => Range::all().collect(),
        }
    }
}

impl fmt::Display for Deliveries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Admin {
    /// Pauses deliveries on all nodes until they are [resumed](Self::resume), also across restarts.
    ///
    /// Deliveries that are running finish. The others wait in order, and count toward the
    /// [backlog](crate::AppConfig::backlog_max). Calls are not affected.
    ///
    /// # Errors
    ///
    /// Fails if the app has no such entity type, activity or outbox, or if a range cannot be
    /// reached or written. Some ranges may then be paused, and a retry is safe.
    pub async fn pause(&self, deliveries: &Deliveries) -> Result<(), AdminError> {
        let shared = &self.shared;
        shared
            .homes()
            .map_err(|cause| unavailable("pause deliveries", &cause))?;
        let exists = match deliveries.0.strip_prefix(ENTITIES) {
            Some(rest) => has_type_of(shared, rest),
            None => shared
                .get::<Messaging>()
                .declared
                .queues
                .contains_key(&*deliveries.0),
        };
        if !exists {
            return Err(AdminError::Unsupported(format!(
                "failed to pause {:?}: the app has no such entity type, activity or outbox; enter {FORMS}",
                deliveries.0
            )));
        }
        self.set_paused(deliveries, true).await.map(drop)
    }

    /// Ends a [pause](Self::pause), and returns whether there was one. The deliveries continue in
    /// order within 3 seconds. The pauses of an entity and of its type are independent.
    ///
    /// # Errors
    ///
    /// Fails if a range cannot be reached or written. Some ranges may then stay paused, and a retry
    /// is safe.
    pub async fn resume(&self, deliveries: &Deliveries) -> Result<bool, AdminError> {
        self.set_paused(deliveries, false).await
    }

    /// Returns the deliveries that are paused.
    ///
    /// # Errors
    ///
    /// Fails if a range cannot be reached.
    pub async fn paused(&self) -> Result<Vec<Deliveries>, AdminError> {
        Ok(self.paused_ranges().await?.into_keys().collect())
    }

    /// Returns each pause with the number of ranges that have it.
    async fn paused_ranges(&self) -> Result<BTreeMap<Deliveries, usize>, AdminError> {
        let ranges = Range::all().collect();
        let paused: Vec<Vec<String>> = self
            .ask_ranges("list the pauses", ranges, PAUSED, &())
            .await?;
        let mut counts = BTreeMap::new();
        for name in paused.into_iter().flatten() {
            *counts.entry(Deliveries(name)).or_default() += 1;
        }
        Ok(counts)
    }

    async fn set_paused(
        &self,
        deliveries: &Deliveries,
        is_paused: bool,
    ) -> Result<bool, AdminError> {
        let verb = if is_paused { "pause" } else { "resume" };
        let operation = format!("{verb} {:?}", deliveries.0);
        let request = (&deliveries.0, is_paused);
        let changed = self
            .ask_ranges(&operation, deliveries.ranges(), PAUSE, &request)
            .await?;
        let has_changed = changed.contains(&true);
        if has_changed {
            tracing::warn!(target: "treewarden::app", %deliveries, "an operator has {verb}d deliveries");
        }
        Ok(has_changed)
    }

    /// Calls a service in all these ranges, even if some of them fail.
    pub(super) async fn ask_ranges<R: DeserializeOwned + Send + 'static>(
        &self,
        operation: &str,
        ranges: Vec<Range>,
        service: &str,
        request: &(impl Serialize + Sync),
    ) -> Result<Vec<R>, AdminError> {
        let ask = |range| self.shared.call_range(range, service, request);
        let responses = join_all(ranges.into_iter().map(ask)).await;
        let failed = responses
            .iter()
            .filter(|response| response.is_err())
            .count();
        let operation = format!("{operation} in {failed} of {} ranges", responses.len());
        let responses: Result<_, _> = responses.into_iter().collect();
        responses.map_err(|cause| unavailable(&operation, &cause))
    }

    /// Reads what an operator has entered.
    async fn deliveries(&self, input: &str) -> Result<Deliveries, AdminError> {
        let entered = Deliveries(input.into());
        match entered.entity() {
            Some((kind, key)) if requests_of(&self.shared, kind).is_some() => {
                let key = self.key(kind, key.into()).await?;
                Ok(Deliveries(format!("{ENTITIES}{kind}/{key}")))
            }
            _ => Ok(entered),
        }
    }
}

const FORMS: &str = "entities/TYPE, entities/TYPE/KEY, activity/NAME or outbox/NAME";

/// Creates an action with the path `app/NAME/PART`.
pub(super) fn action<F>(
    admin: &Arc<Admin>,
    part: &str,
    verb: &'static str,
    effect: &str,
    act: fn(Arc<Admin>, String) -> F,
) -> Action
where
    F: Future<Output = Result<String, Failure>> + Send + 'static,
{
    let path = format!("app/{}/{part}", admin.shared.name);
    let admin = admin.clone();
    Action::new(path, verb, effect, move |order: ActionOrder| {
        let acting = act(admin.clone(), order.value);
        // The task reaches all ranges even if the operator disconnects.
        async move { task::spawn(acting).await? }
    })
}

pub(super) fn actions(admin: &Arc<Admin>) -> [Action; 3] {
    let pauses = "Pauses messages and timers, or an outbox, on all nodes until they are resumed. \
                  They wait in order. Calls continue.";
    let resumes = "Ends a pause. The deliveries continue in order.";
    let lists = "Lists the paused deliveries. Changes nothing.";
    [
        action(admin, "deliveries", "pause", pauses, pause).input(FORMS, ""),
        action(admin, "deliveries", "resume", resumes, resume).input(FORMS, ""),
        action(admin, "deliveries", "list", lists, list).read_only(),
    ]
}

async fn pause(admin: Arc<Admin>, input: String) -> Result<String, Failure> {
    let deliveries = admin.deliveries(&input).await?;
    admin.pause(&deliveries).await?;
    Ok(format!("paused: {}", escaped(&deliveries.0)))
}

async fn resume(admin: Arc<Admin>, input: String) -> Result<String, Failure> {
    let deliveries = admin.deliveries(&input).await?;
    if admin.resume(&deliveries).await? {
        Ok(format!("resumed: {}", escaped(&deliveries.0)))
    } else {
        Err(Failure::msg(format!(
            "failed to resume {input:?}: it has no pause; enter a line from the action list"
        )))
    }
}

async fn list(admin: Arc<Admin>, _: String) -> Result<String, Failure> {
    let paused = admin.paused_ranges().await?;
    let mut lines = vec![format!("paused: {}", paused.len())];
    lines.extend(paused.into_iter().map(|(deliveries, ranges)| {
        let name = escaped(&deliveries.0);
        if ranges < deliveries.ranges().len() {
            format!("{name} (in {ranges} of {RANGES} ranges; repeat the pause or resume)")
        } else {
            name.to_string()
        }
    }));
    Ok(lines.join("\n"))
}

/// Registers the services of a range that list its pauses, and that start or end one. The second
/// returns whether it has changed anything.
pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(wiring, PAUSED, |_, state, (): ()| async move {
        Ok(state.holds.read(|holds| holds.stored.paused.clone()))
    });

    serve_range(
        wiring,
        PAUSE,
        |_, state, (name, is_paused): (String, bool)| async move {
            let is_entity = Deliveries(name.clone()).entity().is_some();
            let has_changed = state.holds.change(|holds| {
                let paused = &holds.stored.paused;

                // The limit applies only to entities, so that a full range can still pause their
                // type.
                let adds_entity = is_paused && is_entity && !paused.contains(&name);
                if adds_entity && paused.len() >= PAUSED_MAX {
                    return Err(Failure::msg(format!(
                        "it has {PAUSED_MAX} pauses; pause the type instead"
                    )));
                }
                Ok(holds.stored.set_paused(&name, is_paused, now_ms()))
            })?;

            let saved = state.holds.save().await;

            // A change that is not durable is undone. Otherwise it would be listed, and then end
            // with the next restart.
            if saved.is_err() && has_changed {
                state
                    .holds
                    .change(|holds| holds.stored.set_paused(&name, !is_paused, now_ms()));
            }

            // This also runs after a failed save, because an undone pause may have held deliveries.
            state.resume();
            saved?;
            Ok(has_changed)
        },
    );
}
