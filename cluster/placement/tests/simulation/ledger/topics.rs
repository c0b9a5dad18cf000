//! A topic with a publisher and two subscribers on each node, and its rules.
//!
//! One subscriber hangs and misses messages. The other must get each message at most once and in
//! order, and every one whose copy was queued for its node unless a node fails. That includes the
//! backlog that it has when its node stops.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{pending, ready};
use std::sync::{Arc, Mutex};

use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Actor, Context, Failure, Mailbox, SlowSubscriber};
use treewarden_supervisor::{Child, Shutdown};

use super::actors::Site;
use crate::simulation::cluster::SECOND;

const NEWS: &str = "news";

/// Each message is its index in `publications`.
#[derive(Default)]
pub(super) struct Newsroom(Mutex<Records>);

#[derive(Default)]
struct Records {
    publications: Vec<Publication>,
    /// The last message of each publisher that each subscriber has got.
    latest: BTreeMap<(usize, usize), usize>,
    violations: Vec<String>,
}

struct Publication {
    publisher: usize,
    /// The machine whose subscriber needs time for it.
    slow_on: Option<usize>,
    /// The number of nodes that the publisher was told would get it.
    promised: usize,
    received_by: BTreeSet<usize>,
}

#[derive(Clone)]
struct Reader {
    machine: usize,
    number: usize,
    newsroom: Arc<Newsroom>,
}

impl Actor for Reader {
    type Msg = usize;
    type Error = Failure;

    async fn handle(&mut self, id: usize, _: &mut Context<Self>) -> Result<(), Failure> {
        if self.newsroom.0.locked().publications[id].slow_on == Some(self.machine) {
            sleep(SECOND / 200).await;
        }

        let mut records = self.newsroom.0.locked();
        let publication = &mut records.publications[id];
        publication.received_by.insert(self.number);
        let pair = (publication.publisher, self.number);
        let earlier = records.latest.insert(pair, id);
        if earlier >= Some(id) {
            let violation = format!("publication repeated or out of order: {id} after {earlier:?}");
            records.violations.push(violation);
        }
        Ok(())
    }
}

struct Hung;

impl Actor for Hung {
    type Msg = usize;
    type Error = Failure;

    async fn handle(&mut self, _: usize, _: &mut Context<Self>) -> Result<(), Failure> {
        pending().await
    }
}

impl Newsroom {
    pub(super) async fn subscribe(self: Arc<Self>, site: Site, machine: usize) {
        let reader = Reader {
            machine,
            number: site.book.new_party(),
            newsroom: self,
        };
        let reader = Child::actor("reader", move |_| ready(Ok(reader.clone()))).drain(true);
        let hung =
            Child::actor("hung", |_| ready(Ok(Hung))).shutdown(Shutdown::Timeout(SECOND / 100));

        let tree = &site.program.tree;
        let topic = site.program.node.topic::<usize>(NEWS).unwrap();
        for (name, child, slow) in [
            ("reader", reader, SlowSubscriber::Wait),
            ("hung", hung, SlowSubscriber::Miss),
        ] {
            let child = child.mailbox(Mailbox::bounded(1));
            tree.start_child(child).await.unwrap();
            let actor = tree.actor::<usize>(name).unwrap();
            topic.subscribe(actor.recipient(), slow).unwrap();
        }
    }

    /// Publishes more messages than the subscriber of `machine` can handle in a second.
    pub(super) async fn publish_backlog(self: Arc<Self>, site: Site, machine: usize) {
        let publisher = site.book.new_party();
        for _ in 0..400 {
            self.publish(&site, publisher, Some(machine)).await;
        }
    }

    /// Publishes one message, and returns it.
    pub(super) async fn publish(
        &self,
        site: &Site,
        publisher: usize,
        slow_on: Option<usize>,
    ) -> usize {
        let id = {
            let mut records = self.0.locked();
            records.publications.push(Publication {
                publisher,
                slow_on,
                promised: 0,
                received_by: BTreeSet::new(),
            });
            records.publications.len() - 1
        };
        let published = site.program.node.topic(NEWS).unwrap().publish(id).await;

        // The publisher's own subscriber may have stopped once the node no longer calls.
        let promised = usize::from(site.is_calling()) + published.nodes;
        self.0.locked().publications[id].promised = promised;
        id
    }

    pub(super) async fn publish_at_random(self: Arc<Self>, site: Site, mut random: Random) {
        let publisher = site.book.new_party();
        while site.is_calling() {
            for _ in 0..=random.below(3) {
                self.publish(&site, publisher, None).await;
            }
            sleep(random.duration_below(2 * SECOND)).await;
        }
    }

    pub(super) fn receivers_of(&self, id: usize) -> usize {
        self.0.locked().publications[id].received_by.len()
    }

    pub(super) fn violations(&self, may_lose: bool) -> Vec<String> {
        let records = self.0.locked();
        let mut violations = records.violations.clone();
        for (id, publication) in records.publications.iter().enumerate() {
            let received = publication.received_by.len();
            if received < publication.promised && !may_lose {
                let promised = publication.promised;
                violations.push(format!(
                    "publication lost: {id} reached {received} of {promised} nodes"
                ));
            }
        }
        violations
    }
}
