//! The report on one entity, which its page in the dashboard and `treewarden entity` show.
//!
//! The action `inspect` returns it with the payloads. The action `status` leaves them out, and is
//! open to every reader of the dashboard. A part that cannot be read in time is named as a *gap*.

mod owner;
mod report;
pub(crate) mod state;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use treewarden_base::plural::counted;
use treewarden_runtime::{Action, ActionOrder, Failure};

use self::state::States;
use super::calls::OperatorCommands;
use super::{Admin, AdminError};
use crate::base::Range;
use crate::deployment::Wiring;
use crate::protocol::inspection::{Listing, Owned, Query};
use crate::protocol::{ADDRESS_BYTES_MAX, INCOMING, OWNED};
use crate::supervision::requests_of;

/// How long the owner of a range has to respond.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Each report asks all ranges, so each action runs only this many at a time.
const CONCURRENT_MAX: usize = 4;

/// The names of an app's entity types, with the states of the event-sourced ones.
pub(crate) type EntityTypes = BTreeMap<&'static str, Option<States>>;

struct Reporter {
    admin: Weak<Admin>,
    types: Arc<EntityTypes>,
    has_content: bool,
    permits: Semaphore,
}

pub(super) fn install(wiring: &mut Wiring, admin: &Arc<Admin>, types: EntityTypes) {
    owner::serve(wiring);
    let types = Arc::new(types);
    let [status, inspect] = [false, true].map(|has_content| {
        Arc::new(Reporter {
            admin: Arc::downgrade(admin),
            types: types.clone(),
            has_content,
            permits: Semaphore::new(CONCURRENT_MAX),
        })
    });

    wiring.shared.system.actions().add(move || {
        status.admin.upgrade()?;
        let actions = types.keys().flat_map(|name| {
            [
                inspect.action(name, "inspect"),
                status.action(name, "status").for_programs(),
            ]
        });
        Some(actions.collect())
    });
}

impl Reporter {
    fn action(self: &Arc<Self>, entity_type: &'static str, verb: &'static str) -> Action {
        let effect = "Shows the state, events, timers and deliveries of an entity, with their \
                      content. Changes nothing.";
        let reporter = self.clone();
        let report = move |order: ActionOrder| reporter.clone().report(entity_type, order.value);
        Action::new(format!("entities/{entity_type}"), verb, effect, report)
            .input("its key", "")
            .read_only()
    }

    /// Returns the report on the entity whose key an operator has entered, as JSON. It combines
    /// what the entity's owner knows with the messages that all ranges have for it.
    async fn report(self: Arc<Self>, entity_type: &str, input: String) -> Result<String, Failure> {
        let admin = self
            .admin
            .upgrade()
            .ok_or_else(|| Failure::msg("the service has stopped"))?;
        let permit = timeout(TIMEOUT, self.permits.acquire()).await;
        let _permit = permit.map_err(|_| {
            Failure::msg("this node is busy with other entities' reports; try again")
        })?;

        let query = Query {
            entity_type: entity_type.into(),
            key: key(&admin, entity_type, input).await?,
            has_content: self.has_content,
        };
        let range = Range::of(&query.key);
        let owner = admin.shared.agreement.owner(range);
        let (owned, (incoming, incoming_gaps)) = tokio::join!(
            admin
                .shared
                .call_range_within(range, OWNED, &query, TIMEOUT),
            self.incoming(&admin, &query)
        );

        // An unreachable owner becomes a gap, because the rest of the report is still useful.
        let mut owned = owned.unwrap_or_else(|error| Owned {
            gaps: vec![format!("its owner ({owner}) did not answer: {error:#}")],
            ..Owned::default()
        });

        // An event-sourced entity stores no current state, so it is computed from its events. That
        // runs the program's code, and is skipped for an entity that is unreadable or may have
        // killed a process.
        let mut current = None;
        if let Some(states) = self.types[entity_type]
            && self.has_content
            && state::may_compute(&owned)
        {
            let computed = state::first(states(admin.shared.clone(), query.key.clone())).await;
            match computed {
                Ok(state) => current = Some(state),
                Err(gap) => owned.gaps.push(gap),
            }
        }

        let mut report = report::of(
            &admin.shared.name,
            &query,
            &owner,
            &owned,
            &incoming,
            incoming_gaps,
        );
        report["current"] = serde_json::json!(current);
        report["commands"] = admin.shared.get::<OperatorCommands>().describe(entity_type);
        Ok(format!("{report:#}"))
    }

    /// A message is stored in the range of its sender, so this asks all ranges. It also returns a
    /// gap for each node with ranges that have failed.
    async fn incoming(&self, admin: &Admin, query: &Query) -> (Listing, Vec<String>) {
        let ask = |range| async move {
            let owner = admin.shared.agreement.owner(range);
            let asking = (admin.shared).call_range_within(range, INCOMING, query, TIMEOUT);
            (owner, asking.await)
        };
        let mut asks: FuturesUnordered<_> = Range::all().map(ask).collect();
        let mut incoming = Listing::default();
        let mut failed = BTreeMap::new();
        while let Some((owner, listing)) = asks.next().await {
            match listing {
                Ok(listing) => incoming.add(listing),
                Err(error) => failed.entry(owner).or_insert((0, error)).0 += 1,
            }
        }
        let gaps = failed.iter().map(|(owner, (count, error))| {
            format!(
                "{} on {owner} did not list their messages to it: {error:#}",
                counted(*count, "range", "ranges")
            )
        });
        (incoming, gaps.collect())
    }
}

/// Like [`Admin::key`], but it also works while the store does not respond.
async fn key(admin: &Admin, entity_type: &str, input: String) -> Result<String, Failure> {
    if entity_type.len() + input.len() >= ADDRESS_BYTES_MAX {
        return Err(Failure::msg(format!(
            "the key is too long; with its type, the limit is {ADDRESS_BYTES_MAX} bytes"
        )));
    }
    match timeout(TIMEOUT, admin.key(entity_type, input.clone())).await {
        Err(_) | Ok(Err(AdminError::Unavailable(_))) => {
            let requests = requests_of(&admin.shared, entity_type);
            Ok(requests
                .and_then(|requests| requests.parse_key(&input))
                .unwrap_or(input))
        }
        Ok(key) => Ok(key?),
    }
}
