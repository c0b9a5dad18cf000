//! Supervisors: finding, starting and stopping one of many children, and inspecting all of them.

use std::future::Future;
use std::hint::black_box;
use std::time::Instant;

use treewarden_runtime::System;
use treewarden_supervisor::{Child, Supervisor, Tree};

use crate::operation::{Idle, Operation, ns_of_each, spread};

pub(crate) fn operations() -> Vec<Operation> {
    vec![
        Operation {
            name: "Tree::actor, dynamic child",
            measure: |present| Box::pin(find(present)),
        },
        Operation {
            name: "Tree::start_child",
            measure: |present| Box::pin(async move { come_and_go(present).await.0 }),
        },
        Operation {
            name: "Tree::terminate_child",
            measure: |present| Box::pin(async move { come_and_go(present).await.1 }),
        },
        Operation {
            name: "Tree::inspect, holds others up for",
            measure: |present| Box::pin(held_up(present, |tree| drop(tree.inspect()))),
        },
        Operation {
            name: "Tree::read, holds others up for",
            measure: |present| {
                Box::pin(held_up(present, |tree| {
                    black_box(tree.read().totals());
                }))
            },
        },
        Operation {
            name: "Tree::read, each child",
            measure: |present| Box::pin(read(present)),
        },
    ]
}

/// The number of children started and stopped per result.
const TIMES: usize = 256;
/// The number of inspections per result.
const LOOKS: usize = 9;

fn child() -> Child {
    Child::actor("child", |_| async { Ok(Idle) })
}

async fn tree(present: usize) -> Tree {
    let system = System::new("scale");
    let tree = Supervisor::dynamic("scale").start(&system);
    let tree = tree.await.expect("it starts");
    for _ in 0..present {
        tree.start_child(child()).await.expect("it starts");
    }
    tree
}

async fn find(present: usize) -> f64 {
    let tree = tree(present).await;
    let paths: Vec<_> = (0..=TIMES)
        .map(|number| format!("child#{}", spread(number, present) + 1))
        .collect();
    let found = ns_of_each(|number| drop(tree.actor::<u64>(&paths[number]).expect("it is there")));
    tree.shutdown().await;
    found
}

/// Measures starting and stopping a child.
async fn come_and_go(present: usize) -> (f64, f64) {
    let tree = tree(present).await;
    let mut children = Vec::new();
    let started = ns_for_all(async {
        for _ in 0..TIMES {
            children.push(tree.start_child(child()).await.expect("it starts"));
        }
    });
    let started = started.await;
    let stopped = ns_for_all(async {
        for child in &children {
            tree.terminate_child(child).await.expect("it is there");
        }
    });
    let stopped = stopped.await;
    tree.shutdown().await;
    (started, stopped)
}

async fn ns_for_all(doing: impl Future<Output = ()>) -> f64 {
    let began = Instant::now();
    doing.await;
    began.elapsed().as_nanos() as f64 / TIMES as f64
}

/// Measures the longest wait for the supervisor while another thread inspects all children. Returns
/// the median over several inspections.
async fn held_up(present: usize, look: fn(&Tree)) -> f64 {
    let tree = tree(present).await;
    let mut longest = Vec::new();
    for _ in 0..LOOKS {
        let looking = std::thread::spawn({
            let tree = tree.clone();
            move || look(&tree)
        });
        let mut worst = 0.0_f64;
        while !looking.is_finished() {
            let began = Instant::now();
            drop(tree.actor::<u64>("child#1").expect("it is there"));
            worst = worst.max(began.elapsed().as_nanos() as f64);
        }
        looking.join().expect("it does not panic");
        longest.push(worst);
    }
    longest.sort_by(f64::total_cmp);
    tree.shutdown().await;
    longest[LOOKS / 2]
}

async fn read(present: usize) -> f64 {
    let tree = tree(present).await;
    let each = ns_of_each(|_| {
        black_box(tree.read().totals());
    }) / present as f64;
    tree.shutdown().await;
    each
}
