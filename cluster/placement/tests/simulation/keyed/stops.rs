//! Graceful stops, also of the last host.

use treewarden_placement::singleton::Singleton;

use super::*;
use crate::simulation::cluster::Stop;

impl Game {
    fn add_singleton(&mut self, machine: usize, name: &'static str) {
        let log = self.log.clone();
        self.cluster.on(machine, async move |program| {
            let factory = move |_| Room::new(name.to_owned(), machine, log.clone());
            let singleton = Singleton::new(name, &program.node, factory);
            program.tree.start_child(singleton).await.unwrap();
        });
    }

    /// Stops the first `hosts` machines, and checks that no timeout was needed.
    #[track_caller]
    pub(super) fn stop_promptly(&mut self, hosts: usize, order: Stop) {
        let began = self.cluster.now;
        self.cluster.stop_together(&Vec::from_iter(0..hosts), order);
        let time = self.cluster.now - began;
        assert!(time < 3 * SECOND, "{time:?}");
    }
}

#[test]
fn last_hosts_handle_a_backlog_that_calls_keys() {
    const ROOMS: u32 = 6;
    for (hosts, order) in [
        (1, Stop::TreeFirst),
        (1, Stop::NodeFirst),
        (3, Stop::TreeFirst),
        (3, Stop::NodeFirst),
    ] {
        let mut game = Game::with_caller(hosts);
        game.on(hosts, async |rooms| {
            for key in 0..ROOMS {
                let room = rooms.of(key);
                room.tell(Msg::Sleep(SECOND)).await.unwrap();
                room.tell(Msg::Pass(room.clone(), key)).await.unwrap();
                room.tell(Msg::Pass(rooms.of("b"), key)).await.unwrap();
                let relay = Msg::Relay(rooms.of("b"), Reply::from_fn(drop));
                room.tell(relay).await.unwrap();
                room.tell(Msg::Note(99)).await.unwrap();
            }
        });
        game.stop_promptly(hosts, order);

        assert_eq!(game.notes(RETURNED).len(), 2 * ROOMS as usize);
        (0..ROOMS).for_each(|key| assert_eq!(game.notes(&key.to_string()), [99]));
    }
}

#[test]
fn caller_on_the_last_host_waits_only_while_that_runs_the_keyed() {
    let mut game = Game::alone(|keyed| keyed);
    let rooms = game.rooms(0);
    game.cluster.on(0, async move |program| {
        let room = rooms.of("a");
        program.tree.terminate_child(ROOMS).await.unwrap();
        let started = tokio::time::Instant::now();
        let answer = room.ask(Msg::Locate).await;
        assert!(matches!(answer, Err(RemoteAskError::NoReceiver { .. })));
        assert!(started.elapsed() < SECOND / 10);

        program.tree.restart_child(ROOMS).await.unwrap();
        assert_eq!(room.ask(Msg::Locate).await, Ok(0));
    });
}

#[test]
fn last_holder_of_a_singleton_handles_a_backlog_that_calls_another() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut game = Game::alone(|keyed| keyed);
        let log = game.log.clone();
        game.cluster.on(0, async move |program| {
            for name in ["first", "second"] {
                let log = log.clone();
                let factory = move |_| Room::new(name.to_owned(), 0, log.clone());
                let singleton = Singleton::new(name, &program.node, factory);
                program.tree.start_child(singleton).await.unwrap();
            }
            let groups = program.node.groups();
            let [first, second] = ["first", "second"].map(|name| groups.named::<Msg>(name));
            second.ask(Msg::Locate).await.unwrap();
            first.tell(Msg::Sleep(SECOND)).await.unwrap();
            first.tell(Msg::Pass(second, 1)).await.unwrap();
            first.tell(Msg::Note(2)).await.unwrap();
        });
        game.stop_promptly(1, order);
        assert_eq!(game.notes(RETURNED), [1]);
        assert_eq!(game.notes("first"), [2]);
    }
}

#[test]
fn actor_that_asks_its_own_key_in_a_move_gets_an_error() {
    let mut game = Game::with_caller(2);
    let key = game.locate_all(2, 100).iter().position(|it| *it == 0);
    let room = game.rooms(2).of(key.unwrap());
    let relayed = game.cluster.spawn(2, async move {
        room.tell(Msg::Sleep(SECOND)).await.unwrap();
        room.ask(|reply| Msg::Relay(room.clone(), reply)).await
    });
    game.cluster.run_for(SECOND / 10);
    game.stop_promptly(1, Stop::TreeFirst);
    let relayed = game.cluster.join(relayed);
    assert_eq!(relayed, Ok(Err("Ask(SelfAsk)".to_owned())));
}

#[test]
fn running_factory_does_not_use_up_the_time_of_a_stop() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        rooms.of(SLOW).tell(Msg::Work(SECOND, 1)).await.unwrap();
    });
    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes(SLOW), [1]);
}

#[test]
fn reply_whose_ask_has_timed_out_delays_no_stop() {
    let mut game = Game::with_caller(1);
    game.on(1, async |rooms| {
        let room = rooms.of("a");
        let asking = room.ask(|reply| Msg::Defer(600 * SECOND, reply));
        asking.timeout(SECOND).await.unwrap_err();
    });
    game.stop_promptly(1, Stop::TreeFirst);
}

#[test]
fn handover_waits_for_stashed_tells() {
    // With the longer time, the tell is in the handler when the handover begins.
    let cases = [Duration::ZERO, SECOND / 2].map(|time| [(false, time), (true, time)]);
    for (is_singleton, time) in cases.concat() {
        let mut game = Game::alone(|keyed| keyed);
        let log = game.log.clone();
        let rooms = game.rooms(0);
        game.cluster.on(0, async move |program| {
            let factory = move |_| Room::new("a".to_owned(), 0, log.clone());
            let singleton = Singleton::new("a", &program.node, factory);
            let mut room = rooms.of("a");
            if is_singleton {
                room = singleton.handle();
                program.tree.start_child(singleton).await.unwrap();
            }
            room.tell(Msg::Load(SECOND)).await.unwrap();
            room.tell(Msg::Work(time, 1)).await.unwrap();
        });
        game.stop_promptly(1, Stop::TreeFirst);
        assert_eq!(game.notes("a"), [1], "singleton: {is_singleton}");
    }
}

#[test]
fn holder_that_is_cut_off_in_its_handover_stops_before_its_successor() {
    let orders: [&[Stop]; 4] = [
        &[Stop::TreeFirst],
        &[Stop::NodeFirst],
        &[Stop::TreeFirst, Stop::NodeFirst],
        &[Stop::NodeFirst, Stop::TreeFirst],
    ];
    let cases = orders.map(|orders| [(false, orders), (true, orders)]);
    for (is_singleton, orders) in cases.concat() {
        let mut game = Game::with_caller(3);
        let key = game.locate_all(3, 100).iter().position(|it| *it == 0);
        let mut room = game.rooms(3).of(key.unwrap());
        if is_singleton {
            (0..3).for_each(|machine| game.add_singleton(machine, "one"));
            room = game.cluster.program(3).node.groups().named("one");
        }
        let busy = room.clone();
        game.on(3, async move |_| {
            assert_eq!(busy.ask(Msg::Locate).await, Ok(0));
            for _ in 0..100 {
                busy.tell(Msg::Sleep(SECOND / 10)).await.unwrap();
            }
        });
        game.cluster.run_for(SECOND / 10);

        let holder = game.cluster.program(0).node.id().name;
        for order in orders {
            drop(game.cluster.begin_stop(0, *order));
            game.cluster.run_for(SECOND / 20);
        }
        game.cluster.partition(&[0]);
        game.cluster.on(3, async move |program| {
            program.node.agent().down(&holder).await.unwrap();
            assert_ne!(room.ask(Msg::Locate).await.unwrap(), 0);
        });
        let overlaps = game.log.locked().overlaps.clone();
        assert!(overlaps.is_empty(), "singleton: {is_singleton}, {orders:?}");
    }
}

#[test]
fn ask_that_is_dropped_in_a_handover_delays_it_no_longer() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        // The caller is the host itself, its successor, or a node without actors.
        for (hosts, caller) in [(1, 0), (1, 1), (2, 0), (2, 1), (2, 2)] {
            let mut game = Game::with_caller(hosts);
            let key = game.locate_all(caller, 100).iter().position(|it| *it == 0);
            let room = game.rooms(caller).of(key.unwrap());
            let _asking = game.cluster.spawn(caller, async move {
                let asking = room.ask(|reply| Msg::Defer(600 * SECOND, reply));
                tokio::time::timeout(SECOND, asking).await.is_err()
            });
            game.cluster.run_for(SECOND / 10);
            game.stop_promptly(1, order);
        }
    }
}
