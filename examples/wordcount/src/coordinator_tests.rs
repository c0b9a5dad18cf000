//! Coordinator tests with in-process nodes: real workers, but no network.
//!
//! When a coordinator requests its own kill, the test drops it, kills its node, and starts a
//! successor on the next node.

use std::{path::PathBuf, sync::Arc};

use treewarden::{runtime::System, supervisor::Tree};
use treewarden_test_support::{TempDir, temp_dir, write_file};

use super::*;
use crate::{chaos::Chaos, crew::Crew, node, plain, tally::Tally};

const WORKERS: u32 = 2;

fn input(scratch: &TempDir, files: usize, words: usize) -> Vec<PathBuf> {
    let text = |file: usize| -> String {
        (0..words)
            .map(|word| format!("w{}\n", word * (file + 1) % 97))
            .collect()
    };
    (0..files)
        .map(|file| write_file(scratch.path(), &file.to_string(), text(file).as_bytes()))
        .collect()
}

/// A node in this process.
struct Node {
    system: System,
    tree: Tree,
    crew: Crew,
}

impl Node {
    async fn new() -> Self {
        Self::with_pace(Duration::ZERO).await
    }

    async fn with_pace(pace: Duration) -> Self {
        let system = System::new("node");
        let events: EventSink = Arc::new(drop);
        let (tree, crew) = node::start(&system, WORKERS, pace, &events).await.unwrap();
        Self { system, tree, crew }
    }
}

struct Ran {
    result: Result<Outcome, Failure>,
    tally: Tally,
    moved: Vec<usize>,
    counted: Option<(u64, u64)>,
    taken_over: u64,
    /// The index of each killed node, and the number of chunks that it had.
    kills: Vec<(usize, usize)>,
    cuts: usize,
    coordinators: u64,
}

fn name(index: usize) -> String {
    format!("node-{}", index + 1)
}

/// Reports the nodes to a coordinator on node `home`, in its numbering. Skips the nodes in `dead`,
/// and reports `home` last.
async fn tell_of(
    nodes: &[Node],
    dead: &[usize],
    home: usize,
) -> (mpsc::Sender<Peer>, mpsc::Receiver<Peer>, Vec<usize>) {
    let (peers, heard) = mpsc::channel(16);
    let others = (0..nodes.len()).filter(|index| *index != home && !dead.contains(index));
    let numbered: Vec<usize> = std::iter::once(home).chain(others).collect();
    for (number, &index) in numbered.iter().enumerate().rev() {
        let news = News::Joined {
            name: name(index),
            crew: nodes[index].crew.clone(),
        };
        let node = NodeIndex(number);
        peers.send(Peer { node, news }).await.unwrap();
    }
    (peers, heard, numbered)
}

/// Runs a job on `count` nodes and performs the requested kills. A killed node is reported as lost
/// if `is_reported`.
async fn run_job_on(count: usize, files: &[PathBuf], chaos: Chaos, is_reported: bool) -> Ran {
    let mut nodes = Vec::new();
    for _ in 0..count {
        nodes.push(Node::new().await);
    }
    let bytes = files
        .iter()
        .map(|file| file.metadata().unwrap().len())
        .sum();
    let job = Job::new(files, bytes, count as u32, chaos);
    let mut ran = Ran {
        result: Ok(Outcome::Counted),
        tally: Tally::default(),
        moved: vec![],
        counted: None,
        taken_over: 0,
        kills: vec![],
        cuts: 0,
        coordinators: 0,
    };
    let mut dead = Vec::new();
    loop {
        let home = (0..count).find(|index| !dead.contains(index)).unwrap();
        let (peers, heard, numbered) = tell_of(&nodes, &dead, home).await;
        let (sender, mut told) = mpsc::unbounded_channel();
        // A send fails only after the coordinator was killed, so errors are ignored.
        let sink: EventSink = Arc::new(move |event| drop(sender.send(event)));
        ran.coordinators += 1;
        let running = tokio::spawn(run(job.clone(), ran.coordinators, heard, sink));
        let mut is_killed = false;
        while let Some(event) = told.recv().await {
            match event {
                Event::Kill { name, chunks } => {
                    let index = (0..count).find(|&index| self::name(index) == name).unwrap();
                    ran.kills.push((index, chunks));
                    nodes[index].tree.kill();
                    dead.push(index);
                    if index == home {
                        is_killed = true;
                        running.abort();
                        break;
                    }
                    if is_reported {
                        let number = numbered.iter().position(|&i| i == index).unwrap();
                        let node = NodeIndex(number);
                        let news = News::Lost;
                        // The job may already have finished.
                        let _ = peers.send(Peer { node, news }).await;
                    }
                }
                // Simulate a node that is temporarily unreachable.
                Event::Cut { name, .. } => {
                    let index = (0..count).find(|&index| self::name(index) == name).unwrap();
                    let number = numbered.iter().position(|&i| i == index).unwrap();
                    let node = NodeIndex(number);
                    for news in [News::Unreachable, News::Reachable] {
                        let _ = peers.send(Peer { node, news }).await;
                    }
                    ran.cuts += 1;
                }
                Event::Moved { chunks, .. } => ran.moved.push(chunks),
                Event::Counted {
                    chunks,
                    redeliveries,
                    taken_over,
                    ..
                } => {
                    ran.counted = Some((chunks, redeliveries));
                    ran.taken_over = taken_over;
                }
                Event::Result(piece) => ran.tally.absorb(&piece).unwrap(),
                _ => {}
            }
        }
        if !is_killed {
            ran.result = running.await.unwrap();
            break;
        }
    }
    for node in &nodes {
        node.system.shutdown().await;
    }
    ran
}

/// Runs a job on three nodes.
async fn run_job(files: &[PathBuf], chaos: Chaos, is_reported: bool) -> Ran {
    run_job_on(3, files, chaos, is_reported).await
}

#[tokio::test]
async fn result_matches_a_plain_count() {
    let scratch = temp_dir();
    let files = input(&scratch, 5, 20_000);
    let ran = run_job(&files, Chaos::None, true).await;
    ran.result.unwrap();
    assert_eq!(ran.tally, plain::count(&files).unwrap());
    let (chunks, redeliveries) = ran.counted.unwrap();
    assert!(chunks >= 50, "{chunks}");
    assert_eq!((redeliveries, ran.kills.len()), (0, 0));
}

#[tokio::test]
async fn chunks_of_a_killed_node_are_reassigned() {
    for is_reported in [true, false] {
        let scratch = temp_dir();
        let files = input(&scratch, 5, 20_000);
        let ran = run_job(&files, Chaos::Node, is_reported).await;
        ran.result.unwrap();
        assert_eq!(ran.tally, plain::count(&files).unwrap());
        assert!(
            matches!(ran.kills[..], [(1..=2, 1..)]),
            "with a chunk in hand: {:?}",
            ran.kills
        );
        assert!(ran.counted.unwrap().1 >= 1, "delivered again");
    }
}

#[tokio::test]
async fn single_chunk_is_counted_after_its_node_is_killed() {
    let scratch = temp_dir();
    let files = [write_file(
        scratch.path(),
        "one",
        b"a few words, and no more: a few",
    )];
    let ran = run_job(&files, Chaos::Node, true).await;
    ran.result.unwrap();
    assert_eq!(ran.tally, plain::count(&files).unwrap());
    assert_eq!(ran.kills, [(1, 1)]);
    assert_eq!(ran.counted, Some((1, 1)));
}

#[tokio::test]
async fn successor_reuses_the_counts_of_surviving_nodes() {
    let scratch = temp_dir();
    let files = input(&scratch, 5, 20_000);
    let ran = run_job(&files, Chaos::Coordinator, true).await;
    assert_eq!(ran.result.unwrap(), Outcome::Counted);
    assert_eq!(ran.tally, plain::count(&files).unwrap());
    assert_eq!((ran.kills[0].0, ran.coordinators), (0, 2));
    let (chunks, _) = ran.counted.unwrap();
    assert!(
        (1..chunks).contains(&ran.taken_over),
        "{} of {chunks}",
        ran.taken_over
    );
}

#[tokio::test]
async fn five_nodes_survive_two_kills_including_the_coordinator() {
    for is_reported in [true, false] {
        let scratch = temp_dir();
        let files = input(&scratch, 5, 20_000);
        let ran = run_job_on(5, &files, Chaos::All, is_reported).await;
        ran.result.unwrap();
        assert_eq!(ran.tally, plain::count(&files).unwrap());
        assert_eq!((ran.kills.len(), ran.kills[1].0), (2, 0));
    }
}

#[tokio::test]
async fn chunks_of_a_partitioned_node_are_reassigned() {
    let scratch = temp_dir();
    let files = input(&scratch, 5, 20_000);
    let ran = run_job(&files, Chaos::Partition, true).await;
    ran.result.unwrap();
    assert_eq!(ran.tally, plain::count(&files).unwrap());
    assert_eq!((ran.cuts, ran.kills.len()), (1, 0));
    assert!(ran.counted.unwrap().1 >= 1, "delivered again");
}

#[tokio::test]
async fn node_lost_before_enlisting_does_not_block_the_job() {
    let scratch = temp_dir();
    let files = [write_file(scratch.path(), "one", b"a few words")];
    // When the other node is lost, the coordinator is waiting only for this slow node's reply.
    let slow = Node::with_pace(Duration::from_millis(500)).await;
    let mute = Node::new().await;
    mute.tree.kill();
    let (peers, heard) = mpsc::channel(16);
    let tell = |node, news| peers.try_send(Peer { node, news }).unwrap();
    let joined = |index, node: &Node| News::Joined {
        name: name(index),
        crew: node.crew.clone(),
    };
    tell(HOME, joined(0, &slow));
    let (sender, mut told) = mpsc::unbounded_channel();
    let sink: EventSink = Arc::new(move |event| drop(sender.send(event)));
    let running = tokio::spawn(run(Job::new(&files, 11, 1, Chaos::None), 1, heard, sink));
    while !matches!(told.recv().await.unwrap(), Event::Begun { .. }) {}
    tell(NodeIndex(1), joined(1, &mute));
    tokio::time::sleep(FOREMAN_RETRY).await;
    tell(NodeIndex(1), News::Lost);
    let ended = tokio::time::timeout(Duration::from_secs(30), running).await;
    let ended = ended.expect("it does not hear the answer").unwrap();
    assert_eq!(ended.unwrap(), Outcome::Counted);
}

#[tokio::test]
async fn a_single_chunk_survives_the_coordinator() {
    let scratch = temp_dir();
    let files = [write_file(
        scratch.path(),
        "one",
        b"a few words, and no more: a few",
    )];
    let ran = run_job(&files, Chaos::Coordinator, true).await;
    ran.result.unwrap();
    assert_eq!(ran.tally, plain::count(&files).unwrap());
    assert_eq!(ran.coordinators, 2);
}

#[tokio::test]
async fn coordinator_stops_when_superseded_by_a_newer_epoch() {
    let scratch = temp_dir();
    let files = input(&scratch, 1, 100);
    let node = Node::new().await;
    node.crew.enlist(7).await.unwrap().unwrap();
    let (_peers, heard, _) = tell_of(&[node], &[], 0).await;
    let job = Job::new(&files, 100, 1, Chaos::None);
    let ended = run(job, 6, heard, Arc::new(drop)).await;
    assert_eq!(ended.unwrap(), Outcome::Superseded);
}

#[tokio::test]
async fn oversized_word_is_counted_on_the_coordinators_node() {
    let scratch = temp_dir();
    let mut text = vec![b'x'; 3 * TRAVELLING_BYTES_MAX];
    text.extend_from_slice(b" short words behind it");
    let files = [write_file(scratch.path(), "long", &text)];
    let ran = run_job(&files, Chaos::None, true).await;
    ran.result.unwrap();
    assert_eq!(ran.tally, plain::count(&files).unwrap());
}

#[tokio::test]
async fn empty_input_finishes_without_chunks_or_kills() {
    let scratch = temp_dir();
    let files = [write_file(scratch.path(), "empty", b"")];
    let ran = run_job(&files, Chaos::All, true).await;
    ran.result.unwrap();
    assert_eq!((ran.tally.words(), ran.counted), (0, Some((0, 0))));
    assert!(ran.kills.is_empty());
}

#[tokio::test]
async fn deleted_input_file_fails_the_job() {
    let scratch = temp_dir();
    let mut files = input(&scratch, 1, 100);
    let gone = write_file(scratch.path(), "gone", b"x");
    files.push(gone.clone());
    let (peers, heard) = mpsc::channel(1);
    let node = Node::new().await;
    let news = News::Joined {
        name: "node-1".into(),
        crew: node.crew.clone(),
    };
    peers.send(Peer { node: HOME, news }).await.unwrap();
    std::fs::remove_file(gone).unwrap();
    let job = Job::new(&files, 100, 1, Chaos::None);
    let error = run(job, 1, heard, Arc::new(drop)).await.unwrap_err();
    assert!(error.to_string().contains("gone"), "{error}");
}
