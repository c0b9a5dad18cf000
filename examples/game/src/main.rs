//! A guessing game with one actor for each room, on three processes: `cargo run -p game`.
//!
//! With `TREEWARDEN__CLUSTER_SECRET` and `TREEWARDEN__CLUSTER_SEEDS`, the process is one node.

mod terminal;

use std::{cmp::Ordering, process::ExitCode, time::Duration};

use treewarden::cluster::{Node, topic::ClusterTopic};
use treewarden::keyed::{Handoff, Keyed, Start};
use treewarden::{prelude::*, supervisor};

/// A room has a secret number from 1 to 100, and stops when a player has found it.
struct Room {
    name: String,
    secret: u8,
    guesses: u32,
    node: String,
    news: ClusterTopic<String>,
}

#[treewarden::actor(remote = "game/room")]
impl Room {
    #[ask]
    async fn guess(&mut self, number: u8, cx: &mut Context<Self>) -> String {
        self.guesses += 1;
        let room = format!("{} on {}, guess {}", self.name, self.node, self.guesses);
        match number.cmp(&self.secret) {
            Ordering::Less => format!("{room}: {number} is too low"),
            Ordering::Greater => format!("{room}: {number} is too high"),
            Ordering::Equal => {
                self.news.publish(format!("{} is solved", self.name)).await;
                cx.stop(); // The next guess starts a new game.
                format!("{room}: {number} is right")
            }
        }
    }
}

/// The game continues when the room moves to another node.
impl Handoff for Room {
    type State = (u8, u32);

    fn hand_off(self) -> (u8, u32) {
        (self.secret, self.guesses)
    }
}

impl Room {
    fn open(name: String, start: Start<(u8, u32)>, node: &Node) -> Result<Self, Failure> {
        let (secret, guesses) = start.into_state().unwrap_or((terminal::random_number(), 0));
        Ok(Self {
            secret,
            guesses,
            node: node.id().name.to_string(),
            news: node.topic("news")?,
            name,
        })
    }
}

async fn start() -> Result<Tree, Failure> {
    let node = Node::from_env(&System::new("game")).await?;
    let here = node.clone();
    let open = move |name, start| std::future::ready(Room::open(name, start, &here));
    let rooms = Keyed::with_handoff("room", &node, open).idle_timeout(Duration::from_secs(600));
    let terminal = terminal::child(&node, rooms.handle());
    let tree = Supervisor::one_for_one("game").child(rooms).child(terminal);
    Ok(tree.start(node.system()).await?)
}

#[tokio::main]
async fn main() -> ExitCode {
    terminal::launch_three_nodes_unless_this_is_one().await;
    supervisor::run(start()).await
}
