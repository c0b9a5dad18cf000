//! A chat on three processes: `cargo run -p chat`.

mod terminal;

use std::process::ExitCode;

use treewarden::singleton::{Handoff, Singleton};
use treewarden::{cluster::Node, prelude::*, supervisor};

/// Each node has a room, which shows the chat.
struct Room;

#[treewarden::actor(remote = "chat/room")]
impl Room {
    #[tell]
    fn show(&self, line: String) {
        println!("{line}");
    }
}

/// One node at a time numbers the lines.
struct Counter(u64);

#[treewarden::actor(remote = "chat/counter")]
impl Counter {
    #[ask]
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

/// The count moves with the counter when its node stops gracefully.
impl Handoff for Counter {
    type State = u64;

    fn hand_off(self) -> u64 {
        self.0
    }
}

async fn say(node: &Node, counter: &CounterClient, text: &str) -> Result<(), Failure> {
    let number = counter.next().await?; // This waits if the counter is moving to another node.
    let line = format!("#{number} <{}> {text}", node.id().name);
    for room in node.groups().members("rooms") {
        if let Err(error) = RoomClient::from(room).show(line.clone()).await {
            println!("* a room missed this line: {error}");
        }
    }
    Ok(())
}

#[tokio::main]
async fn main() -> ExitCode {
    terminal::launch_three_nodes_unless_this_is_one().await;

    supervisor::run(async {
        let node = Node::from_env(&System::new("chat")).await?;
        let counter = Singleton::with_handoff("counter", &node, |start| async {
            Ok(Counter(start.into_state().unwrap_or(0)))
        });
        let terminal = terminal::child(&node, counter.handle().into());
        let tree = Supervisor::one_for_one("chat")
            .child(Child::actor("room", |_init| async { Ok(Room) }))
            .child(counter)
            .child(terminal)
            .start(node.system())
            .await?;
        let room = tree.actor::<RoomMsg>("room")?;
        node.groups().join("rooms", &room)?;
        Ok(tree)
    })
    .await
}
