//! [`Waivers`], with which a member that cannot publish its candidacies lets younger ones run the
//! singletons that it lacks.
//!
//! For each singleton, one of any two boots has *precedence*, and at first that is the older one. The
//! other boot requests it over a link:
//!
//! * The older boot *waives* it if it has no candidacy. For the younger one, it is then no candidate.
//!   For the older one, the younger one then counts as a holder.
//! * The younger boot returns it if it does not run the work.
//!
//! Both count these transfers, and the older one has precedence while the count is even. Only the boot
//! with precedence raises the count, and each message carries the count of its sender. So the two never
//! both assume that they have precedence, even if messages are lost, delayed or repeated.

use std::collections::BTreeMap;
use std::future::pending;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::timeout;
use treewarden_base::{join::join_all, task};
use treewarden_runtime::{AskError, MessageContext, Reply};

use super::candidates::Candidacies;
use super::machine::age;
use crate::agent::AgentHandle;
use crate::membership::NodeId;
use crate::remote::endpoint::{Endpoint, Entrance, Offered};
use crate::remote::{CodecError, Lane, Links, LinksShared, OpenRefusal, RemoteMessage};

/// The endpoint that serves a [`Request`], and the prefix of its name.
const TARGET: &str = "~waivers/request";
const PREFIX: &str = "~waivers";

/// The pause before a node repeats the requests that were not granted.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// The number of transfers between two boots, by the hash of the singleton.
type Transfers = BTreeMap<u32, u64>;

/// Requests precedence for these singletons. The reply has the receiver's counts for them.
#[derive(Serialize, Deserialize)]
struct Request {
    from: NodeId,
    to: NodeId,
    transfers: Transfers,
    reply: Reply<Transfers>,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/waivers";
    const VERSION: u32 = 1;
}

/// A boot of this node, and one of another. A rejoin changes which of the nodes is older.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Pair {
    own: NodeId,
    other: NodeId,
}

impl Pair {
    fn is_own_older(&self) -> bool {
        age(&self.own) < age(&self.other)
    }
}

fn is_waived(transfers: u64) -> bool {
    !transfers.is_multiple_of(2)
}

/// The waivers for one singleton that involve the current boot of this node.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Waived {
    /// The older members, which do not start the work.
    pub(super) by: Vec<NodeId>,
    /// The younger members, which may run the work.
    pub(super) to: Vec<NodeId>,
}

/// The members whose precedence one election needs.
#[derive(PartialEq)]
struct Need {
    singleton: u32,
    members: Vec<NodeId>,
}

/// The waivers of one node.
pub(crate) struct Waivers {
    agent: AgentHandle,
    candidacies: Candidacies,
    transfers: watch::Sender<BTreeMap<Pair, Transfers>>,
    /// The key is the number of the election.
    needs: watch::Sender<BTreeMap<u64, Need>>,
}

impl Waivers {
    pub(super) fn new(agent: AgentHandle, candidacies: Candidacies) -> Arc<Self> {
        Arc::new(Self {
            agent,
            candidacies,
            transfers: watch::Sender::default(),
            needs: watch::Sender::default(),
        })
    }

    /// Answers the requests of other nodes, and sends those of this one, until this value is dropped.
    pub(crate) fn connect(self: &Arc<Self>, links: &Links) {
        let endpoint = Arc::new(RequestEndpoint(Arc::downgrade(self)));
        let resolver = move |_: &str, message: &str, version: u32| match (message, version) {
            (Request::NAME, Request::VERSION) => {
                Ok(Entrance::new::<Request, Request>(endpoint.clone()))
            }
            _ => Err(OpenRefusal::WrongType),
        };
        links
            .expose_endpoints(PREFIX, Arc::new(resolver))
            .expect("nothing has this prefix yet");

        let needs = self.needs.subscribe();
        task::detach(keep_requesting(Arc::downgrade(self), needs, links.weak()));
    }

    pub(super) fn of(&self, singleton: u32) -> Waived {
        let me = self.agent.id();
        let mut waived = Waived::default();
        for (pair, transfers) in self.transfers.borrow().iter() {
            if pair.own != me || !transfers.get(&singleton).copied().is_some_and(is_waived) {
                continue;
            }
            if pair.is_own_older() {
                waived.to.push(pair.other.clone());
            } else {
                waived.by.push(pair.other.clone());
            }
        }
        waived
    }

    pub(super) fn changes(&self) -> Changes {
        Changes(self.transfers.subscribe())
    }

    /// Sets the members whose precedence an election needs. An empty list ends its requests.
    pub(super) fn request(&self, election: u64, singleton: u32, members: Vec<NodeId>) {
        self.needs.send_if_modified(|needs| {
            if members.is_empty() {
                return needs.remove(&election).is_some();
            }
            let need = Need { singleton, members };
            let is_new = needs.get(&election) != Some(&need);
            needs.insert(election, need);
            is_new
        });
    }

    /// Returns the counts to send to each member whose precedence an election needs.
    fn due_requests(&self) -> BTreeMap<Pair, Transfers> {
        let me = self.agent.id();
        let known = self.transfers.borrow();
        let mut due = BTreeMap::<Pair, Transfers>::new();
        for Need { singleton, members } in self.needs.borrow().values() {
            for member in members {
                let pair = Pair {
                    own: me.clone(),
                    other: member.clone(),
                };
                let count = known.get(&pair).and_then(|known| known.get(singleton));
                let count = count.copied().unwrap_or(0);
                due.entry(pair).or_default().insert(*singleton, count);
            }
        }
        due
    }

    fn answer(&self, request: Request) {
        // The counts of an unknown member would be forgotten, and no election would wait for it.
        if !self.is_member(&request.from) {
            return request.reply.refuse(AskError::Refused);
        }
        let pair = Pair {
            own: request.to,
            other: request.from,
        };

        let mut answer = request.transfers;
        self.update(&pair, &mut |known| {
            // An election publishes that it runs, and then reads the counts again. So the
            // candidacies must be read under the lock of the counts.
            let running = self.candidacies.running_by_singleton();
            for (singleton, count) in &mut answer {
                *count = known.get(singleton).copied().unwrap_or(0).max(*count);
                let gives_way = if pair.is_own_older() {
                    !is_waived(*count) && !running.contains_key(singleton)
                } else {
                    is_waived(*count) && running.get(singleton) != Some(&true)
                };
                *count = count.saturating_add(gives_way.into());
            }
            merge(known, &answer)
        });
        request.reply.send(answer);
    }

    /// Changes the counts of a pair, and wakes the elections if `change` returns `true`.
    fn update(&self, pair: &Pair, change: &mut dyn FnMut(&mut Transfers) -> bool) {
        self.transfers.send_if_modified(|all| {
            // Membership forgets only the boots that are down.
            if !all.contains_key(pair) {
                let me = self.agent.id();
                all.retain(|pair, _| pair.own == me && self.is_member(&pair.other));
            }
            change(all.entry(pair.clone()).or_default())
        });
    }

    fn is_member(&self, id: &NodeId) -> bool {
        let member = self.agent.member(id.name.as_str());
        member.is_some_and(|member| member.id == *id)
    }
}

/// Raises the known counts to the newer ones, and returns whether any has changed.
fn merge(known: &mut Transfers, newer: &Transfers) -> bool {
    let mut has_changed = false;
    for (singleton, count) in newer {
        if *count > known.get(singleton).copied().unwrap_or(0) {
            known.insert(*singleton, *count);
            has_changed = true;
        }
    }
    has_changed
}

/// A subscription to the changes of all waivers of a node.
pub(super) struct Changes(watch::Receiver<BTreeMap<Pair, Transfers>>);

impl Changes {
    /// Resolves after the next change. Cancel safe.
    pub(super) async fn next(&mut self) {
        if self.0.changed().await.is_err() {
            pending().await // The node and all its elections are gone.
        }
    }
}

/// Sends one request to each member that an election needs, in rounds. It holds no strong reference
/// while it waits, because that would keep the agent of a dropped node alive.
async fn keep_requesting(
    waivers: Weak<Waivers>,
    mut needs: watch::Receiver<BTreeMap<u64, Need>>,
    links: Weak<LinksShared>,
) {
    while needs.wait_for(|needs| !needs.is_empty()).await.is_ok() {
        let Some(due) = waivers.upgrade().map(|waivers| waivers.due_requests()) else {
            return;
        };
        let ask = |(pair, transfers)| send_request(&waivers, &links, pair, transfers);
        join_all(due.into_iter().map(ask)).await;

        // A new need begins the next round at once.
        let _ = timeout(RETRY_INTERVAL, needs.changed()).await;
    }
}

async fn send_request(
    waivers: &Weak<Waivers>,
    links: &Weak<LinksShared>,
    pair: Pair,
    transfers: Transfers,
) {
    let Some(there) = links
        .upgrade()
        .map(|links| links.remote(&pair.other, TARGET))
    else {
        return;
    };
    let there = there.on(Lane::Control);
    let asking = there.ask(|reply| Request {
        from: pair.own.clone(),
        to: pair.other.clone(),
        transfers,
        reply,
    });

    match asking.timeout(REQUEST_TIMEOUT).await {
        Ok(answer) => {
            if let Some(waivers) = waivers.upgrade() {
                waivers.update(&pair, &mut |known| merge(known, &answer));
            }
        }
        Err(error) => {
            let member = &pair.other;
            tracing::debug!(%member, %error, "failed to request the precedence for singletons");
        }
    }
}

struct RequestEndpoint(Weak<Waivers>);

impl Endpoint<Request> for RequestEndpoint {
    fn offer(&self, request: Request, _: Option<&MessageContext>) -> Offered<Request> {
        let Some(waivers) = self.0.upgrade() else {
            return Offered::Gone(request);
        };
        waivers.answer(request);
        Offered::Taken
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        // It is never full.
        Box::pin(pending())
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        tracing::warn!(%sender, %error, "failed to decode a request for the precedence for singletons");
    }
}
