//! Treewarden's children without a supervisor: the minimum work that any supervisor has to do.
//!
//! Each child has a path and a factory, and reports its start and its exit. The children start in
//! sequence and stop together. There are no restart decisions, bookkeeping or lookups, so the
//! difference from `treewarden` is the most that a supervisor could save.

use std::sync::Arc;

use tokio::sync::Notify;
use treewarden_runtime::Mailbox;
use treewarden_runtime::host::{HostHandle, HostSpec, Life as Report, Observer};

use super::treewarden::{Member, system};
use crate::goal::Goal;
use crate::measure::family_of;
use crate::peer::{Alive, Life, Peer};
use crate::workload::{CAPACITY, RuntimeKind, Workload};

pub(super) fn measure(kind: RuntimeKind, children: usize) -> Option<Vec<(Workload, f64)>> {
    super::least::Least::run(kind, family_of(children, start, end))
}

struct Parent {
    started: Notify,
    ended: Goal,
}

impl Observer for Parent {
    fn on_life(&self, report: Report) {
        match report {
            Report::Started { .. } => self.started.notify_one(),
            _ => self.ended.arrive(),
        }
    }
}

async fn start(lives: Vec<Life>) -> Option<(Arc<Parent>, Vec<HostHandle>)> {
    let parent = Arc::new(Parent {
        started: Notify::new(),
        ended: Goal::new(lives.len() as u64),
    });
    let mut children = Vec::with_capacity(lives.len());
    for (number, life) in lives.into_iter().enumerate() {
        let make = move |_| {
            let life = life.clone();
            async move { Ok(Some(Member(Alive::begin(life)))) }
        };
        let spec = HostSpec::new(format!("/family/member#{number}"));
        let spec = spec.mailbox(Mailbox::bounded(CAPACITY));
        let hosted = system().host::<Member, _, _>(spec, make, parent.clone());
        let (_, child) = hosted.expect("it runs here");
        child.start();
        parent.started.notified().await;
        children.push(child);
    }
    Some((parent, children))
}

async fn end((parent, children): (Arc<Parent>, Vec<HostHandle>)) {
    for child in children {
        child.stop(false);
        child.retire();
    }
    parent.ended.reached().await;
}
