//! A room, of which the cluster has one actor for each name.

use std::collections::BTreeSet;

/// The state is only in memory, so a room is empty after it has moved to another node.
#[derive(Default)]
pub struct Room {
    players: BTreeSet<String>,
}

#[treewarden::actor(remote = "my-service/room")]
impl Room {
    /// Adds a player, and returns all players of the room.
    #[ask]
    pub fn join(&mut self, player: String) -> BTreeSet<String> {
        self.players.insert(player);
        self.players.clone()
    }

    #[ask]
    pub fn players(&mut self) -> BTreeSet<String> {
        self.players.clone()
    }
}
