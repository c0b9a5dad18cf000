//! The user interface of the chat: the launcher, the typed lines, and notices about the cluster.

use std::{io, pin::pin, sync::Arc, thread};

use tokio::sync::{Mutex, mpsc};
use treewarden::cluster::{Node, groups::Change, membership::Event};
use treewarden::prelude::*;

use crate::{CounterClient, say};

/// Returns at once in a node. The process that the user has started instead runs three copies of
/// this program, as `treewarden dev --input` would, and exits when the user quits.
#[cfg(unix)]
pub(crate) async fn launch_three_nodes_unless_this_is_one() {
    use std::{env, process};

    if env::var_os("TREEWARDEN__NODE_FILE").is_some() {
        return;
    }
    if let Err(error) = launch().await {
        eprintln!("chat: {error}");
        process::exit(1);
    }
    process::exit(0);
}

/// The launcher controls its nodes with signals, so on other platforms this process is the only node.
#[cfg(not(unix))]
pub(crate) async fn launch_three_nodes_unless_this_is_one() {
    println!("* starting three nodes needs Linux or macOS, so this process runs one; type a line");
}

#[cfg(unix)]
async fn launch() -> Result<(), Failure> {
    let cluster = treewarden_dev::LocalCluster::new(std::env::current_exe()?)
        .dir(".treewarden/chat")
        .input(true);
    Ok(tokio::task::spawn_blocking(|| cluster.run()).await??)
}

/// Returns the children that read this node's input, and print what it learns about the cluster.
pub(crate) fn child(node: &Arc<Node>, counter: CounterClient) -> Supervisor {
    let notices = Child::spawned_with_token("notices", {
        let node = node.clone();
        move |token| print_notices(token.cancelled_owned(), node.clone())
    });

    let node = node.clone();
    let lines = Arc::new(Mutex::new(read_lines()));
    let input = Child::spawned_with_token("input", move |token| {
        let stop = token.cancelled_owned();
        say_lines(stop, node.clone(), counter.clone(), lines.clone())
    });

    Supervisor::one_for_one("terminal")
        .child(notices)
        .child(input)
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

async fn say_lines(
    stop: impl Future<Output = ()>,
    node: Arc<Node>,
    counter: CounterClient,
    lines: Arc<Mutex<mpsc::Receiver<String>>>,
) {
    let mut stop = pin!(stop);
    let mut lines = lines.lock().await;

    loop {
        let text = tokio::select! {
            Some(text) = lines.recv() => text,
            () = &mut stop => return,
        };
        if let Err(error) = say(&node, &counter, &text).await {
            println!("* failed to send {text:?}: {error}");
        }
    }
}

/// Any node can get the counter, so the notice names the key that shows a failover.
fn print_counter_notice(node: &str) {
    // The launcher names its nodes `n1` to `n9`, after their keys.
    match node.strip_prefix('n').map(str::parse::<u8>) {
        Some(Ok(key)) => println!("* the counter now runs on this node; press {key} to kill it"),
        _ => println!("* the counter now runs on this node"),
    }
}

async fn print_notices(stop: impl Future<Output = ()>, node: Arc<Node>) {
    let mut stop = pin!(stop);
    let mut events = node.events();
    let mut changes = node.groups().changes();
    loop {
        tokio::select! {
            Some(event) = events.next() => match event {
                Event::MemberSuspected { id, .. } => println!("* {} is suspected", id.name),
                Event::MemberUnreachable { id, .. } => println!("* {} is unreachable", id.name),
                Event::MemberDown { id, .. } => println!("* {} is down", id.name),
                Event::PartitionUndecided { .. } => println!("* there is no majority; start another node"),
                _ => {}
            },
            Some(change) = changes.next() => match change {
                Change::Joined { member, .. } if member.node != node.id() => {
                    println!("* {} has joined", member.node.name);
                }
                Change::Name { holder: Some(holder), .. } if holder.node == node.id() => {
                    print_counter_notice(holder.node.name.as_str());
                }
                _ => {}
            },
            () = &mut stop => return,
        }
    }
}
