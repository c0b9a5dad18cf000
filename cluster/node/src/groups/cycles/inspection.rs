//! The step of a search that runs on the node of one actor.

use std::{
    future::pending,
    pin::Pin,
    sync::{Arc, Weak},
};

use serde::{Deserialize, Serialize};
use treewarden_runtime::{MessageContext, Reply, plumbing::waits::Inspected};

use super::{CallWait, Party};
use crate::{
    groups::{Address, ClusterGroups, Directory},
    membership::NodeId,
    remote::{
        CodecError, Links, OpenRefusal, RemoteMessage,
        endpoint::{Endpoint, Entrance, Offered},
    },
};

/// The endpoint that serves a [`Request`], and the prefix of its name.
pub(super) const TARGET: &str = "~cycles/inspect";
const PREFIX: &str = "~cycles";

/// The tells that a search must find.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Goal {
    /// Its target is empty if the origin holds up only local senders.
    pub(super) origin: Address,
    /// Whether the tells that wait for credit from the origin are returned to their senders.
    pub(super) refuses_tells: bool,
}

/// Asks a node what one of its actors waits for.
#[derive(Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) party: Party,
    pub(super) goal: Goal,
    pub(super) reply: Reply<Findings>,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/inspect-waits";
    const VERSION: u32 = 2;
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Findings {
    /// Whether the actor waits for a tell that needs credit from the origin.
    pub(super) needs_credit: bool,
    /// The other parties that it waits for.
    pub(super) awaited: Vec<Party>,
}

/// Makes this node answer the [`Request`]s of others.
pub(crate) fn serve(links: &Links, directory: &Arc<Directory>) {
    let endpoint = Arc::new(Inspector(Arc::downgrade(directory)));
    let resolver = move |_: &str, message: &str, version: u32| match (message, version) {
        (Request::NAME, Request::VERSION) => {
            Ok(Entrance::new::<Request, Request>(endpoint.clone()))
        }
        _ => Err(OpenRefusal::WrongType),
    };
    links
        .expose_endpoints(PREFIX, Arc::new(resolver))
        .expect("nothing has this prefix yet");
}

struct Inspector(Weak<Directory>);

impl Endpoint<Request> for Inspector {
    fn offer(&self, request: Request, _: Option<&MessageContext>) -> Offered<Request> {
        let Some(directory) = self.0.upgrade() else {
            return Offered::Gone(request);
        };
        let Located { actor, elsewhere } = locate(&ClusterGroups::new(directory), &request.party);
        let findings = actor.map(|actor| inspect(&actor, &request.goal));
        let mut findings = findings.unwrap_or_default();
        findings.awaited.extend(elsewhere);
        request.reply.send(findings);
        Offered::Taken
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        // It is never full.
        Box::pin(pending())
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        tracing::warn!(%sender, %error, "failed to decode a request to inspect the waits of an actor");
    }
}

/// Returns what an actor of this node waits for, and ends the waits that the goal names.
pub(super) fn inspect(actor: &Inspected, goal: &Goal) -> Findings {
    let mut findings = Findings::default();
    for found in actor.external_waits() {
        let Some(CallWait { party, is_tell }) = CallWait::of(&found.subject) else {
            continue;
        };
        match party {
            Party::Exposed(address) if is_tell && address == goal.origin => {
                findings.needs_credit = true;
                if goal.refuses_tells {
                    found.end(Box::new(()));
                }
            }
            party => findings.awaited.push(party),
        }
    }
    findings
}

/// A party, as far as this node knows it.
pub(super) struct Located {
    pub(super) actor: Option<Inspected>,
    /// The places on other nodes where it may run too.
    pub(super) elsewhere: Vec<Party>,
}

pub(super) fn locate(groups: &ClusterGroups, party: &Party) -> Located {
    let exposed = |target: &str| groups.directory.links()?.inspected(target);
    let mut elsewhere = Vec::new();
    let actor = match party {
        Party::Exposed(address) => exposed(&address.target),
        Party::Key { set, key, .. } => {
            let location = groups.locate_key(set, key);
            for node in location.predecessors {
                elsewhere.push(Party::Key {
                    set: set.clone(),
                    key: key.clone(),
                    predecessor: Some(node),
                });
            }
            location.actor
        }
    };
    Located { actor, elsewhere }
}
