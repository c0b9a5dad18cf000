//! Internal API for the other cluster crates, which can change in any version.

use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_base::env::PerProcess;
use treewarden_runtime::{Actor, ActorRef, System};

pub use crate::groups::calls::hints::{KeyLocation, Moving, SelfCall};
pub use crate::groups::calls::keyed::{
    BUCKET_PREFIX, BUCKETS, DroppedAsk, KeyedCall, OpenReplies, Turn, bucket_name, bucket_of,
    dropped_ask_target, full_name, shortened, turn_target,
};
pub use crate::groups::calls::named::reception_group;
pub use crate::groups::marks::Mark;
pub use crate::server::{Server, Serving};
pub use crate::singleton::{candidates::Participation, elections::LeaveTurn};

/// Spawns one of Treewarden's own actors at the path `/$NAME#NUMBER`.
///
/// `name` starts with the component, as in `sharding/shop/control`. The dashboard groups the actors
/// by that first segment. The number keeps the path unique when a component restarts.
pub fn spawn<A: Actor>(system: &System, name: &str, actor: A) -> ActorRef<A::Msg> {
    static SPAWNED: PerProcess<AtomicU64> = PerProcess::new(|| AtomicU64::new(1));
    let name = format!("${name}#{}", SPAWNED.get().fetch_add(1, Ordering::Relaxed));
    let actor = system.spawn_named(&*name, actor);
    let actor = actor.expect("the number makes the name unique");
    // The registry would keep the actor alive, and list it among the user's names.
    system.registry().unregister(&name);
    actor
}
