//! The user interface of the game: the launcher, the typed guesses, and the news.

use std::hash::{BuildHasher, RandomState};
use std::{io, pin::pin, sync::Arc, thread};

use tokio::sync::{Mutex, mpsc};
use treewarden::{cluster::Node, keyed::KeyedHandle, prelude::*, runtime::SlowSubscriber};

use crate::{RoomClient, RoomMsg};

const USAGE: &str = "* type a room and a number from 1 to 100, such as: lobby 50";

/// Returns at once in a node. The process that the user has started instead runs three copies of
/// this program, as `treewarden dev --input` would, and exits when the user quits.
#[cfg(unix)]
pub(crate) async fn launch_three_nodes_unless_this_is_one() {
    use std::{env, process};

    let of_a_node = [
        "TREEWARDEN__NODE_FILE",
        "TREEWARDEN__CLUSTER_SECRET",
        "NODE_CONFIG",
    ];
    if of_a_node.iter().any(|name| env::var_os(name).is_some()) {
        return;
    }
    if let Err(error) = launch().await {
        eprintln!("game: {error}");
        process::exit(1);
    }
    process::exit(0);
}

/// The launcher controls its nodes with signals, so on other platforms this process is the only node.
#[cfg(not(unix))]
pub(crate) async fn launch_three_nodes_unless_this_is_one() {
    println!("* starting three nodes needs Linux or macOS, so this process runs one");
}

#[cfg(unix)]
async fn launch() -> Result<(), Failure> {
    let cluster = treewarden_dev::LocalCluster::new(std::env::current_exe()?)
        .dir(".treewarden/game")
        .input(true);
    Ok(tokio::task::spawn_blocking(|| cluster.run()).await??)
}

/// Returns a number from 1 to 100. The keys of a standard hasher are random enough for a game.
pub(crate) fn random_number() -> u8 {
    (RandomState::new().hash_one(()) % 100) as u8 + 1
}

/// Returns the children that print the news, and play this node's input.
pub(crate) fn child(node: &Arc<Node>, rooms: KeyedHandle<RoomMsg>) -> Supervisor {
    let node = node.clone();
    let screen = Child::actor("screen", move |init| {
        std::future::ready(Screen::subscribe(&node, &init))
    });

    let lines = Arc::new(Mutex::new(read_lines()));
    let input = Child::spawned_with_token("input", move |token| {
        play(token.cancelled_owned(), rooms.clone(), lines.clone())
    });

    Supervisor::one_for_one("terminal")
        .child(screen)
        .child(input)
}

struct Screen;

impl Screen {
    fn subscribe(node: &Node, init: &Init<String>) -> Result<Self, Failure> {
        // A subscription belongs to the address, and so survives a restart.
        if init.incarnation() == 1 {
            let news = node.topic::<String>("news")?;
            news.subscribe(init.myself().recipient(), SlowSubscriber::Miss)?;
        }
        Ok(Self)
    }
}

impl Actor for Screen {
    type Msg = String;
    type Error = Failure;

    async fn handle(&mut self, news: String, _: &mut Context<Self>) -> Result<(), Failure> {
        println!("* {news}");
        Ok(())
    }
}

/// Reads on a plain thread, because a read of tokio's `stdin` would keep the process from exiting.
fn read_lines() -> mpsc::Receiver<String> {
    let (sender, lines) = mpsc::channel(1);
    thread::spawn(move || {
        let mut input = io::stdin().lines().map_while(Result::ok);
        input.try_for_each(|line| sender.blocking_send(line))
    });
    lines
}

async fn play(
    stop: impl Future<Output = ()>,
    rooms: KeyedHandle<RoomMsg>,
    lines: Arc<Mutex<mpsc::Receiver<String>>>,
) {
    let mut stop = pin!(stop);
    let mut lines = lines.lock().await;
    println!("{USAGE}");

    loop {
        let line = tokio::select! {
            Some(line) = lines.recv() => line,
            () = &mut stop => return,
        };
        let words = line.trim().rsplit_once(' ');
        let Some((name, Ok(number))) = words.map(|(name, number)| (name, number.parse())) else {
            println!("{USAGE}");
            continue;
        };

        // The first guess starts the room. A guess waits while the room moves to another node.
        let room = RoomClient::from(rooms.of(name.trim()));
        match room.guess(number).await {
            Ok(answer) => println!("{answer}"),
            Err(error) => println!("* failed to guess in {name}: {error}"),
        }
    }
}
