//! Presence across nodes.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::presence::{
    ClusterPresence, MEMBER_BYTES_MAX, PresenceError, PresenceUpdate,
};
use treewarden_cluster::topic::{NAME_BYTES_MAX, TopicError};
use treewarden_runtime::{Actor, ActorRef, Context, Failure};
use treewarden_supervisor::Child;

use super::cluster::{Cluster, Kind, SECOND, Stop};

const LOBBY: &str = "lobby";

/// It fails at every message.
struct Session;

impl Actor for Session {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Err(Failure::msg("the session has failed"))
    }
}

type Lines = Arc<Mutex<Vec<String>>>;

/// Records the updates of the lobby.
struct Doorman {
    presence: ClusterPresence<u32>,
    lines: Lines,
}

impl Actor for Doorman {
    type Msg = Option<PresenceUpdate<u32>>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.attach(self.presence.watch(), |update| update);
        Ok(())
    }

    async fn handle(&mut self, update: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        self.lines.locked().push(match update {
            Some(PresenceUpdate::Snapshot(members)) => format!("{} present", members.len()),
            Some(PresenceUpdate::Joined(member)) => format!("+{}={}", member.key, member.value),
            Some(PresenceUpdate::Left(member)) => format!("-{}={}", member.key, member.value),
            None => "end".to_owned(),
        });
        Ok(())
    }
}

fn start(machines: usize) -> Cluster {
    let mut cluster = Cluster::new(1, machines, Duration::ZERO);
    (0..machines).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.run_for(3 * SECOND);
    cluster
}

fn lobby(node: &Node) -> ClusterPresence<u32> {
    node.presence(LOBBY).unwrap()
}

fn enter(cluster: &Cluster, machine: usize, key: &str, value: u32) -> ActorRef<()> {
    cluster.inspect(machine, |program| {
        let session = program.node.system().spawn(Session);
        lobby(&program.node).join(&session, key, value).unwrap();
        session
    })
}

fn keys(cluster: &Cluster, machine: usize) -> Vec<String> {
    let members = cluster.inspect(machine, |program| lobby(&program.node).members());
    members.into_iter().map(|member| member.key).collect()
}

fn watch(cluster: &mut Cluster, machine: usize) -> Lines {
    let lines = Lines::default();
    cluster.inspect(machine, |program| {
        let presence = lobby(&program.node);
        let lines = lines.clone();
        program.node.system().spawn(Doorman { presence, lines });
    });
    cluster.run_for(SECOND / 20);
    lines
}

#[test]
fn watch_gets_a_snapshot_and_then_each_change_without_gossip() {
    let mut cluster = start(3);
    enter(&cluster, 2, "cy", 0);
    cluster.run_for(SECOND / 20);
    let lines = watch(&mut cluster, 0);

    let session = enter(&cluster, 1, "ann", 1);
    for value in [1, 2] {
        cluster.run_for(SECOND / 20);
        cluster.inspect(1, |program| {
            lobby(&program.node).join(&session, "ann", value).unwrap()
        });
    }
    cluster.run_for(SECOND / 20);
    assert_eq!(keys(&cluster, 0), ["ann", "cy"]);

    assert!(cluster.inspect(1, |program| lobby(&program.node).leave(&session, "ann")));
    cluster.run_for(SECOND / 20);
    assert_eq!(
        *lines.locked(),
        ["1 present", "+ann=1", "+ann=2", "-ann=1", "-ann=2"]
    );
}

#[test]
fn key_is_present_once_for_each_of_its_actors() {
    let mut cluster = start(2);
    let first = enter(&cluster, 0, "ann", 1);
    enter(&cluster, 0, "ann", 1);
    enter(&cluster, 1, "ann", 1);
    cluster.run_for(SECOND / 20);
    assert_eq!(keys(&cluster, 1), ["ann"; 3]);

    // The own node lists no actor whose end a caller has seen.
    let listed = cluster.on(0, async move |program| {
        first.stop();
        first.closed().await;
        lobby(&program.node).join(&first, "late", 1).unwrap();
        lobby(&program.node).members().len()
    });
    cluster.run_for(SECOND / 20);
    assert_eq!((listed, keys(&cluster, 1).len()), (2, 2));
}

#[test]
fn member_lasts_through_a_restart_and_ends_with_a_stop() {
    let mut cluster = start(2);
    let lines = watch(&mut cluster, 1);
    cluster.on(0, async |program| {
        let child = Child::actor("session", |_| ready(Ok(Session)));
        program.tree.start_child(child).await.unwrap();
        let session = program.tree.actor::<()>("session").unwrap();
        lobby(&program.node).join(&session, "ann", 1).unwrap();
        session.tell(()).await.unwrap();
        sleep(SECOND).await;
    });
    assert_eq!(*lines.locked(), ["0 present", "+ann=1"]);

    cluster.on(0, async |program| {
        program.tree.terminate_child("session").await.unwrap();
        sleep(SECOND / 20).await;
    });
    assert_eq!(*lines.locked(), ["0 present", "+ann=1", "-ann=1"]);
}

#[test]
fn members_of_a_killed_node_leave_even_if_no_majority_remains() {
    for machines in [2, 3] {
        let mut cluster = start(machines);
        let lines = watch(&mut cluster, 0);
        enter(&cluster, 1, "bob", 1);
        cluster.run_for(SECOND / 20);

        cluster.kill(1);
        cluster.run_for(5 * SECOND);
        assert_eq!(*lines.locked(), ["0 present", "+bob=1", "-bob=1"]);
        assert!(keys(&cluster, 0).is_empty());
    }
}

#[test]
fn each_side_of_a_partition_lists_its_own_until_it_heals() {
    // After the shorter one the node is reachable again, and after the longer one it rejoins.
    for seconds in [5, 40] {
        let mut cluster = start(3);
        for (machine, key) in ["ann", "bob", "cy"].into_iter().enumerate() {
            enter(&cluster, machine, key, 1);
        }
        cluster.run_for(SECOND / 20);

        cluster.partition(&[2]);
        cluster.run_for(seconds * SECOND);
        assert_eq!(keys(&cluster, 0), ["ann", "bob"]);
        assert_eq!(keys(&cluster, 2), ["cy"]);

        cluster.partition(&[]);
        cluster.run_until("all members are listed", |cluster| {
            (0..3).all(|machine| keys(cluster, machine) == ["ann", "bob", "cy"])
        });
    }
}

#[test]
fn watch_ends_when_its_node_stops() {
    let mut cluster = start(2);
    let lines = watch(&mut cluster, 0);
    cluster.on(0, async |program| {
        program.node.shutdown().await;
        sleep(SECOND).await;
    });
    assert_eq!(*lines.locked(), ["0 present", "end"]);
    cluster.stop(0, Stop::NodeFirst);
}

#[test]
fn largest_members_fit_through_the_smallest_links() {
    let mut cluster = Cluster::new(1, 2, Duration::ZERO);
    cluster.links.message_bytes_max = 4096;
    (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));

    let topic = "t".repeat(NAME_BYTES_MAX);
    cluster.inspect(0, |program| {
        let session = program.node.system().spawn(Session);
        let presence = program.node.presence::<String>(&topic).unwrap();
        let value = |bytes| "v".repeat(bytes);

        // MessagePack needs six bytes for the pair, a key of one byte, and the value's length.
        for key in ["a", "b", "c"] {
            presence
                .join(&session, key, value(MEMBER_BYTES_MAX - 6))
                .unwrap();
        }
        let bytes = MEMBER_BYTES_MAX + 1;
        let refused = presence.join(&session, "a", value(MEMBER_BYTES_MAX - 5));
        assert_eq!(refused, Err(PresenceError::TooLarge { bytes }));
    });
    cluster.run_until("the members have arrived", |cluster| {
        let presence = cluster.program(1).node.presence::<String>(&topic).unwrap();
        presence.members().len() == 3
    });
}

#[test]
fn bad_names_and_values_are_refused() {
    #[derive(Serialize, Deserialize)]
    struct Lopsided {
        #[serde(skip_serializing)]
        #[expect(dead_code, reason = "only the decoder needs it")]
        required: u32,
    }

    let cluster = start(1);
    cluster.inspect(0, |program| {
        let empty = program.node.presence::<u32>("");
        assert_eq!(empty.unwrap_err(), TopicError::NameLength { bytes: 0 });

        let session = program.node.system().spawn(Session);
        let presence = program.node.presence(LOBBY).unwrap();
        let refused = presence.join(&session, "ann", Lopsided { required: 1 });
        assert!(matches!(refused, Err(PresenceError::Unencodable { .. })));
    });
}

#[test]
fn member_of_another_type_does_not_hide_the_others() {
    let mut cluster = start(2);
    let lines = watch(&mut cluster, 0);
    cluster.inspect(1, |program| {
        let session = program.node.system().spawn(Session);
        let presence = program.node.presence(LOBBY).unwrap();
        presence.join(&session, "ann", "text".to_owned()).unwrap();
    });
    enter(&cluster, 1, "bob", 1);
    cluster.run_for(SECOND / 20);

    assert_eq!(keys(&cluster, 0), ["bob"]);
    assert_eq!(*lines.locked(), ["0 present", "+bob=1"]);
}
