//! Learns whether each owner runs an entity type, and with which message version.
//!
//! A node asks once per session of the owner, before it sends the first message. The entity types
//! of a node are fixed for a session. Commands do not depend on the message type, so ranges move
//! between all versions.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use treewarden_base::log_limit::LogLimit;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{CodecError, Lane, RemoteAskError, RemoteMessage, RemoteRef};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{AskError, Failure, MessageContext, Reply, TellError};

use super::wire::IngressMsg;
use super::{AnyKind, Envelope, RemoteKey, ShardedKind, shape};
use crate::state::NodeState;
use crate::table::{Owner, Range};

/// How long a node has to respond.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The shortest time between two warnings about one entity type and node.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// How long health reports an owner after it could not take a message.
const REPORTED_FOR: Duration = Duration::from_secs(60);

/// The message type of an entity type on one node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct MessageType {
    name: String,
    version: u32,
    compatible_since: u32,
}

impl MessageType {
    pub(super) fn of<M: RemoteMessage>() -> Self {
        Self {
            name: M::NAME.into(),
            version: M::VERSION,
            compatible_since: M::COMPATIBLE_SINCE,
        }
    }
}

/// How the entity type on another node relates to the one here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Same,
    /// It has this other version, and checks the [shape] of each message.
    Compatible(u32),
    /// It has this version, and one of the two excludes the other.
    Excluded(u32),
    OtherType,
    Missing,
}

impl Relation {
    fn between(own: &MessageType, other: Option<&MessageType>) -> Self {
        let Some(other) = other else {
            return Self::Missing;
        };
        if own.name != other.name {
            Self::OtherType
        } else if own.version == other.version {
            Self::Same
        } else if own.version < other.compatible_since || other.version < own.compatible_since {
            Self::Excluded(other.version)
        } else {
            Self::Compatible(other.version)
        }
    }

    /// Explains why the node cannot take a message, as a predicate of that node.
    fn describe<M: RemoteMessage>(self) -> String {
        let name = M::NAME;
        let own = M::VERSION;
        let has =
            |other| format!("has version {other} of {name:?}, and this node has version {own}");
        match self {
            Self::Same | Self::Missing => "does not run this entity type".into(),
            Self::OtherType => format!("expects another message type than {name:?}"),
            Self::Compatible(other) => format!("{}; the message is of a newer variant", has(other)),
            Self::Excluded(other) => format!("{}; COMPATIBLE_SINCE separates them", has(other)),
        }
    }
}

/// A message for an ingress, with its context.
type Wrapped<K, M> = (IngressMsg<K, M>, Option<MessageContext>);

/// What one entity type knows about the other nodes.
pub(super) struct Relations {
    known: Mutex<HashMap<NodeName, Known>>,
    warnings: Mutex<LogLimit<Warning>>,
}

struct Known {
    owner: Owner,
    relation: Relation,
    /// When it last could not take a message.
    rejected_at: Option<Instant>,
}

/// The kinds of warnings, each of which is logged once in a period.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Warning {
    Incompatible(NodeName),
    Undecodable,
    Unencodable,
    LostInHandoff,
}

impl Default for Relations {
    fn default() -> Self {
        Self {
            known: Mutex::default(),
            warnings: Mutex::new(LogLimit::new(1, WARNING_INTERVAL)),
        }
    }
}

impl Relations {
    fn admits(&self, warning: Warning) -> bool {
        let now = Instant::now().into_std();
        self.warnings.locked().admits(warning, now)
    }
}

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    pub(super) fn known_relation(&self, owner: &Owner) -> Option<Relation> {
        let known = self.relations.known.locked();
        let known = known.get(&owner.node.name)?;
        (known.owner == *owner).then_some(known.relation)
    }

    /// Returns the relation to `owner`, and asks that node if necessary.
    pub(super) async fn relation(&self, owner: &Owner) -> Result<Relation, RemoteAskError> {
        if let Some(relation) = self.known_relation(owner) {
            return Ok(relation);
        }
        let relation = tokio::select! {
            relation = Box::pin(self.ask_relation(owner)) => relation?,
            () = self.state.until_lost(owner) => return Err(RemoteAskError::NodeDown),
        };
        let table = self.state.table();
        let mut known = self.relations.known.locked();
        let before = known.get(&owner.node.name);
        // A reply for an earlier session can arrive late.
        if before.is_none_or(|before| {
            before.owner != *owner && (table.names(owner) || !table.names(&before.owner))
        }) {
            let entry = Known {
                owner: owner.clone(),
                relation,
                rejected_at: None,
            };
            known.insert(owner.node.name.clone(), entry);
        }
        Ok(relation)
    }

    async fn ask_relation(&self, owner: &Owner) -> Result<Relation, RemoteAskError> {
        let state = &self.state;
        let server = state.node.remote(&owner.node, &server_name(state));
        let server = server.on(Lane::Control);
        let ask = server.ask(|reply| Request::Describe(self.name().into(), reply));
        let other = ask.context(MessageContext::new()).timeout(TIMEOUT).await?;
        Ok(Relation::between(&MessageType::of::<M>(), other.as_ref()))
    }

    /// Returns a reference to an endpoint of `owner`.
    pub(super) fn endpoint<T: RemoteMessage>(&self, owner: &Owner, name: &str) -> RemoteRef<T> {
        let links = self.state.node.links();
        links.remote_endpoint(&owner.node, name, T::VERSION)
    }

    /// Prepares a message for `owner`. If that node cannot take it, this is counted and logged, and
    /// the result for its sender is returned.
    pub(super) fn wrap(
        &self,
        (owner, relation): (&Owner, Relation),
        seen: u64,
        envelope: Envelope<K, M>,
    ) -> Result<Wrapped<K, M>, Result<(), TellError<M>>> {
        let shape = match relation {
            Relation::Same => None,
            Relation::Compatible(version) if envelope.message.introduced_in() <= version => {
                Some(shape::of(&envelope.message))
            }
            _ => return Err(self.refuse_incompatible(owner, relation, envelope)),
        };
        let message = IngressMsg::Envelope {
            seen,
            key: envelope.key,
            message: envelope.message,
            shape,
            guard: envelope.guard,
        };
        Ok((message, envelope.travelling.into_context()))
    }

    #[cold]
    fn refuse_incompatible(
        &self,
        owner: &Owner,
        relation: Relation,
        envelope: Envelope<K, M>,
    ) -> Result<(), TellError<M>> {
        self.counts.incompatible.fetch_add(1, Ordering::Relaxed);
        let node = &owner.node.name;
        if let Some(known) = self.relations.known.locked().get_mut(node) {
            known.rejected_at = Some(Instant::now());
        }
        if self.relations.admits(Warning::Incompatible(node.clone())) {
            let why = relation.describe::<M>();
            tracing::warn!(
                kind = self.name(),
                "did not send a message: node {owner} {why}"
            );
        }
        // A `TellError` cannot name this cause, so an asker gets it through the reply.
        if !envelope.guard.is_armed() {
            return Err(TellError::Stopped(envelope.message));
        }
        guest::refuse(AskError::Incompatible, envelope.message);
        Ok(())
    }

    /// Counts and logs a message of another node that this node could not decode.
    pub(super) fn note_undecodable(&self, sender: &NodeName, error: &CodecError) {
        self.counts.incompatible.fetch_add(1, Ordering::Relaxed);
        if self.relations.admits(Warning::Undecodable) {
            // The cause can quote a value of any length from the message.
            let error: String = error.to_string().chars().take(500).collect();
            tracing::warn!(
                kind = self.name(), %sender, message_type = M::NAME, version = M::VERSION, error,
                "failed to decode a message for an entity; its sender probably runs another \
                 version of the program"
            );
        }
    }

    /// Logs why a message is returned to its sender, whose error cannot name the cause.
    pub(super) fn note_unencodable(&self, range: Range, error: &dyn std::fmt::Display) {
        if self.relations.admits(Warning::Unencodable) {
            tracing::warn!(
                kind = self.name(), %range, %error,
                "failed to send a message to the owner of its entity"
            );
        }
    }

    /// Counts and logs an accepted message that did not reach the next owner of its range.
    pub(super) fn note_lost_in_handoff(&self, range: Range, error: &str) {
        self.counts.lost.fetch_add(1, Ordering::Relaxed);
        if self.relations.admits(Warning::LostInHandoff) {
            tracing::warn!(
                kind = self.name(), %range, error,
                "failed to hand an accepted message to the next owner; it and any further ones are \
                 counted as lost"
            );
        }
    }

    /// Returns an owner that has recently been unable to take a message, with the reason.
    pub(super) fn recent_rejection(&self) -> Option<String> {
        let mut recent: Vec<_> = (self.relations.known.locked().values())
            .filter(|known| {
                known
                    .rejected_at
                    .is_some_and(|at| at.elapsed() < REPORTED_FOR)
            })
            .map(|known| (known.owner.clone(), known.relation))
            .collect();
        recent.retain(|(owner, _)| self.state.table().names(owner));
        let (owner, relation) = recent.into_iter().min_by(|a, b| a.0.cmp(&b.0))?;
        Some(format!("node {owner} {}", relation.describe::<M>()))
    }
}

/// New variants go to the end.
#[derive(Serialize, Deserialize)]
enum Request {
    /// Returns the message type of an entity type, if the node runs it.
    Describe(String, Reply<Option<MessageType>>),
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/sharding-types";
    const VERSION: u32 = 1;
}

fn server_name(state: &NodeState) -> String {
    format!("sharding/{}/types", state.config.name)
}

/// Describes `kinds` to other nodes until the result is dropped.
pub(crate) fn expose_types(
    state: &NodeState,
    kinds: &[Arc<dyn AnyKind>],
) -> Result<Serving, Failure> {
    let describe = |kind: &Arc<dyn AnyKind>| (kind.name().to_owned(), kind.message_type());
    let types: Vec<_> = kinds.iter().map(describe).collect();
    let server = Server::new(move |Request::Describe(kind, reply)| {
        let found = types.iter().find(|(name, _)| *name == kind);
        reply.send(found.map(|(_, message_type)| message_type.clone()));
    });
    let name = format!("{}/types", state.control_name());
    Ok(server.expose(&state.node, &name, &server_name(state))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn either_version_can_exclude_the_other() {
        let of = |name: &str, version, compatible_since| MessageType {
            name: name.into(),
            version,
            compatible_since,
        };
        for (other, expected) in [
            (of("m", 3, 0), Relation::Same),
            (of("m", 2, 0), Relation::Compatible(2)),
            (of("m", 4, 3), Relation::Compatible(4)),
            (of("m", 1, 0), Relation::Excluded(1)),
            (of("m", 4, 4), Relation::Excluded(4)),
            (of("other", 3, 0), Relation::OtherType),
        ] {
            assert_eq!(Relation::between(&of("m", 3, 2), Some(&other)), expected);
        }
    }
}
