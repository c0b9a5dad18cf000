//! The keys of a cluster whose nodes join, stop and crash.

use std::sync::atomic::{AtomicBool, Ordering};

use treewarden_cluster::groups::GroupError;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_runtime::ActionOrder;

use super::*;
use crate::simulation::cluster::Stop;
use crate::simulation::program::Worker;

impl Game {
    /// Starts `hosts` nodes with rooms, and a last one without. Waits until the hosts share the keys.
    pub(super) fn with_caller(hosts: usize) -> Self {
        let mut game = Self::new(hosts + 1);
        game.cluster.start(hosts, Kind::Plain);
        (0..hosts).for_each(|machine| game.start(machine));
        game.until_balanced(hosts);
        game
    }

    /// Waits until the first `hosts` machines have equal shares of all buckets.
    #[track_caller]
    pub(super) fn until_balanced(&mut self, hosts: usize) {
        for _ in 0..300 {
            let loads: Vec<_> = (0..hosts)
                .map(|machine| self.gauge(machine, "keyed_buckets"))
                .collect();
            let is_even = loads.iter().all(|load| load.abs_diff(loads[0]) <= 1);
            if is_even && loads.iter().sum::<usize>() == 128 {
                return self.cluster.run_for(SECOND / 10);
            }
            self.cluster.run_for(SECOND / 10);
        }
        panic!("the buckets were not balanced");
    }
}

/// Tells numbers to a room, and has it ask another room, until `is_over`. Returns their count.
async fn play(rooms: KeyedHandle<Msg>, key: usize, other: usize, is_over: Arc<AtomicBool>) -> u32 {
    let room = rooms.of(key);
    let mut told = 0;
    while !is_over.load(Ordering::Relaxed) {
        room.tell(Msg::Note(told)).await.unwrap();
        told += 1;
        room.tell(Msg::Sleep(SECOND / 2)).await.unwrap();
        let relayed = room.ask(|reply| Msg::Relay(rooms.of(other), reply)).await;
        relayed.unwrap().unwrap();
        let deferred = room.ask(|reply| Msg::Defer(SECOND / 2, reply)).await;
        deferred.unwrap();
    }
    told
}

#[test]
fn rolling_restart_fails_no_ask_and_loses_no_tell() {
    const PLAYING: usize = 100;
    let mut game = Game::with_caller(3);
    game.log.locked().cleanup = SECOND / 10;
    let is_over = Arc::new(AtomicBool::new(false));
    let players: Vec<_> = (0..PLAYING)
        .map(|key| {
            // Many of the other rooms move at the same time as those that ask them.
            let playing = play(game.rooms(3), key, key + PLAYING, is_over.clone());
            game.cluster.spawn(3, playing)
        })
        .collect();

    for (machine, order) in [
        (0, Stop::TreeFirst),
        (1, Stop::NodeFirst),
        (2, Stop::TreeFirst),
        (1, Stop::System),
    ] {
        game.cluster.run_for(SECOND);
        let began = game.cluster.now;
        game.cluster.stop(machine, order);
        assert!(game.cluster.now - began < 3 * SECOND, "no stop times out");
        game.start(machine);
        game.until_balanced(3);
    }

    is_over.store(true, Ordering::Relaxed);
    for (key, player) in players.into_iter().enumerate() {
        let told = game.cluster.join(player);
        assert_eq!(game.notes(&key.to_string()), Vec::from_iter(0..told));
    }
}

#[test]
fn all_keys_answer_within_six_seconds_of_a_kill() {
    // The first machine is also the coordinator.
    for killed in [0, 3] {
        let mut game = Game::with_caller(5);
        let before = game.locate_all(5, 500);
        game.cluster.kill(killed);
        let killed_at = game.cluster.now;

        // An ask on a link that has not noticed the kill would fail.
        game.cluster.run_for(SECOND / 10);
        let after = game.locate_all(5, 500);
        let waited = game.cluster.now - killed_at;
        assert!((2 * SECOND..6 * SECOND).contains(&waited), "{waited:?}");
        for (before, after) in before.into_iter().zip(after) {
            assert_eq!(before == killed, before != after);
        }
    }
}

#[test]
fn keys_spread_to_a_new_node_at_a_bounded_pace() {
    let mut game = Game::new(3);
    game.cluster.start(2, Kind::Plain);
    game.start(0);
    game.until_balanced(1);
    assert_eq!(game.locate_all(2, 1000), [0; 1000]);

    game.start(1);
    let started_at = game.cluster.now;
    game.until_balanced(2);
    let time = game.cluster.now - started_at;
    assert!((8 * SECOND..12 * SECOND).contains(&time), "{time:?}");

    let moved: usize = game.locate_all(2, 1000).into_iter().sum();
    assert!((400..600).contains(&moved), "{moved}");
    assert!(game.log.locked().starts.values().all(|starts| *starts <= 2));
}

#[test]
fn node_gets_keys_only_once_it_has_the_keyed() {
    let mut game = Game::new(2);
    game.cluster.start(0, Kind::Plain);
    game.cluster.run_for(SECOND);
    game.start(1);
    assert_eq!(game.locate_all(0, 100), [1; 100]);

    game.add_rooms(0);
    game.until_balanced(2);
    assert!(game.locate_all(0, 100).contains(&0));

    game.cluster.on(1, async |program| {
        program.tree.terminate_child(ROOMS).await.unwrap();
    });
    assert_eq!(game.locate_all(1, 100), [0; 100]);
}

#[test]
fn keys_avoid_nodes_that_drain_or_lack_the_role() {
    let mut game = Game::new(3);
    game.configure = |keyed| keyed.config(SingletonConfig::default().role("rooms"));
    (0..3).for_each(|machine| game.start(machine));
    for machine in 0..2 {
        game.cluster.on(machine, async |program| {
            let agent = program.node.agent();
            let changed = agent.change_metadata(|metadata| {
                metadata.roles.push("rooms".to_owned());
            });
            changed.await.unwrap();
        });
    }
    game.until_balanced(2);
    assert!(!game.locate_all(2, 100).contains(&2));

    game.cluster.on(0, async |program| {
        let drained = treewarden_placement::drain(&program.node, SECOND).await;
        drained.unwrap();
    });
    game.cluster.run_for(2 * SECOND);
    assert_eq!(game.locate_all(2, 100), [1; 100]);
}

#[test]
fn minority_stops_its_actors_before_the_majority_starts_them() {
    // The first machine is also the coordinator.
    for isolated in [0, 1] {
        let mut game = Game::with_caller(3);
        assert!(game.locate_all(3, 100).contains(&isolated));
        game.cluster.partition(&[isolated]);

        let deadline = game.cluster.now + 60 * SECOND;
        while game
            .on(3, |rooms| locate_all(rooms, 100))
            .iter()
            .any(Result::is_err)
        {
            assert!(game.cluster.now < deadline);
        }
        assert!(!game.locate_all(3, 100).contains(&isolated));

        game.cluster.partition(&[]);
        game.until_balanced(3);
        assert!(game.locate_all(3, 100).contains(&isolated));
    }
}

#[test]
fn host_without_links_gives_up_its_keys_and_operators_see_both() {
    let overview = async |program: Program| {
        let actions = program.node.system().actions_at("directory");
        actions[0].act(ActionOrder::by("test")).await.unwrap()
    };
    let mut game = Game::with_caller(2);
    game.cluster.on(2, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal.clone()));
        for number in 10..70 {
            let name = format!("user\t{number}");
            program.node.groups().register(&name, &worker).unwrap();
        }
    });
    game.cluster.run_for(SECOND);
    assert!(game.locate_all(2, 100).contains(&1));

    for machine in 0..2 {
        let text = game.cluster.on(machine, overview);
        let lines: Vec<_> = text.lines().collect();
        let first = [
            "singleton\troom\tn0",
            "keyed\troom\tn0 (64), n1 (64)",
            "name\tuser\\t10\tn2",
        ];
        assert_eq!(lines[..3], first);
        assert_eq!(lines[52..], ["omitted\tname\t10"]);
    }

    game.cluster.stall_links(1, true);
    game.cluster.run_for(40 * SECOND);
    assert_eq!(game.locate_all(2, 100), [0; 100]);
    let text = game.cluster.on(0, overview);
    let start = "link\tn1\tbroken\nsingleton\troom\tn0\nkeyed\troom\tn0 (128)\n";
    assert!(text.starts_with(start), "{text}");
}

#[test]
fn hung_actor_delays_the_move_of_no_other_key() {
    let mut game = Game::with_caller(2);
    let machines = game.locate_all(2, 1000);
    let hung = machines.iter().position(|machine| *machine == 1).unwrap();
    game.on(2, async move |rooms| {
        rooms.of(hung).tell(Msg::Sleep(600 * SECOND)).await.unwrap();
    });

    let tree = game.cluster.program(1).tree.clone();
    let stopping = game.cluster.spawn(1, async move { tree.shutdown().await });
    let began = game.cluster.now;
    game.cluster.run_for(SECOND / 2);
    game.on(2, async move |rooms| {
        let other = (0..1000).filter(|key| *key != hung);
        let asks = other.map(|key| rooms.of(key));
        let asks = asks.map(|room| tokio::spawn(async move { room.ask(Msg::Locate).await }));
        for asking in asks.collect::<Vec<_>>() {
            assert_eq!(asking.await.unwrap(), Ok(0));
        }
    });
    assert!(game.cluster.now - began < 2 * SECOND);

    // The hung actor is killed after the time for its calls, and that for its stop.
    assert_eq!(game.locate_all(2, hung + 1)[hung], 0);
    assert!((10 * SECOND..11 * SECOND).contains(&(game.cluster.now - began)));
    game.cluster.join(stopping);
}

/// Each host checks its contact as the holder of a singleton does, and stops its actors without it.
#[test]
fn loss_of_one_member_costs_no_other_its_contact() {
    // In a short period, only the members that the check has pinged have responded.
    const CONTACT: Duration = Duration::from_millis(600);
    let mut cluster = Cluster::new(1, 5, Duration::ZERO);
    (0..5).for_each(|machine| cluster.start(machine, Kind::Plain));

    let has_lost = Arc::new(AtomicBool::new(false));
    for machine in 0..4 {
        let agent = cluster.program(machine).node.agent().clone();
        let has_lost = has_lost.clone();
        drop(cluster.spawn(machine, async move {
            loop {
                has_lost.fetch_or(!agent.is_in_touch(CONTACT).await, Ordering::Relaxed);
                sleep(CONTACT / 6).await;
            }
        }));
    }

    // The first checks precede all responses.
    cluster.run_for(SECOND);
    has_lost.store(false, Ordering::Relaxed);

    for round in 0..10 {
        cluster.run_for(2 * SECOND);
        match round % 2 {
            0 => cluster.stop(4, Stop::TreeFirst),
            _ => cluster.kill(4),
        }
        cluster.run_for(2 * SECOND);
        assert!(!has_lost.load(Ordering::Relaxed), "in round {round}");
        cluster.start(4, Kind::Plain);
    }
}

#[test]
fn keys_leave_a_node_without_links_and_return_after_the_repair() {
    const KEYS: usize = 30;
    for lost in [0, 2] {
        let mut game = Game::new(3);
        (0..3).for_each(|machine| game.start(machine));
        game.cluster.run_for(10 * SECOND);
        assert!(game.locate_all(1, KEYS).contains(&lost));

        game.cluster.stall_links(lost, true);
        game.cluster.run_for(30 * SECOND);
        assert!(!game.locate_all(1, KEYS).contains(&lost));

        game.cluster.stall_links(lost, false);
        game.cluster.run_for(30 * SECOND);
        assert!(game.locate_all(lost, KEYS).contains(&lost));
    }
}

#[test]
fn node_whose_metadata_is_full_keeps_its_keys() {
    let mut game = Game::new(3);
    for machine in 0..2 {
        game.start(machine);
        game.cluster.run_for(SECOND);
    }
    game.cluster.start(2, Kind::Plain);
    game.until_balanced(2);
    let before = game.locate_all(2, 100);

    // The last machine is no host, and must not keep a new coordinator from assigning buckets.
    for machine in [1, 2] {
        game.cluster.on(machine, |program| program.fill_metadata());
    }
    game.cluster.run_for(5 * SECOND);
    assert_eq!(game.locate_all(2, 100), before);

    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.locate_all(2, 100), [1; 100]);
}

#[test]
fn actor_of_a_key_cannot_take_the_name_of_another_node() {
    let mut game = Game::with_caller(1);
    game.cluster.on(1, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal.clone()));
        program.node.groups().register("ann", &worker).unwrap();
    });
    game.cluster.run_for(SECOND);

    let rooms = game.rooms(0);
    let registered = game.cluster.on(0, async move |program| {
        let room = rooms.of("a").ask(Msg::Myself).await.unwrap();
        program.node.groups().register("ann", room.local().unwrap())
    });
    assert!(matches!(registered, Err(GroupError::NameTaken { .. })));
}

#[test]
fn host_that_has_lost_its_role_gives_up_its_buckets() {
    let mut game = Game::new(2);
    game.configure = |keyed| {
        let config = treewarden_cluster::singleton::SingletonConfig::default();
        keyed.config(config.role("rooms"))
    };
    let set_roles = |game: &mut Game, machine, roles: Vec<String>| {
        game.cluster.on(machine, async |program| {
            let agent = program.node.agent();
            let changed = agent.change_metadata(|metadata| metadata.roles = roles);
            changed.await.unwrap();
        });
    };
    for machine in 0..2 {
        game.start(machine);
        set_roles(&mut game, machine, vec!["rooms".to_owned()]);
    }
    game.until_balanced(2);

    // The first machine is also the coordinator.
    for (machine, is_drained) in [(0, false), (1, false), (1, true)] {
        set_roles(&mut game, machine, Vec::new());
        if is_drained {
            game.cluster.on(machine, async |program| {
                let drained = treewarden_placement::drain(&program.node, SECOND).await;
                drained.unwrap();
            });
        }
        game.cluster.run_for(10 * SECOND);
        assert_eq!(game.gauge(1 - machine, "keyed_buckets"), 128);

        if !is_drained {
            set_roles(&mut game, machine, vec!["rooms".to_owned()]);
            game.until_balanced(2);
        }
    }
}

#[test]
fn cordoned_host_gets_no_bucket_that_the_others_still_run() {
    let mut game = Game::with_caller(3);
    game.log.locked().cleanup = 3 * SECOND;
    game.locate_all(3, 800);
    let cordoned = game.gauge(2, "keyed_buckets");
    game.cluster.on(2, async |program| {
        program.node.cordon("test").await.unwrap();
    });
    game.cluster.run_for(2 * SECOND);

    // The drain ends while its actors are still stopping.
    game.cluster.on(1, async |program| {
        let agent = program.node.agent();
        let drained = agent.change_metadata(|metadata| metadata.health_percent = 0);
        drained.await.unwrap();
        sleep(SECOND).await;
        program.node.uncordon().await.unwrap();
    });
    game.cluster.run_for(20 * SECOND);

    let loads = [0, 1, 2].map(|machine| game.gauge(machine, "keyed_buckets"));
    assert_eq!(loads[2], cordoned, "{loads:?}");
    assert_eq!(loads.iter().sum::<usize>(), 128);
    assert!(loads[0].abs_diff(loads[1]) <= 1, "{loads:?}");
}

#[test]
fn keys_move_although_the_coordinator_has_no_link_to_one_host() {
    let mut game = Game::new(5);
    for machine in 0..5 {
        game.start(machine);
        game.cluster.run_for(SECOND);
    }
    game.cluster.run_for(10 * SECOND);
    assert!(game.locate_all(3, 200).contains(&0));

    // The second machine becomes the coordinator.
    game.cluster.cut_path([1, 2], true);
    game.cluster.run_for(15 * SECOND);
    game.cluster.stop(0, Stop::TreeFirst);
    game.cluster.run_for(10 * SECOND);
    assert!(game.locate_all(3, 200).contains(&2));

    game.cluster.on(2, async |program| {
        let drained = treewarden_placement::drain(&program.node, SECOND).await;
        drained.unwrap();
    });
    game.cluster.run_for(20 * SECOND);
    assert!(!game.locate_all(3, 200).contains(&2));
}
