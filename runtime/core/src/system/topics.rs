//! The topics of a system, by name and without their types.

use std::{
    any::{Any, TypeId},
    sync::Arc,
};

use crate::base::sharded_map::ShardedMap;

/// The topics of one system. They live as long as it does.
#[derive(Default)]
pub(crate) struct Topics {
    pub(crate) topics: ShardedMap<Arc<str>, Named>,
}

pub(crate) struct Named {
    pub(crate) topic: Box<dyn Any + Send + Sync>,
    pub(crate) type_id: TypeId,
    pub(crate) message_type: &'static str,
}
