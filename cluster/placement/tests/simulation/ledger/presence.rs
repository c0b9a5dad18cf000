//! Actors that enter and leave the presence of a few topics on each node, and the rules for it.
//!
//! A watch reports no join twice, and no leave without its join. After the faults have ended, the
//! list and the watch of every node have exactly the members of the running actors.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::presence::{ClusterPresence, Member, PresenceUpdate};
use treewarden_runtime::{Actor, ActorRef, Context, Failure};

use super::actors::Site;
use crate::simulation::cluster::SECOND;

pub(super) const TOPICS: [&str; 2] = ["hall", "porch"];
const USERS: [&str; 3] = ["ann", "bob", "cy"];
const VISITORS_MAX: usize = 4;

/// The keys and values of a topic's members, sorted.
pub(super) type Listed = Vec<(String, u64)>;

/// The value of an actor for each topic and key.
type Values = BTreeMap<(&'static str, &'static str), u64>;

struct Visitor;

impl Actor for Visitor {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// The presence in one process.
#[derive(Default)]
pub(super) struct Lobby(Mutex<Records>);

#[derive(Default)]
struct Records {
    is_frozen: bool,
    /// The running actors.
    visitors: Vec<(ActorRef<()>, Values)>,
    /// The members that the watch of each topic has reported, by their IDs.
    watched: BTreeMap<&'static str, BTreeMap<String, Member<u64>>>,
    violations: Vec<String>,
}

fn presence(site: &Site, topic: &str) -> ClusterPresence<u64> {
    site.program.node.presence(topic).unwrap()
}

fn listed<'m>(members: impl IntoIterator<Item = &'m Member<u64>>) -> Listed {
    let pair = |member: &Member<u64>| (member.key.clone(), member.value);
    let mut listed = Vec::from_iter(members.into_iter().map(pair));
    listed.sort();
    listed
}

impl Lobby {
    pub(super) async fn change_at_random(self: Arc<Self>, site: Site, mut random: Random) {
        while site.is_calling() {
            for _ in 0..=random.below(3) {
                self.change(&site, &mut random);
            }
            sleep(random.duration_below(SECOND)).await;
        }
    }

    fn change(&self, site: &Site, random: &mut Random) {
        let mut records = self.0.locked();
        if records.is_frozen {
            return;
        }

        let visitors = &mut records.visitors;
        let chosen = random.below(VISITORS_MAX);
        let Some((actor, values)) = visitors.get_mut(chosen) else {
            visitors.push((site.program.node.system().spawn(Visitor), BTreeMap::new()));
            return;
        };

        let topic = TOPICS[random.below(TOPICS.len())];
        let user = USERS[random.below(USERS.len())];
        match random.below(8) {
            0 => visitors.swap_remove(chosen).0.kill(),
            1 => visitors.swap_remove(chosen).0.stop(),
            2 | 3 => {
                let has_left = presence(site, topic).leave(actor, user);
                if has_left != values.remove(&(topic, user)).is_some() {
                    (records.violations).push(format!("a leave of {user} returned {has_left}"));
                }
            }
            _ => {
                let value = random.below(3) as u64;
                presence(site, topic).join(actor, user, value).unwrap();
                values.insert((topic, user), value);
            }
        }
    }

    pub(super) async fn watch(self: Arc<Self>, site: Site, topic: &'static str) {
        let mut watch = presence(&site, topic).watch();
        while let Some(update) = watch.next().await {
            let mut records = self.0.locked();
            let watched = records.watched.entry(topic).or_default();
            let is_consistent = match update.clone() {
                PresenceUpdate::Snapshot(members) => {
                    *watched = members.into_iter().map(|it| (it.id.clone(), it)).collect();
                    true
                }
                PresenceUpdate::Joined(member) => {
                    watched.insert(member.id.clone(), member).is_none()
                }
                PresenceUpdate::Left(member) => watched.remove(&member.id) == Some(member),
            };
            if !is_consistent {
                (records.violations).push(format!("{update:?} contradicts the earlier updates"));
            }
        }
    }

    pub(super) fn freeze(&self, is_frozen: bool) {
        self.0.locked().is_frozen = is_frozen;
    }

    /// Returns the members that the running actors of this process have in a topic.
    pub(super) fn own(&self, topic: &str) -> Listed {
        let records = self.0.locked();
        let values = records.visitors.iter().flat_map(|(_, values)| values);
        let in_topic = values.filter(|((other, _), _)| *other == topic);
        let pairs = in_topic.map(|((_, user), value)| (user.to_string(), *value));
        pairs.collect()
    }

    /// Returns the members of a topic according to the list, and according to the watch.
    pub(super) fn views(&self, site: &Site, topic: &str) -> [Listed; 2] {
        let records = self.0.locked();
        let watched = records
            .watched
            .get(topic)
            .into_iter()
            .flat_map(BTreeMap::values);
        [listed(&presence(site, topic).members()), listed(watched)]
    }

    pub(super) fn violations(&self) -> Vec<String> {
        self.0.locked().violations.clone()
    }
}
