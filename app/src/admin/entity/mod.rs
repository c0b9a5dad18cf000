//! The report on one entity, which its page in the dashboard and `treewarden entity` show.
//!
//! The action `inspect` returns it with the payloads. The action `status` leaves them out, and is
//! open to every reader of the dashboard. A part that cannot be read in time is named as a *gap*.

mod owner;
mod report;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use treewarden_runtime::{Action, ActionOrder, Failure};

use self::owner::{INCOMING, OWNED, Owned, Query};
use super::{Admin, AdminError};
use crate::App;
use crate::messaging::listing::Listing;
use crate::messaging::owner::is_unknown;
use crate::ranges::Range;

/// How long the owner of a range has to respond.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Each report asks all ranges, so each action runs only this many at a time.
const CONCURRENT_MAX: usize = 4;
/// The limit of a journal's name.
const ENTITY_BYTES_MAX: usize = 1024;

/// Returns the name of the node that owns a range.
pub(super) type OwnerOf = Arc<dyn Fn(Range) -> Option<String> + Send + Sync>;

struct Reporter {
    admin: Weak<Admin>,
    owner_of: Option<OwnerOf>,
    has_content: bool,
    permits: Semaphore,
}

pub(super) fn install(app: &mut App, admin: &Arc<Admin>, owner_of: Option<OwnerOf>) {
    owner::serve(app);
    let [status, inspect] = [false, true].map(|has_content| {
        Arc::new(Reporter {
            admin: Arc::downgrade(admin),
            owner_of: owner_of.clone(),
            has_content,
            permits: Semaphore::new(CONCURRENT_MAX),
        })
    });
    let entity_types: Vec<_> = app.registry.entity_types.keys().copied().collect();
    app.system().actions().add(move || {
        status.admin.upgrade()?;
        let actions = entity_types.iter().flat_map(|name| {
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
        Action::new(format!("entities/{entity_type}"), verb, effect, report).input("its key", "")
    }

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
        let owner = self.owner(range);
        let (owned, (incoming, gaps)) = tokio::join!(
            admin
                .shared
                .call_range_within(range, OWNED, &query, TIMEOUT),
            self.incoming(&admin, &query)
        );
        let owned = owned.unwrap_or_else(|error| Owned {
            gaps: vec![format!(
                "its owner ({owner}) did not answer: {}",
                cause(&error)
            )],
            ..Owned::default()
        });
        let report = report::of(
            &admin.shared.name,
            &query,
            &owner,
            &owned,
            (&incoming, gaps),
        );
        Ok(format!("{report:#}"))
    }

    /// A message is stored in the range of its sender, so this asks all ranges. It also returns a
    /// gap for each node with ranges that have failed.
    async fn incoming(&self, admin: &Admin, query: &Query) -> (Listing, Vec<String>) {
        let ask = |range| async move {
            let owner = self.owner(range);
            (
                owner,
                admin
                    .shared
                    .call_range_within(range, INCOMING, query, TIMEOUT)
                    .await,
            )
        };
        let mut asks: FuturesUnordered<_> = Range::all().map(ask).collect();
        let (mut incoming, mut failed) = (Listing::default(), BTreeMap::new());
        while let Some((owner, listing)) = asks.next().await {
            match listing {
                Ok(listing) => incoming.add(listing),
                Err(error) => failed.entry(owner).or_insert((0, error)).0 += 1,
            }
        }
        let gaps = failed.iter().map(|(owner, (count, error))| {
            format!(
                "{count} ranges on {owner} did not list their messages to it: {}",
                cause(error)
            )
        });
        (incoming, gaps.collect())
    }

    fn owner(&self, range: Range) -> String {
        match self.owner_of.as_ref().map(|owner_of| owner_of(range)) {
            None => "this process".into(),
            Some(None) => "no node".into(),
            Some(Some(node)) => format!("node {node}"),
        }
    }
}

/// Like [`Admin::key`], but it also works while the store does not respond.
async fn key(admin: &Admin, entity_type: &str, input: String) -> Result<String, Failure> {
    if entity_type.len() + input.len() >= ENTITY_BYTES_MAX {
        return Err(Failure::msg(format!(
            "the key is too long; with its type, the limit is {ENTITY_BYTES_MAX} bytes"
        )));
    }
    match timeout(TIMEOUT, admin.key(entity_type, input.clone())).await {
        Err(_) | Ok(Err(AdminError::Unavailable(_))) => {
            let requests = admin.shared.entity_type(entity_type);
            Ok(requests
                .and_then(|it| it.parse_key(&input))
                .unwrap_or(input))
        }
        Ok(key) => Ok(key?),
    }
}

fn cause(error: &Failure) -> String {
    match is_unknown(error) {
        true => "the node runs an earlier release; use the actions events and list there".into(),
        false => format!("{error:#}"),
    }
}
