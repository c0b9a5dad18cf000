//! Starts, stops and failures of actors on one node.

use tokio::time::Instant;
use treewarden_runtime::{AskError, Mailbox};

use super::*;
use crate::simulation::cluster::Stop;

#[test]
fn call_that_races_with_a_stop_reaches_the_next_actor() {
    let ends: [fn() -> Msg; 3] = [|| Msg::Stop, || Msg::Drain, || Msg::Crash];
    for end in ends {
        let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(2)));
        game.log.locked().cleanup = 7 * MILLISECOND;
        game.on(0, async move |rooms| {
            let room = rooms.of("a");
            for number in 0..40 {
                room.tell(Msg::Note(number)).await.unwrap();
                room.tell(end()).await.unwrap();
                sleep(number % 10 * MILLISECOND).await;
            }
            assert_eq!(room.ask(Msg::Locate).await, Ok(0));
        });
        assert_eq!(game.notes("a"), Vec::from_iter(0..40));
        assert_eq!(game.dead_letters(0), 0);
        assert!(game.starts("a") > 20, "{}", game.starts("a"));
    }
}

#[test]
fn ask_to_a_key_of_the_same_node_is_not_encoded() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        assert_eq!(rooms.of("a").ask(Msg::LocateUnencodable).await, Ok(0));
    });
}

#[test]
fn crash_in_a_drain_loses_no_queued_tell() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        let room = rooms.of("a");
        let backlog = [
            Msg::Sleep(SECOND),
            Msg::Drain,
            Msg::Sleep(SECOND),
            Msg::Crash,
            Msg::Note(1),
        ];
        for message in backlog {
            room.tell(message).await.unwrap();
        }

        // These calls find the mailbox closed.
        sleep(3 * SECOND / 2).await;
        room.tell(Msg::Note(2)).await.unwrap();
        room.ask(Msg::Locate).await.unwrap();
    });
    assert_eq!(game.notes("a"), [1, 2]);
}

#[test]
fn ask_waits_for_a_long_drain_unless_that_hangs() {
    for (step, expected) in [
        (SECOND, Ok(0)),
        (60 * SECOND, Err(AskError::Refused.into())),
    ] {
        let mut game = Game::alone(|keyed| keyed);
        let answer = game.on(0, async move |rooms| {
            let room = rooms.of("a");
            room.tell(Msg::Sleep(SECOND)).await.unwrap();
            room.tell(Msg::Drain).await.unwrap();
            for _ in 0..20 {
                room.tell(Msg::Sleep(step)).await.unwrap();
            }

            sleep(2 * SECOND).await;
            room.tell(Msg::Note(1)).await.unwrap();
            sleep(10 * SECOND).await;
            room.ask(Msg::Locate).await
        });
        assert_eq!(answer, expected);
    }
}

#[test]
fn kept_stash_reaches_the_next_actor() {
    for end in [Msg::Crash, Msg::Stop] {
        let mut game = Game::alone(|keyed| keyed);
        game.on(0, async |rooms| {
            for message in [Msg::Load(SECOND), Msg::Note(1), Msg::Note(2), end] {
                rooms.of(KEPT).tell(message).await.unwrap();
            }
        });
        game.cluster.run_for(2 * SECOND);
        assert_eq!(game.notes(KEPT), [1, 2]);
    }
}

#[test]
fn actor_that_keeps_crashing_with_a_kept_stash_ends() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        rooms.of(STUCK).tell(Msg::Note(1)).await.unwrap();
    });

    game.cluster.run_for(2 * SECOND);
    let starts = game.starts(STUCK);
    assert!((5..10).contains(&starts), "{starts}");
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
    assert_eq!(game.dead_letters(0), 1);
}

#[test]
fn long_kept_stash_gives_a_crashing_actor_no_further_attempts() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        for number in 0..50 {
            rooms.of(STUCK).tell(Msg::Note(number)).await.unwrap();
        }
    });

    game.cluster.run_for(2 * SECOND);
    assert!(game.starts(STUCK) < 10, "{}", game.starts(STUCK));
    assert_eq!(game.dead_letters(0), 50);
}

#[test]
fn exits_lose_nothing_while_a_kept_stash_shrinks() {
    for key in [KEPT, EAGER] {
        let mut game = Game::alone(|keyed| keyed);
        game.on(0, async move |rooms| {
            let room = rooms.of(key);
            room.tell(Msg::Load(SECOND)).await.unwrap();
            for number in 0..50 {
                room.tell(Msg::LastNote(number)).await.unwrap();
            }
        });
        game.cluster.run_for(2 * SECOND);
        assert_eq!(game.notes(key), Vec::from_iter(0..50), "{key}");
        assert_eq!(game.dead_letters(0), 0);
    }
}

#[test]
fn call_through_the_actors_own_reference_may_race_with_each_stop() {
    // The next call arrives during the cleanup, or during the last handler.
    let time = 10 * MILLISECOND;
    for (cleanup, handler) in [(time, Duration::ZERO), (Duration::ZERO, time)] {
        for key in ["a", EAGER] {
            let mut game = Game::alone(|keyed| keyed);
            game.log.locked().cleanup = cleanup;
            game.on(0, async move |rooms| {
                let room = rooms.of(key).ask(Msg::Myself).await.unwrap();
                for number in 0..30 {
                    let answer = room.ask(|reply| Msg::LastAsk(handler, reply)).await;
                    assert_eq!(answer, Ok(0), "ask {number} of {key}");
                }
            });
        }
    }
}

#[test]
fn actor_with_a_stashed_tell_is_not_idle() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async |rooms| {
        rooms.of("a").tell(Msg::Load(3 * SECOND)).await.unwrap();
        rooms.of("a").tell(Msg::Note(1)).await.unwrap();
    });
    game.cluster.run_for(5 * SECOND);
    assert_eq!(game.notes("a"), [1]);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn backlog_outlasts_failed_starts_that_are_retried() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(2)));
    game.on(0, async |rooms| {
        for number in 0..20 {
            rooms.of(FLAKY).tell(Msg::Note(number)).await.unwrap();
            sleep(10 * MILLISECOND).await;
        }
        assert_eq!(rooms.of(FLAKY).ask(Msg::Locate).await, Ok(0));
    });
    assert_eq!(game.notes(FLAKY), Vec::from_iter(0..20));
}

#[test]
fn call_that_races_with_an_idle_stop_is_handled() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(40 * MILLISECOND));
    game.log.locked().cleanup = 7 * MILLISECOND;
    game.on(0, async |rooms| {
        for number in 0..80 {
            rooms.of("a").tell(Msg::Note(number)).await.unwrap();
            sleep(number * MILLISECOND).await;
        }
    });
    assert_eq!(game.notes("a"), Vec::from_iter(0..80));
    assert!(
        (30..=41).contains(&game.starts("a")),
        "{}",
        game.starts("a")
    );
}

#[test]
fn actor_with_an_unanswered_ask_is_not_idle() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    let ask = async |rooms: KeyedHandle<Msg>| {
        let room = rooms.of("a");
        room.ask(|reply| Msg::Defer(5 * SECOND, reply)).await
    };
    assert_eq!(game.on(0, ask), Ok(0));
    game.cluster.run_for(SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn idle_stop_waits_for_the_results_of_running_tasks() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async |rooms| {
        let room = rooms.of("a");
        room.tell(Msg::Poll).await.unwrap();
        room.tell(Msg::Pipe(3 * SECOND, 1)).await.unwrap();
        room.tell(Msg::Pipe(20 * SECOND, 2)).await.unwrap();

        // The actor still answers, and the task of a later call counts too.
        sleep(2 * SECOND).await;
        let answer = room.ask(Msg::Locate).timeout(SECOND / 2).await;
        assert_eq!(answer, Ok(0));
        room.tell(Msg::Pipe(22 * SECOND, 3)).await.unwrap();
    });
    game.cluster.run_for(24 * SECOND);
    assert_eq!(game.notes("a"), [1, 2, 3]);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn actor_with_a_chain_of_tasks_stops_when_idle() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async |rooms| {
        rooms.of("a").tell(Msg::Poll).await.unwrap()
    });
    game.cluster.run_for(2 * SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn actor_with_a_periodic_timer_stops_when_idle() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(4 * SECOND));
    game.on(0, async |rooms| {
        for key in 0..10 {
            rooms.of(key).tell(Msg::Tick(SECOND)).await.unwrap();
            sleep(SECOND / 10).await;
        }
    });
    game.cluster.run_for(30 * SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn stopped_keys_free_their_actors() {
    let count = treewarden_test_support::soak(5_000, 100_000);
    let mut game = Game::alone(|keyed| keyed.idle_timeout(10 * SECOND));
    let tasks = async |_| {
        tokio::runtime::Handle::current()
            .metrics()
            .num_alive_tasks()
    };
    let tasks_before = game.on(0, tasks);

    game.locate_all(0, count);
    assert_eq!(game.gauge(0, "keyed_actors"), count);
    game.on(0, async |rooms| rooms.of(0).tell(Msg::Stop).await.unwrap());
    game.cluster.run_for(SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), count - 1);

    game.cluster.run_for(25 * SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
    assert!(game.log.locked().running.is_empty());
    assert!(game.on(0, tasks) < tasks_before + 10);
}

#[test]
fn key_that_never_starts_fails_only_its_own_calls() {
    let mut game = Game::alone(|keyed| keyed);
    let flood = 3000;
    game.on(0, async move |rooms| {
        let started = Instant::now();
        for number in 0..flood {
            rooms.of(BROKEN).tell(Msg::Note(number)).await.unwrap();
        }
        let others = locate_all(rooms.clone(), NEIGHBORS).await;
        assert!(others.iter().all(Result::is_ok));
        assert!(started.elapsed() < SECOND, "{:?}", started.elapsed());

        sleep(2 * SECOND).await;
        let answer = rooms.of(BROKEN).ask(Msg::Locate).await;
        assert_eq!(answer, Err(AskError::Dead.into()));
    });

    // Without calls, nothing is retried or kept.
    game.cluster.run_for(10 * SECOND);
    assert_eq!(game.starts(BROKEN), 14);
    assert_eq!(game.gauge(0, "keyed_actors"), NEIGHBORS);
    assert_eq!(game.dead_letters(0), u64::from(flood) + 1);
}

#[test]
fn actor_that_stops_in_started_counts_as_a_failed_start() {
    let mut game = Game::alone(|keyed| keyed);
    let answer = game.on(0, async |rooms| rooms.of(CLOSED).ask(Msg::Locate).await);
    assert_eq!(answer, Err(AskError::Dead.into()));

    game.cluster.run_for(2 * SECOND);
    assert_eq!(game.starts(CLOSED), 5);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn actor_that_crashes_on_its_own_messages_handles_its_calls_and_ends() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        let room = rooms.of(DOOMED);
        for _ in 0..10 {
            room.tell(Msg::Crash).await.unwrap();
        }
        room.tell(Msg::Note(1)).await.unwrap();
    });

    game.cluster.run_for(2 * SECOND);
    assert_eq!(game.notes(DOOMED), [1]);
    assert!(game.starts(DOOMED) < 30, "{}", game.starts(DOOMED));
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn slow_factory_delays_only_its_own_key() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        let started = Instant::now();
        rooms.of(SLOW).tell(Msg::Note(1)).await.unwrap();
        locate_all(rooms.clone(), NEIGHBORS).await;
        assert!(started.elapsed() < SECOND / 10);
        assert_eq!(rooms.of(SLOW).ask(Msg::Locate).await, Ok(0));
        assert!(started.elapsed() >= SLOW_TIME);
    });
    assert_eq!(game.notes(SLOW), [1]);
}

#[test]
fn hung_factory_is_killed_and_its_asks_end() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        let started = Instant::now();
        let room = rooms.of(UNBORN);
        let answer = room.ask(Msg::Locate).timeout(20 * SECOND).await;
        assert_eq!(answer, Err(AskError::Dead.into()));
        assert!(started.elapsed().abs_diff(10 * SECOND) < SECOND);
    });
    game.cluster.run_for(SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn hung_cleanup_is_killed_and_the_next_actor_starts() {
    for end in [Some(Msg::Stop), Some(Msg::Drain), Some(Msg::Crash), None] {
        let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND / 2));
        game.log.locked().cleanup = 600 * SECOND;
        game.on(0, async |rooms| {
            let started = Instant::now();
            let room = rooms.of("a");
            room.tell(end.unwrap_or(Msg::Note(0))).await.unwrap();
            sleep(SECOND).await;
            assert_eq!(room.ask(Msg::Locate).timeout(10 * SECOND).await, Ok(0));
            assert!((5 * SECOND..6 * SECOND).contains(&started.elapsed()));
        });
        assert_eq!(game.starts("a"), 2);
    }
}

#[test]
fn reply_whose_ask_has_timed_out_keeps_no_actor() {
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async |rooms| {
        let room = rooms.of("a");
        let asking = room.ask(|reply| Msg::Defer(600 * SECOND, reply));
        let answer = asking.timeout(3 * SECOND).await;
        assert_eq!(answer, Err(AskError::Timeout.into()));
    });
    game.cluster.run_for(SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn reply_whose_ask_was_dropped_keeps_no_actor() {
    // The caller is on the host, or on another node.
    for caller in [0, 1] {
        let mut game = Game::new(2);
        game.configure = |keyed| keyed.idle_timeout(SECOND);
        game.cluster.start(1, Kind::Plain);
        game.start(0);
        game.until_balanced(1);

        game.on(caller, async |rooms| {
            let room = rooms.of("a");
            let awaited = room.ask(|reply| Msg::Defer(5 * SECOND, reply));
            let dropped = room.ask(|reply| Msg::Defer(600 * SECOND, reply));
            let dropped = tokio::time::timeout(SECOND, dropped);
            let (awaited, dropped) = tokio::join!(awaited, dropped);
            assert_eq!((awaited, dropped.is_err()), (Ok(0), true));
        });
        game.cluster.run_for(SECOND);
        assert_eq!(game.gauge(0, "keyed_actors"), 0, "caller {caller}");
    }
}

#[test]
fn reply_to_a_node_that_is_gone_keeps_no_actor() {
    for is_graceful in [true, false] {
        let mut game = Game::new(2);
        game.configure = |keyed| keyed.idle_timeout(SECOND);
        game.cluster.start(1, Kind::Plain);
        game.start(0);
        game.until_balanced(1);

        let room = game.rooms(1).of("a");
        let asking = async move { room.ask(|reply| Msg::Defer(600 * SECOND, reply)).await };
        let _asking = game.cluster.spawn(1, asking);
        game.cluster.run_for(3 * SECOND);
        assert_eq!(game.gauge(0, "keyed_actors"), 1);

        if is_graceful {
            game.cluster.stop(1, Stop::NodeFirst);
        } else {
            game.cluster.kill(1);
        }
        game.cluster.run_for(3 * SECOND);
        assert_eq!(game.gauge(0, "keyed_actors"), 0, "graceful: {is_graceful}");
    }
}

#[test]
fn many_dropped_asks_keep_no_actor_and_end_no_other_ask() {
    let count = treewarden_test_support::soak(3_000, 16_000);
    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async move |rooms| {
        let ask = |time| {
            let room = rooms.of("a");
            tokio::spawn(async move { room.ask(|reply| Msg::Defer(time, reply)).await })
        };
        let dropped: Vec<_> = (0..count).map(|_| ask(600 * SECOND)).collect();
        let awaited = ask(10 * SECOND);
        sleep(SECOND).await;

        // The notices of these drops must fit into the mailbox of the bucket.
        for some in dropped.chunks(500) {
            some.iter().for_each(|asking| asking.abort());
            sleep(10 * MILLISECOND).await;
        }
        assert_eq!(awaited.await.unwrap(), Ok(0));
    });
    game.cluster.run_for(SECOND);
    assert_eq!(game.gauge(0, "keyed_actors"), 0);
}

#[test]
fn actor_that_asks_its_own_key_gets_an_error() {
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        let relay = async |to| {
            let room = rooms.of("a");
            room.ask(|reply| Msg::Relay(rooms.of(to), reply)).await
        };
        assert_eq!(relay("a").await, Ok(Err("Ask(SelfAsk)".to_owned())));
        assert_eq!(relay("b").await, Ok(Ok(0)));
    });
}

#[test]
fn any_text_is_a_key() {
    let long = "é".repeat(100_000);
    let keys = [
        "",
        " ",
        "/",
        "a/b",
        "~0",
        "\0\n",
        "🦀",
        &long,
        &format!("{long}x"),
    ];
    let keys = keys.map(str::to_owned);
    let mut game = Game::alone(|keyed| keyed);
    for (number, key) in (0..).zip(keys) {
        let room = game.rooms(0).of(&key);
        game.on(0, async move |_| {
            room.tell(Msg::Note(number)).await.unwrap();
            room.ask(Msg::Locate).await.unwrap();
        });
        assert_eq!(game.notes(&key), [number]);
    }
    assert_eq!(game.rooms(0).of(7), game.rooms(0).of("7"));
    assert_ne!(game.rooms(0).of(7), game.rooms(0).of(8));
}

#[test]
fn exclusive_configuration_fails_the_start() {
    let mut game = Game::alone(|keyed| keyed);
    let log = game.log.clone();
    let started = game.cluster.on(0, async move |program| {
        let lease = std::sync::Arc::new(treewarden_test_support::lease_server::Server::default());
        let config = treewarden_cluster::singleton::SingletonConfig::default().exclusive(lease);
        let keyed = Keyed::new("other", &program.node, move |key| {
            Room::new(key, 0, log.clone())
        });
        let tree = treewarden_supervisor::Supervisor::one_for_one("other");
        let tree = tree.child(keyed.config(config));
        tree.start(program.node.system()).await.map(drop)
    });
    let error = format!("{:?}", started.unwrap_err());
    assert!(error.contains("cannot be exclusive"), "{error}");
}

#[test]
fn invalid_or_repeated_name_fails_the_start() {
    let mut game = Game::alone(|keyed| keyed);
    for (name, error) in [
        ("r".repeat(129), "must have 1 to 128 bytes, not 129"),
        (
            ROOMS.to_owned(),
            "already runs a `Keyed` with the name \"room\"",
        ),
    ] {
        let log = game.log.clone();
        let started = game.cluster.on(0, async move |program| {
            let keyed = Keyed::new(&name, &program.node, move |key| {
                Room::new(key, 0, log.clone())
            });
            let tree = treewarden_supervisor::Supervisor::one_for_one("other").child(keyed);
            tree.start(program.node.system()).await.map(drop)
        });
        let text = started.unwrap_err().to_string();
        assert!(text.contains(error), "{text}");
    }
    assert_eq!(game.locate_all(0, 1), [0]);
}

#[test]
fn failures_lose_no_tell_that_came_through_the_actors_own_reference() {
    // The tells arrive all at once, or faster than the actor handles them.
    for pause in [Duration::ZERO, 5 * MILLISECOND] {
        let mut game = Game::alone(|keyed| keyed);
        game.on(0, async move |rooms| {
            let room = rooms.of("a").ask(Msg::Myself).await.unwrap();
            for message in [Msg::Sleep(MILLISECOND), Msg::Crash, Msg::Sleep(MILLISECOND)] {
                assert!(room.tell(message).await.is_ok());
            }
            sleep(SECOND).await;

            for number in 0..600 {
                assert!(room.tell(Msg::Work(10 * MILLISECOND, number)).await.is_ok());
                if number % 5 == 0 {
                    assert!(room.tell(Msg::Crash).await.is_ok());
                }
                if !pause.is_zero() {
                    sleep(pause).await;
                }
            }
            sleep(20 * SECOND).await;
        });
        assert_eq!(game.notes("a").len(), 600, "{pause:?}");
    }
}

#[test]
fn failures_lose_no_tell_of_a_mailbox_that_stays_full() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(4)));
    game.on(0, async |rooms| {
        let room = rooms.of("a").ask(Msg::Myself).await.unwrap();
        for number in 0..60 {
            assert!(room.tell(Msg::Work(MILLISECOND, number)).await.is_ok());
            assert!(room.tell(Msg::CrashAfter(MILLISECOND)).await.is_ok());
        }
        sleep(SECOND).await;
    });
    assert_eq!(game.notes("a"), Vec::from_iter(0..60));
}

#[test]
fn wait_for_a_host_does_not_prolong_an_ask_that_has_timed_out() {
    for host in [0, 1] {
        let mut game = Game::new(2);
        game.configure = |keyed| keyed.idle_timeout(200 * MILLISECOND);
        (0..2).for_each(|machine| game.cluster.start(machine, Kind::Plain));
        let room = game.rooms(0).of("a");
        let asking = game.cluster.spawn(0, async move {
            let ask = room.ask(|reply| Msg::Defer(600 * SECOND, reply));
            ask.timeout(12 * SECOND).await
        });
        game.cluster.run_for(5 * SECOND);
        game.add_rooms(host);

        assert!(game.cluster.join(asking).is_err());
        assert_eq!(game.starts("a"), 1);
        game.cluster.run_for(SECOND);
        assert_eq!(game.gauge(host, "keyed_actors"), 0, "host {host}");
    }
}

#[test]
fn monitor_of_an_idle_actor_announces_no_restart() {
    use treewarden_runtime::MonitorEvent::{Down, Gone};

    let mut game = Game::alone(|keyed| keyed.idle_timeout(SECOND));
    game.on(0, async |rooms| {
        let mut monitor = rooms.of("a").ask(Msg::Myself).await.unwrap().monitor();
        loop {
            match monitor.next().await.unwrap() {
                Gone { .. } => break,
                Down {
                    restart_follows, ..
                } => assert!(!restart_follows),
                _ => {}
            }
        }
    });
}
