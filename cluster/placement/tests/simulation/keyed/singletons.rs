//! A room as a [`Singleton`] that is recycled, fails to restart, or runs tasks in a handover.

use treewarden_placement::singleton::Singleton;
use treewarden_supervisor::{Child, Recycle, Restart};

use super::*;
use crate::simulation::cluster::Stop;

const NAME: &str = "one";

/// What the second start in the cluster does.
#[derive(Clone, Copy)]
enum SecondStart {
    TakesOneSecond,
    FailsPermanently,
}

impl Game {
    /// Starts machines that are all candidates, and returns the handle of the first one.
    fn with_singleton(
        machines: usize,
        second_start: SecondStart,
        configure: fn(Child) -> Child,
    ) -> (Self, ActorHandle<Msg>) {
        let mut game = Self::new(machines);
        for machine in 0..machines {
            game.cluster.start(machine, Kind::Plain);
            let log = game.log.clone();
            let factory = move |_| {
                let log = log.clone();
                async move {
                    let room = Room::new(NAME.to_owned(), machine, log.clone()).await?;
                    let is_second = log.locked().starts[NAME] == 2;
                    match second_start {
                        _ if !is_second => {}
                        SecondStart::TakesOneSecond => sleep(SECOND).await,
                        SecondStart::FailsPermanently => {
                            return Err(Failure::permanent("unreadable"));
                        }
                    }
                    Ok(room)
                }
            };
            game.cluster.on(machine, async move |program| {
                let singleton = Singleton::new(NAME, &program.node, factory);
                let singleton = singleton.configure_actor(configure);
                program.tree.start_child(singleton).await.unwrap();
            });
            game.cluster.run_for(3 * SECOND);
        }

        let room = game.cluster.program(0).node.groups().named(NAME);
        (game, room)
    }

    fn tell_all(&mut self, room: &ActorHandle<Msg>, messages: Vec<Msg>) {
        let room = room.clone();
        self.on(0, async move |_| {
            for message in messages {
                room.tell(message).await.unwrap();
            }
        });
    }
}

#[test]
fn handover_waits_for_an_actor_that_is_being_recycled() {
    let recycled = |child: Child| child.recycle(Recycle::new().messages(5));
    let (mut game, room) = Game::with_singleton(1, SecondStart::TakesOneSecond, recycled);
    let work = (0..30).map(|number| Msg::Work(SECOND / 10, number));
    game.tell_all(&room, work.collect());
    for _ in 0..30 {
        if game.starts(NAME) == 1 {
            game.cluster.run_for(SECOND / 10);
        }
    }
    assert_eq!(game.starts(NAME), 2);

    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes(NAME), Vec::from_iter(0..30));
}

#[test]
fn singleton_starts_again_after_a_permanently_failed_restart() {
    for machines in [1, 2] {
        let (mut game, room) =
            Game::with_singleton(machines, SecondStart::FailsPermanently, |child| child);
        game.tell_all(&room, vec![Msg::Crash]);
        game.cluster.run_for(5 * SECOND);

        let holder = game.on(0, async move |_| room.ask(Msg::Locate).await);
        assert!(holder.is_ok(), "{holder:?}");
        assert_eq!(game.starts(NAME), 3);
    }
}

#[test]
fn singleton_stays_stopped_if_its_restart_type_says_so() {
    let transient: fn(Child) -> Child = |child| child.restart(Restart::Transient);
    let temporary: fn(Child) -> Child = |child| child.restart(Restart::Temporary);
    for (configure, message) in [(transient, Msg::Stop), (temporary, Msg::Crash)] {
        let (mut game, room) = Game::with_singleton(2, SecondStart::TakesOneSecond, configure);
        game.tell_all(&room, vec![message]);
        game.cluster.run_for(15 * SECOND);
        assert_eq!(game.starts(NAME), 1);
    }
}

#[test]
fn handover_of_a_key_handles_the_results_of_tasks() {
    let mut game = Game::alone(|keyed| keyed);
    let room = game.rooms(0).of(NAME);
    game.tell_all(&room, vec![Msg::Pipe(SECOND, 1), Msg::Pipe(2 * SECOND, 2)]);
    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes(NAME), [1, 2]);
}

#[test]
fn handover_of_a_singleton_handles_the_results_of_tasks() {
    let (mut game, room) = Game::with_singleton(1, SecondStart::TakesOneSecond, |child| child);
    game.tell_all(&room, vec![Msg::Pipe(SECOND / 2, 1), Msg::Pipe(SECOND, 2)]);
    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes(NAME), [1, 2]);
}

#[test]
fn chain_of_tasks_does_not_use_up_the_handover_of_a_singleton() {
    let (mut game, room) = Game::with_singleton(1, SecondStart::TakesOneSecond, |child| child);
    game.tell_all(&room, vec![Msg::Poll]);
    let began = game.cluster.now;
    game.cluster.stop(0, Stop::TreeFirst);
    assert!(game.cluster.now - began < 3 * SECOND);
}

#[test]
fn singleton_with_drain_handles_the_results_of_tasks() {
    let (mut game, room) =
        Game::with_singleton(1, SecondStart::TakesOneSecond, |child| child.drain(true));
    game.tell_all(&room, vec![Msg::Pipe(SECOND, 1), Msg::Pipe(3 * SECOND, 2)]);
    game.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(game.notes(NAME), [1, 2]);
}
