//! Decides whether a process belongs to the service that owns a schema. Sans-I/O.

/// The identity of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    /// The names of the app and of its cluster.
    pub(super) name: String,
    /// A random ID that the cluster keeps in its Raft store. It is empty for a single process, and
    /// after a takeover until the new owner has connected.
    pub(super) id: String,
    /// The fingerprints of the cluster's keys, which outlast the loss of its Raft store.
    pub(super) keys: Vec<String>,
}

/// How a process relates to the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Same,
    /// The same configuration with another Raft store. It is the owner after the loss of all its
    /// disks, unless the owner is still running.
    Rebuilt,
    Other,
}

impl Owner {
    pub(super) fn named(app: &str, cluster: Option<&str>) -> Self {
        let name = match cluster {
            Some(cluster) => format!("app {app:?} in cluster {cluster:?}"),
            None => format!("app {app:?}"),
        };
        let (id, keys) = Default::default();
        Self { name, id, keys }
    }

    pub(super) fn relation_to(&self, process: &Self) -> Relation {
        if self.name != process.name {
            Relation::Other
        } else if self.id.is_empty() || self.id == process.id {
            Relation::Same
        } else if self.keys.iter().any(|key| process.keys.contains(key)) {
            Relation::Rebuilt
        } else {
            Relation::Other
        }
    }

    /// Explains why a process with this name must not use the schema.
    pub(super) fn refusal_of(&self, name: &str) -> String {
        let difference = if self.name == name {
            "and this cluster of the same name has another Raft store and key".into()
        } else {
            format!("not to {name}")
        };
        format!(
            "the schema belongs to {}, {difference}; correct database_url or database_schema, or \
             stop the owner and run `treewarden store take-over`",
            self.name
        )
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        format!("{}\n{}\n{}\n", self.name, self.id, self.keys.join(" ")).into()
    }

    /// Ignores further lines, which a later release may add.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut lines = str::from_utf8(bytes).ok()?.lines();
        Some(Self {
            name: lines.next()?.into(),
            id: lines.next()?.into(),
            keys: lines.next()?.split_whitespace().map(Into::into).collect(),
        })
    }
}
