//! [`Blueprint`]: an entity type without its Rust type.
//!
//! Generic functions and the bodies of `async fn` are compiled in the crate that uses them. Generic
//! code of an app therefore only passes values like this one, and calls functions that return boxed
//! futures. A program then compiles its own handlers and codecs, and not the hosts or the cluster.

use treewarden_entities::internal::AnyPersistent;
use treewarden_entities::{Entity, Kind};
use treewarden_persistence::Journal;
use treewarden_runtime::Failure;

use crate::node::StoreOf;
use crate::protocol::Request;

/// Creates the entity with a key, before its recovery.
type Create = Box<dyn Fn(String, Journal) -> Result<AnyPersistent<Request>, Failure> + Send + Sync>;

pub(crate) struct Blueprint {
    pub(crate) name: &'static str,
    pub(super) create: Create,
    pub(super) normalize_key: fn(&str) -> Option<String>,
}

impl Blueprint {
    pub(crate) fn into_kind(
        self,
        store_of: StoreOf,
    ) -> Kind<impl Entity<Key = String, Msg = Request>> {
        let stores = move |shard, token| store_of(shard, token);
        AnyPersistent::kind(self.name, stores, self.create).normalize_keys(self.normalize_key)
    }
}
