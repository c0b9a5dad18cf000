//! Keeps a node that has not joined its cluster from replacing an assignment that it cannot see.
//!
//! Without a Raft store, a new coordinator gets the assignment from the members that it knows. A
//! node that knows none would find no assignment, and take all ranges from their owners.

use tokio::time::{sleep, timeout};

use crate::session::unique_holder;
use crate::shared::Shared;

/// Returns when this node may compete for the coordinator's lease `name`.
///
/// That is when it has joined, or when it is the only running node. Every other node tries to
/// acquire that lease several times per session, so none runs if the lease is free both before and
/// after a whole session.
pub(super) async fn wait_for_turn(shared: &Shared, name: &str) {
    let state = &shared.state;
    let config = &state.config;
    let until_alone = async {
        // A probe can hold up the next coordinator, so a node that joins promptly makes none.
        sleep(config.session / 4).await;

        let mut was_free = false;
        loop {
            let holder = unique_holder(&state.node.id());
            let acquire = config.leases.acquire(name, &holder, config.session / 4);
            let token = timeout(config.session / 2, acquire)
                .await
                .ok()
                .and_then(Result::ok);
            if let Some(token) = token {
                // If this fails, the lease expires.
                let _ = config.leases.release(name, &holder, token).await;
                if was_free {
                    return;
                }
            }
            was_free = token.is_some();
            sleep(config.session).await;
        }
    };

    tokio::select! {
        biased;
        _ = state.node.joined() => {}
        () = until_alone => {}
    }
}
