//! A shared text for each room, and who is in it, on three processes: `cargo run -p rooms`.

use std::{collections::BTreeMap, env, process::ExitCode, sync::Arc, time::Duration};

use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::{extract::Path, response::Html, routing::get};
use futures_util::{SinkExt, StreamExt, stream};
use serde_json::{Value, json};
use treewarden::cluster::{presence::PresenceUpdate, topic::ClusterTopic};
use treewarden::{keyed::Handoff, prelude::*, runtime::SlowSubscriber, supervisor};

/// The version and the text of each line, by its number. A page ignores an outdated version.
type Lines = BTreeMap<u8, (u64, String)>;

/// The actor that has the text of a room. It runs on one of the nodes, and moves in a deploy.
struct Room {
    lines: Lines,
    changes: ClusterTopic<Value>,
}

#[treewarden::actor(remote = "rooms/room")]
impl Room {
    /// After a failure, the room starts empty, and the pages must drop what they have.
    #[hook]
    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        self.changes.publish(json!({ "all": self.lines })).await;
        Ok(())
    }

    #[ask]
    fn read(&self) -> Lines {
        self.lines.clone()
    }

    /// Replaces one line. Repeating that is harmless, so a page resends its unconfirmed edits.
    #[tell]
    async fn edit(&mut self, number: u8, text: String) {
        let line = self.lines.entry(number).or_default();
        *line = (line.0 + 1, text);
        let change = json!({ "changed": { number.to_string(): line } });
        self.changes.publish(change).await;
    }
}

impl Handoff for Room {
    type State = Lines;

    fn hand_off(self) -> Lines {
        self.lines
    }
}

type Frame = Option<Result<Message, axum::Error>>;

/// The actor of one WebSocket. If it fails, the socket closes, and the page connects again.
struct Session {
    node: Arc<Node>,
    room: String,
    user: String,
    output: stream::SplitSink<WebSocket, Message>,
    input: Option<stream::SplitStream<WebSocket>>,
}

#[treewarden::actor]
impl Session {
    #[hook]
    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        let changes = self.node.topic(&self.room)?;
        changes
            .subscribe(cx.recipient(SessionMsg::Send), SlowSubscriber::Miss)?
            .on_resync(cx.recipient(|_| SessionMsg::Reload));

        let presence = self.node.presence(&self.room)?;
        presence.join(&cx.myself(), &self.user, ())?;
        cx.attach(presence.watch(), SessionMsg::Present);

        let input = self.input.take().expect("a session starts once");
        cx.attach(input, SessionMsg::Received);
        Ok(())
    }

    /// Runs at the start, and whenever changes may have been missed, as with a slow browser.
    #[tell]
    async fn reload(&mut self) -> Result<(), Failure> {
        let lines = self.room().read().await?;
        self.send(json!({ "all": lines })).await
    }

    #[tell]
    async fn send(&mut self, message: Value) -> Result<(), Failure> {
        let sending = self.output.send(message.to_string().into());
        Ok(tokio::time::timeout(Duration::from_mins(2), sending).await??)
    }

    #[tell]
    async fn present(&mut self, update: Option<PresenceUpdate<()>>) -> Result<(), Failure> {
        self.send(json!({ "presence": update })).await
    }

    #[tell]
    async fn received(&mut self, frame: Frame, cx: &mut Context<Self>) -> Result<(), Failure> {
        match frame {
            Some(Ok(Message::Text(edit))) => {
                let (number, text) = serde_json::from_str(&edit)?;
                self.room().edit(number, text).await?;
            }
            Some(Ok(_)) => {}
            Some(Err(_)) | None => cx.stop(),
        }
        Ok(())
    }

    fn room(&self) -> RoomClient {
        self.node.groups().keyed("room").of(&self.room).into()
    }
}

async fn serve(cx: TaskContext, node: Arc<Node>, sessions: Tree) -> Result<(), Failure> {
    let connect = async move |Path((room, user)), upgrade: WebSocketUpgrade| {
        let upgrade = upgrade.max_message_size(4096);
        upgrade.on_upgrade(async move |socket| {
            let (output, input) = socket.split();
            let session = Session {
                node,
                room,
                user,
                output,
                input: Some(input),
            };

            // If the node is stopping, this closes the socket, and the page connects again.
            let _ = sessions.start_actor("session", session).await;
        })
    };
    let routes = axum::Router::new()
        .route("/", get(Html(include_str!("page.html"))))
        .route("/rooms/{room}/{user}", get(connect));

    let listener = tokio::net::TcpListener::bind(env::var("TREEWARDEN__LISTEN")?).await?;
    println!("open http://{}", listener.local_addr()?);
    cx.ready();
    let stop = async move { cx.cancelled().await };
    let server = axum::serve(listener, routes).with_graceful_shutdown(stop);
    Ok(server.await?)
}

async fn start() -> Result<Tree, Failure> {
    let node = Node::from_env(&System::new("rooms")).await?;
    let here = node.clone();
    let rooms = Keyed::with_handoff("room", &node, move |name, start| {
        let lines = start.into_state().unwrap_or_default();
        let changes = here.topic(&name);
        async { Ok(changes.map(|changes| Room { lines, changes })?) }
    });

    let here = node.clone();
    let http = move |cx, sessions| serve(cx, here.clone(), sessions);
    let tree = Supervisor::one_for_one("app")
        .child(rooms)
        .child(Supervisor::dynamic("sessions"))
        .child(Child::using("sessions").task("http", http));
    Ok(tree.start(node.system()).await?)
}

fn main() -> Result<ExitCode, Failure> {
    // The launcher runs three copies of this program, and gives each of them an address.
    #[cfg(unix)]
    if env::var_os("TREEWARDEN__LISTEN").is_none() {
        let cluster = treewarden_dev::LocalCluster::new(env::current_exe()?);
        cluster.dir(".treewarden/rooms").run()?;
        return Ok(ExitCode::SUCCESS);
    }
    Ok(tokio::runtime::Runtime::new()?.block_on(supervisor::run(start())))
}
