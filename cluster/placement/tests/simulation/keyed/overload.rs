//! Keys whose mailboxes are full.

use tokio::time::Instant;
use treewarden_cluster::groups::ClusterTellError;
use treewarden_cluster::remote::RemoteTellError;
use treewarden_runtime::{AskError, Mailbox, Overflow};

use super::*;
use crate::simulation::cluster::{Stop, past_deadline};

#[test]
fn busy_key_slows_its_senders_and_no_other_key() {
    // This is more than the window of a link.
    const TELLS: u32 = 6000;
    const STEP: Duration = Duration::from_millis(4);

    // The sender is on the host, or on another node.
    for sender in [0, 1] {
        let mut game = Game::new(2);
        game.configure = |keyed| keyed.mailbox(Mailbox::bounded(4));
        game.cluster.start(1, Kind::Plain);
        game.start(0);
        game.until_balanced(1);

        let room = game.rooms(sender).of("busy");
        let mut telling = game.cluster.spawn(sender, async move {
            for number in 0..TELLS {
                room.tell(Msg::Work(STEP, number)).await.unwrap();
            }
        });
        game.cluster.run_for(SECOND / 2);
        let began = game.cluster.now;
        game.locate_all(sender, NEIGHBORS);
        assert!(game.cluster.now - began < SECOND / 2);
        assert!(telling.try_recv().is_err(), "the sender must wait");

        game.cluster.join(telling);
        game.on(sender, async |rooms| {
            rooms.of("busy").ask(Msg::Locate).await.unwrap();
        });
        assert_eq!(game.notes("busy"), Vec::from_iter(0..TELLS));
    }
}

#[test]
fn busy_key_slows_a_handler_that_is_past_its_deadline() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(4)));
    let room = game.rooms(0).of("busy");
    let telling = past_deadline(async move {
        for number in 0..6000 {
            room.tell(Msg::Work(4 * MILLISECOND, number)).await.unwrap();
        }
    });

    let mut telling = game.cluster.spawn(0, telling);
    game.cluster.run_for(10 * SECOND);
    assert!(telling.try_recv().is_err(), "the sender must wait");
}

#[test]
fn busy_key_does_not_wait_for_itself() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(4)));
    game.on(0, async |rooms| {
        let started = Instant::now();
        let room = rooms.of("a");
        room.tell(Msg::Sleep(SECOND)).await.unwrap();
        for number in 0..3000 {
            room.tell(Msg::Pass(room.clone(), number)).await.unwrap();
        }
        assert!(started.elapsed() < 2 * SECOND);
    });
    game.cluster.run_for(SECOND);
    assert_eq!(game.notes("a"), Vec::from_iter(0..3000));
}

#[test]
fn key_whose_mailbox_other_senders_refill_is_not_stalled() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(4)).stall_timeout(SECOND));
    game.on(0, async |rooms| {
        let room = rooms.of("a");
        let own = room.ask(Msg::Myself).await.unwrap();
        for _ in 0..40 {
            let own = own.clone();
            tokio::spawn(async move { own.tell(Msg::Sleep(SECOND / 10)).await.unwrap() });
        }
        sleep(SECOND / 10).await;

        room.tell(Msg::Note(1)).await.unwrap();
        sleep(2 * SECOND).await;
        room.tell(Msg::Note(2)).await.unwrap();
        assert_eq!(room.ask(Msg::Locate).await, Ok(0));
    });
    assert_eq!(game.notes("a"), [1, 2]);
}

#[test]
fn hung_actor_refuses_calls_and_delays_no_other_key() {
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(4)).stall_timeout(SECOND));
    game.on(0, async |rooms| {
        let started = Instant::now();
        let hung = rooms.of("hung");
        hung.tell(Msg::Sleep(10 * SECOND)).await.unwrap();
        for number in 0..10 {
            hung.tell(Msg::Note(number)).await.unwrap();
        }
        let others = locate_all(rooms.clone(), NEIGHBORS).await;
        assert!(others.iter().all(Result::is_ok));
        assert!(started.elapsed() < SECOND / 10);

        sleep(2 * SECOND).await;
        assert_eq!(hung.ask(Msg::Locate).await, Err(AskError::Refused.into()));
        for told in [hung.tell(Msg::Note(99)).await, hung.try_tell(Msg::Note(99))] {
            let Err(ClusterTellError::Remote(RemoteTellError::Full(Msg::Note(99)))) = told else {
                panic!("the tell was not returned");
            };
        }

        sleep(10 * SECOND).await;
        hung.tell(Msg::Note(10)).await.unwrap();
        assert_eq!(hung.ask(Msg::Locate).await, Ok(0));
    });
    assert_eq!(game.notes("hung"), Vec::from_iter(0..=10));
    assert_eq!(game.dead_letters(0), 1);
}

#[test]
fn stalled_key_keeps_the_tells_of_another_node_and_refuses_its_asks() {
    let mut game = Game::new(2);
    game.configure = |keyed| keyed.mailbox(Mailbox::bounded(4)).stall_timeout(SECOND);
    game.cluster.start(1, Kind::Plain);
    game.start(0);
    game.until_balanced(1);
    game.locate_all(1, 1);

    // The sender learns of the stall only after this delay.
    game.cluster.delay_packets(0, 100 * MILLISECOND);
    let accepted = game.on(1, async |rooms| {
        let hung = rooms.of("hung");
        hung.tell(Msg::Sleep(10 * SECOND)).await.unwrap();
        let mut accepted = 0;
        while hung.tell(Msg::Note(accepted)).await.is_ok() {
            accepted += 1;
            sleep(10 * MILLISECOND).await;
        }

        let refused = Err(AskError::Refused.into());
        assert_eq!(hung.ask(Msg::Locate).await, refused);
        for timeout in [5 * SECOND, Duration::MAX] {
            assert_eq!(hung.ask(Msg::Locate).timeout(timeout).await, refused);
        }
        accepted
    });
    game.cluster.run_for(10 * SECOND);
    assert_eq!(game.notes("hung"), Vec::from_iter(0..accepted));
}

#[test]
fn refusing_key_returns_each_tell_or_handles_it() {
    let built_in: fn(_) -> _ =
        |keyed: Keyed<Msg>| keyed.mailbox(Mailbox::bounded(4).overflow(Overflow::Refuse));
    let custom: fn(_) -> _ =
        |keyed: Keyed<Msg>| keyed.mailbox(Mailbox::bounded(4).overflow_policy(Overflow::Refuse));

    // The sender is on the host, or on another node.
    for (configure, sender) in [(built_in, 0), (built_in, 1), (custom, 0)] {
        let mut game = Game::new(2);
        game.configure = configure;
        game.cluster.start(1, Kind::Plain);
        game.start(0);
        game.until_balanced(1);
        game.locate_all(sender, 1);

        let accepted = game.on(sender, async |rooms| {
            let room = rooms.of("a");
            room.tell(Msg::Sleep(20 * SECOND)).await.unwrap();
            let mut accepted = Vec::new();
            for number in 0..100 {
                sleep(10 * MILLISECOND).await;
                match room.tell(Msg::Note(number)).await {
                    Ok(()) => accepted.push(number),
                    Err(ClusterTellError::Remote(RemoteTellError::Full(_))) => {}
                    Err(error) => panic!("{error}"),
                }
            }
            assert_eq!(room.ask(Msg::Locate).await, Err(AskError::Refused.into()));

            sleep(20 * SECOND).await;
            room.tell(Msg::Note(100)).await.unwrap();
            accepted.push(100);
            assert_eq!(room.ask(Msg::Locate).await, Ok(0));
            accepted
        });
        assert_eq!(game.notes("a"), accepted);
        assert!(accepted.len() < 20, "{accepted:?}");
    }
}

#[test]
fn refusing_key_handles_its_accepted_tells_in_a_stop() {
    let mut game =
        Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(1).overflow(Overflow::Refuse)));
    let accepted = game.on(0, async |rooms| {
        let room = rooms.of("a");
        room.tell(Msg::Sleep(SECOND)).await.unwrap();
        let mut accepted = 0;
        while accepted < 50 && room.tell(Msg::Note(accepted)).await.is_ok() {
            accepted += 1;
        }
        accepted
    });
    assert!(accepted > 2, "the burst must exceed the mailbox");

    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes("a"), Vec::from_iter(0..accepted));
}

#[test]
fn refusing_key_works_off_its_accepted_tells_without_pauses() {
    let mut game =
        Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(1).overflow(Overflow::Refuse)));
    let accepted = game.on(0, async |rooms| {
        let room = rooms.of("a");
        room.ask(Msg::Locate).await.unwrap();
        let mut accepted = 0;
        while accepted < 100 && room.tell(Msg::Note(accepted)).await.is_ok() {
            accepted += 1;
        }
        sleep(10 * MILLISECOND).await;
        accepted
    });
    assert!(accepted > 50, "the burst must exceed the mailbox");
    assert_eq!(game.notes("a"), Vec::from_iter(0..accepted));
}

#[test]
fn flood_of_a_fair_mailbox_does_not_refuse_other_senders() {
    let mut game = Game::alone(|keyed| {
        let is_note = |message: &Msg| matches!(message, Msg::Note(_));
        keyed.mailbox(Mailbox::bounded(4).fair_by(is_note))
    });
    game.on(0, async |rooms| {
        let room = rooms.of("a");
        room.tell(Msg::Sleep(SECOND)).await.unwrap();
        for number in 0..10 {
            sleep(10 * MILLISECOND).await;
            room.tell(Msg::Note(number)).await.unwrap();
        }
        assert_eq!(room.ask(Msg::Locate).await, Ok(0));
    });
}

#[test]
fn ask_above_the_weight_limit_is_too_large() {
    let mut game = Game::new(2);
    game.configure = |keyed| keyed.mailbox(Mailbox::default().weigh(100, |_: &Msg| 101));
    game.cluster.start(1, Kind::Plain);
    game.start(0);
    game.until_balanced(1);

    for sender in [0, 1] {
        let answer = game.on(sender, async |rooms| rooms.of("a").ask(Msg::Locate).await);
        assert_eq!(answer, Err(AskError::TooLarge { bytes_max: 100 }.into()));
    }
}
