//! A topic with a publisher and two subscribers on each node, and its rules.
//!
//! One subscriber hangs and misses messages. The other must get each message at most once and in
//! order, and every one whose copy was queued for its node unless a node fails. That includes the
//! backlog that it has when its node stops.
//!
//! Each node also publishes to short-lived topics, the *rooms*, and adds visitors to them. Whatever
//! fails, a visitor must get each message or a later notice.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{pending, ready};
use std::sync::{Arc, Mutex, Weak};

use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Actor, Context, Failure, Mailbox, Resync, SlowSubscriber, SpawnOptions};
use treewarden_supervisor::{Child, Shutdown};

use super::actors::Site;
use crate::simulation::cluster::{Cluster, SECOND};
use crate::simulation::process::now;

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
    /// Each message of a room is its index here.
    posts: Vec<Post>,
    visits: Vec<Visit>,
    /// Orders the posts and the events of the visitors.
    clock: u64,
}

impl Records {
    fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }
}

struct Post {
    room: String,
    publisher: usize,
    began_at: u64,
}

struct Visit {
    room: String,
    /// It ends with the visitor, or with its process.
    life: Weak<()>,
    /// The time at which the visitor has handled each post.
    handled: BTreeMap<usize, u64>,
    last_notice_at: Option<u64>,
}

enum Visited {
    Post(usize),
    Notice,
}

impl From<usize> for Visited {
    fn from(post: usize) -> Self {
        Self::Post(post)
    }
}

impl From<Resync> for Visited {
    fn from(_: Resync) -> Self {
        Self::Notice
    }
}

struct Visitor {
    number: usize,
    newsroom: Arc<Newsroom>,
    _life: Arc<()>,
}

impl Actor for Visitor {
    type Msg = Visited;
    type Error = Failure;

    async fn handle(&mut self, visited: Visited, _: &mut Context<Self>) -> Result<(), Failure> {
        self.newsroom.note_visit(self.number, &visited);
        sleep(SECOND / 100).await;
        Ok(())
    }
}

/// Returns one of two rooms. Two others take their place every three seconds.
fn current_room(random: &mut Random) -> String {
    format!("room-{}-{}", now().as_secs() / 3, random.below(2))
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
            self.clone().visit(&site, &mut random);
            self.post(&site, publisher, &mut random).await;
            sleep(random.duration_below(2 * SECOND)).await;
        }
    }

    /// Adds a visitor to a room. Half of them leave soon.
    fn visit(self: Arc<Self>, site: &Site, random: &mut Random) {
        let (room, life) = (current_room(random), Arc::new(()));
        let topic = site.program.node.topic::<usize>(&room).unwrap();
        let mut records = self.0.locked();
        let number = records.visits.len();
        records.visits.push(Visit {
            room,
            life: Arc::downgrade(&life),
            handled: BTreeMap::new(),
            last_notice_at: None,
        });
        drop(records);

        let visitor = Visitor {
            number,
            newsroom: self,
            _life: life,
        };
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(3));
        let visitor = site
            .program
            .node
            .system()
            .spawn_with(options, visitor)
            .unwrap();
        let slow = [SlowSubscriber::Wait, SlowSubscriber::Miss][random.below(2)];
        let subscription = topic.subscribe(visitor.recipient(), slow).unwrap();
        subscription.on_resync(visitor.recipient());

        if random.below(2) == 0 {
            let stay = random.duration_below(2 * SECOND);
            tokio::spawn(async move {
                sleep(stay).await;
                visitor.drain();
            });
        }
    }

    async fn post(&self, site: &Site, publisher: usize, random: &mut Random) {
        let room = current_room(random);
        for _ in 0..=random.below(6) {
            let id = {
                let mut records = self.0.locked();
                let (room, began_at) = (room.clone(), records.tick());
                records.posts.push(Post {
                    room,
                    publisher,
                    began_at,
                });
                records.posts.len() - 1
            };
            site.program.node.topic(&room).unwrap().publish(id).await;
        }
    }

    fn note_visit(&self, number: usize, visited: &Visited) {
        let records = &mut *self.0.locked();
        let time = records.tick();
        let visit = &mut records.visits[number];
        let Visited::Post(id) = *visited else {
            visit.last_notice_at = Some(time);
            return;
        };

        let posts = &records.posts;
        let mut later = visit.handled.range(id..);
        if posts[id].room != visit.room
            || later.any(|(other, _)| posts[*other].publisher == posts[id].publisher)
        {
            let violation = format!("post repeated, misdirected or out of order: {id}");
            records.violations.push(violation);
        }
        visit.handled.insert(id, time);
    }

    /// Checks that each visitor gets the posts so far, or a later notice. Call it after the faults.
    pub(super) fn check_visitors(&self, cluster: &mut Cluster) {
        let began_at = self.0.locked().tick();
        let visits = self.0.locked().visits.len();
        let deadline = cluster.now + 15 * SECOND;
        while let Some(gap) = self.find_gap(visits, began_at) {
            assert!(cluster.now < deadline, "{gap}");
            cluster.run_for(SECOND / 2);
        }
    }

    /// Describes a post from before `until` for which one of the first visitors has had no notice.
    fn find_gap(&self, visits: usize, until: u64) -> Option<String> {
        let records = self.0.locked();
        let visits = records.visits[..visits].iter().enumerate();
        for (number, visit) in visits.filter(|(_, visit)| visit.life.strong_count() > 0) {
            // A notice must also follow the earlier posts, which would overwrite a fetched state.
            let mut last_handled = BTreeMap::new();
            let posts = records.posts.iter().enumerate();
            for (id, post) in posts.filter(|(_, it)| it.room == visit.room && it.began_at < until) {
                if let Some(time) = visit.handled.get(&id) {
                    last_handled.insert(post.publisher, *time);
                    continue;
                }
                let gap_at = last_handled.get(&post.publisher).copied();
                if visit.last_notice_at <= gap_at.max(Some(post.began_at)) {
                    let room = &visit.room;
                    return Some(format!(
                        "post lost without a notice: {id} in {room}, for visitor {number}"
                    ));
                }
            }
        }
        None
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
