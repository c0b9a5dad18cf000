//! References inside messages: their encoding and their identity.
//!
//! A reference travels as an [`Address`]. A local actor gets the address that it also has in groups,
//! so references from both sources are equal.

use std::{
    hash::{Hash, Hasher},
    sync::{Arc, PoisonError, RwLock, Weak},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::Site;

use super::{ActorHandle, Route};
use crate::{
    groups::{Address, ClusterGroups, ClusterRef, Directory, local::Targets},
    remote::{LinksShared, RemoteMessage},
};

/// The wire form of a reference.
#[derive(Serialize, Deserialize)]
enum Reference {
    Actor(Address),
    Name(String),
    Key { name: String, key: String },
}

/// The nodes of this process. Serde passes no context, so a reference finds its node here.
static NODES: RwLock<Vec<KnownNode>> = RwLock::new(Vec::new());

struct KnownNode {
    site: Site,
    directory: Weak<Directory>,
}

/// Lets references travel in the messages of the node that has this directory.
pub(crate) fn add_site(directory: &Arc<Directory>) {
    let Some(links) = directory.links() else {
        return;
    };
    let mut nodes = NODES.write().unwrap_or_else(PoisonError::into_inner);
    nodes.retain(|node| node.directory.strong_count() > 0);
    nodes.push(KnownNode {
        site: links.site(),
        directory: Arc::downgrade(directory),
    });
}

/// Returns the directory of a node of this process, unless that node was dropped.
fn groups_at(site: Site) -> Option<ClusterGroups> {
    let nodes = NODES.read().unwrap_or_else(PoisonError::into_inner);
    let node = nodes.iter().find(|node| node.site == site)?;
    node.directory.upgrade().map(ClusterGroups::new)
}

/// The node that is encoding or decoding a message on this thread.
struct CurrentNode {
    groups: ClusterGroups,
    links: Arc<LinksShared>,
}

impl CurrentNode {
    fn find() -> Result<Self, &'static str> {
        const NO_NODE: &str = "a reference to an actor can only be part of a message between \
            running nodes, and cannot be stored; store a name instead";

        let groups = groups_at(Site::current()).ok_or(NO_NODE)?;
        Ok(Self {
            links: groups.directory.links().ok_or(NO_NODE)?,
            groups,
        })
    }
}

impl<M: RemoteMessage> Serialize for ClusterRef<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let CurrentNode { groups, links } = CurrentNode::find().map_err(ser::Error::custom)?;
        let address = match self {
            Self::Remote(actor) => Address {
                node: actor.node().clone(),
                target: actor.name().to_owned(),
            },
            Self::Local(actor) => {
                // Each call of `expose` starts a task, and an actor may send its reference often.
                let target = groups.target_of(actor);
                if links.exposed(&target).as_ref() != Some(actor) {
                    links.expose(&target, actor).map_err(ser::Error::custom)?;
                    groups.note_exposed(&target, actor);
                }

                let node = links.id();
                let mut boots = groups.directory.boots.locked();
                if !boots.contains(&node.boot) {
                    boots.push(node.boot);
                }
                Address { node, target }
            }
        };
        Reference::Actor(address).serialize(serializer)
    }
}

impl<M: RemoteMessage> Serialize for ActorHandle<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Route::Actor(actor) => actor.serialize(serializer),
            Route::Name(named) => {
                CurrentNode::find().map_err(ser::Error::custom)?;
                Reference::Name(named.name.clone()).serialize(serializer)
            }
            Route::Key(route) => {
                CurrentNode::find().map_err(ser::Error::custom)?;
                let (name, key) = route.identity();
                let name = name.to_owned();
                let key = key.to_owned();
                Reference::Key { name, key }.serialize(serializer)
            }
            Route::Router(_) | Route::Group(_) => Err(ser::Error::custom(
                "a router cannot be sent to another node; send the name of a group instead",
            )),
        }
    }
}

impl<'de, M: RemoteMessage> Deserialize<'de> for ActorHandle<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let node = CurrentNode::find().map_err(de::Error::custom)?;
        let address = match Reference::deserialize(deserializer)? {
            Reference::Actor(address) => address,
            Reference::Name(name) => return Ok(node.groups.named(&name)),
            Reference::Key { name, key } => return Ok(node.groups.keyed(&name).of(key)),
        };

        // A reference that returns to its actor's node is local again. If the actor is gone, it
        // stays remote, so that its message still decodes and only calls through it fail.
        // An ask that has waited through a rejoin still has the earlier boot.
        let is_own_boot = |boot| node.groups.directory.boots.locked().contains(boot);
        let me = node.links.id();
        let is_own = address.node.name == me.name
            && (address.node.boot == me.boot || is_own_boot(&address.node.boot));
        if is_own
            && let Some(actor) = node.links.exposed(&address.target)
            && node.groups.target_of(&actor) == address.target
        {
            return Ok(ClusterRef::Local(actor).into());
        }
        Ok(node.links.remote(&address.node, &address.target).into())
    }
}

impl<'de, M: RemoteMessage> Deserialize<'de> for ClusterRef<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match ActorHandle::deserialize(deserializer)?.0 {
            Route::Actor(actor) => Ok(actor),
            _ => Err(de::Error::custom(
                "expected a reference to one actor, but found a name or a key",
            )),
        }
    }
}

impl<M: RemoteMessage> PartialEq for ClusterRef<M> {
    /// Returns whether both references have the same [`Address`].
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Local(one), Self::Local(other)) => one == other,
            (Self::Remote(one), Self::Remote(other)) => one == other,
            // The remote one may have returned to this node after its actor had stopped.
            (Self::Local(local), Self::Remote(remote))
            | (Self::Remote(remote), Self::Local(local)) => {
                let home = remote.links().filter(|links| links.id() == *remote.node());
                let groups = home.and_then(|links| groups_at(links.site()));
                groups.is_some_and(|groups| groups.target_of(local) == remote.name())
            }
        }
    }
}

impl<M: RemoteMessage> Eq for ClusterRef<M> {}

impl<M: RemoteMessage> Hash for ClusterRef<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Self::Local(actor) => Targets::stem_for(actor.id()).hash(state),
            Self::Remote(actor) => Targets::stem_of(actor.name()).hash(state),
        }
    }
}
