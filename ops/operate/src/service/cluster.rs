//! The cluster map: the ranges, replicas and leaders of each node, as this node sees them.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{
    ROWS_MAX, count,
    overviews::{Overviews, records},
};
use crate::Reading;
use crate::keys;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Map {
    /// The members, and any other node that is still assigned a range, a replica or a vote.
    pub(super) nodes: Vec<Node>,
    shardings: Vec<Sharding>,
    volumes: Vec<Volumes>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Node {
    pub(super) name: String,
    /// The state of its membership, or `absent` if it is not a member.
    pub(super) state: String,
    pub(super) is_local: bool,
    /// Its role in the Raft store: `leader` or `voter`.
    role: Option<String>,
    pub(super) ranges: u64,
    replicas: u64,
    /// The replicas that did not respond or have failed.
    replicas_unavailable: u64,
    volumes_led: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Sharding {
    name: String,
    /// The owner of each range, as an index into the nodes.
    owners: Vec<Option<usize>>,
    /// The ranges that are moving.
    moving: Vec<usize>,
    moves: Vec<Move>,
    unowned: usize,
    stuck: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Move {
    from: String,
    to: String,
    ranges: u64,
}

#[derive(Clone, Debug, Default, Serialize)]
struct Volumes {
    name: String,
    count: u64,
    leaderless: u64,
    /// The volumes that have an unavailable replica.
    degraded: u64,
    /// The volumes whose replicas are being built or moved.
    changing: u64,
}

#[derive(Default)]
struct Nodes(BTreeMap<String, Node>);

impl Nodes {
    fn get(&mut self, name: &str) -> &mut Node {
        self.0.entry(name.to_owned()).or_insert_with(|| Node {
            name: name.to_owned(),
            state: "absent".into(),
            ..Node::default()
        })
    }
}

impl Map {
    /// Builds the map from the membership in `reading` and the overviews of the Raft store, the
    /// volumes and the shardings.
    pub(super) fn of(reading: &Reading, overviews: &Overviews) -> Self {
        let mut nodes = Nodes::default();
        for (name, state) in reading.nodes.iter().flat_map(|node| &node.members) {
            // The earlier boot of a restarted node stays listed as down for a while. It must not
            // replace the state of the current boot, which has the same name.
            let known = &mut nodes.get(name).state;
            if known == "absent" || state != keys::member_state::DOWN {
                known.clone_from(state);
            }
        }
        for local in &reading.nodes {
            let node = nodes.get(&local.name);
            node.state = local.state.clone();
            node.is_local = true;
        }

        for (_, text) in overviews.below("consensus") {
            for [name, role] in records(text) {
                nodes.get(name).role = Some(role.to_owned());
            }
        }

        let volumes = overviews.below("volumes/");
        let volumes = volumes.map(|(name, text)| Volumes::of(name, text, &mut nodes));
        let volumes = volumes.collect();

        for (_, text) in overviews.below("sharding/") {
            // Each record is one range. Its owner is empty while the range is unassigned.
            for [owner, _] in records(text).filter(|[owner, _]| !owner.is_empty()) {
                nodes.get(owner).ranges += 1;
            }
        }

        // Without voters, the nodes are interchangeable and each start has a new name. A node that is
        // gone matters only until the others have its ranges.
        let has_ranges = nodes.0.values().any(|node| node.ranges > 0);
        let has_voters = nodes.0.values().any(|node| node.role.is_some());
        if has_ranges && !has_voters {
            nodes.0.retain(|_, node| {
                let is_gone = !node.is_local && node.state == keys::member_state::DOWN;
                !is_gone || node.ranges > 0 || node.replicas > 0
            });
        }

        // The shardings refer to the nodes, so they are built when that list is complete.
        let nodes: Vec<_> = nodes.0.into_values().collect();
        let shardings = overviews.below("sharding/");
        let shardings = shardings.map(|(name, text)| Sharding::of(name, text, &nodes, reading));
        Self {
            shardings: shardings.collect(),
            nodes,
            volumes,
        }
    }
}

impl Sharding {
    /// Each line has the owner of a range, and the previous owner if the range is moving.
    fn of(name: &str, text: &str, nodes: &[Node], reading: &Reading) -> Self {
        let mut owners = Vec::new();
        let mut moving = Vec::new();
        let mut moves = BTreeMap::<_, u64>::new();
        for (range, [owner, from]) in records(text).enumerate() {
            owners.push(nodes.iter().position(|node| node.name == owner));
            if !owner.is_empty() && !from.is_empty() {
                moving.push(range);
                *moves.entry((from, owner)).or_default() += 1;
            }
        }
        let moves = moves.into_iter().map(|((from, to), ranges)| Move {
            from: from.to_owned(),
            to: to.to_owned(),
            ranges,
        });
        Self {
            name: name.to_owned(),
            unowned: owners.iter().filter(|owner| owner.is_none()).count(),
            stuck: count(
                reading,
                keys::ranges_stuck::METRIC,
                &[(keys::ranges_unowned::SHARDING, name)],
            ),
            moves: moves.take(ROWS_MAX).collect(),
            owners,
            moving,
        }
    }
}

impl Volumes {
    /// Each line has a volume's leader, whether it is changing, and its replicas. A replica is the
    /// name of its node after `+` if it is available, and after `-` if not.
    fn of(name: &str, text: &str, nodes: &mut Nodes) -> Self {
        let mut volumes = Self {
            name: name.to_owned(),
            ..Self::default()
        };
        for [leader, is_changing, replicas] in records(text) {
            let mut is_degraded = false;
            let mut is_led = false;
            for (sign, name) in replicas
                .split('\t')
                .filter_map(|replica| replica.split_at_checked(1))
            {
                let node = nodes.get(name);
                let is_available = sign == "+";
                // Followers still name a lost leader until they have elected another one.
                let leads = is_available && name == leader;
                node.replicas += 1;
                node.replicas_unavailable += u64::from(!is_available);
                node.volumes_led += u64::from(leads);
                is_degraded |= !is_available;
                is_led |= leads;
            }
            volumes.count += 1;
            volumes.leaderless += u64::from(!is_led);
            volumes.degraded += u64::from(is_degraded);
            volumes.changing += u64::from(is_changing == "true");
        }
        volumes
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::ClusterNode;

    #[test]
    fn replica_that_is_down_is_listed_only_while_it_has_ranges() {
        let mut reading = crate::reading::nothing();
        reading.nodes.push(ClusterNode {
            name: "a".into(),
            state: "alive".into(),
            members: ["b", "c"].map(|name| (name.into(), "down".into())).into(),
        });
        for (voters, expected) in [("", "ac"), ("a\tleader\n", "abc")] {
            let overviews = [("consensus", voters), ("sharding/shop", "a\t\nc\t\n")];
            let overviews = Overviews(overviews.map(|(a, b)| (a.into(), b.into())).into());
            let nodes = Map::of(&reading, &overviews).nodes.into_iter();
            assert_eq!(nodes.map(|node| node.name).collect::<String>(), expected);
        }
    }

    #[test]
    fn map_shows_moves_a_lost_leader_and_a_restarted_member() {
        let mut reading = crate::reading::nothing();
        let members = [("b", "alive"), ("b", "down")];
        reading.nodes.push(ClusterNode {
            name: "a".into(),
            state: "alive".into(),
            members: members
                .map(|(name, state)| (name.into(), state.into()))
                .into(),
        });
        let overviews = [
            ("consensus", "a\tvoter\nb\tleader\n"),
            ("sharding/shop", "a\t\nb\tc\nb\tc\n\t\n"),
            ("volumes/shop", "a\tfalse\t+a\t+b\nc\ttrue\t+a\t-c\n"),
        ];
        let overviews = Overviews(overviews.map(|(a, b)| (a.into(), b.into())).into());
        let map = json!(Map::of(&reading, &overviews));
        let column = |name: &str| json!([0, 1, 2].map(|node| &map["nodes"][node][name]));
        assert_eq!(column("state"), json!(["alive", "alive", "absent"]));
        assert_eq!(column("role"), json!(["voter", "leader", null]));
        assert_eq!(column("ranges"), json!([1, 2, 0]));
        assert_eq!(column("volumes_led"), json!([1, 0, 0]));
        assert_eq!(column("replicas_unavailable"), json!([0, 0, 1]));
        let sharding = json!({
            "name": "shop", "owners": [0, 1, 1, null], "moving": [1, 2], "unowned": 1, "stuck": 0,
            "moves": [{ "from": "c", "to": "b", "ranges": 2 }],
        });
        assert_eq!(map["shardings"][0], sharding);
        let volumes =
            json!({ "name": "shop", "count": 2, "leaderless": 1, "degraded": 1, "changing": 1 });
        assert_eq!(map["volumes"][0], volumes);
    }
}
