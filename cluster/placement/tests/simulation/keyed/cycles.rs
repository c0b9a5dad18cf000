//! Handovers in which an actor waits for the successor of an actor that is waiting for it.

use super::*;
use crate::simulation::cluster::Stop;

const JOBS: u32 = 20;
const JOB_TIME: Duration = Duration::from_millis(20);

impl Game {
    /// Returns two keys of the first machine, and their handles on the third one.
    fn two_keys(&mut self) -> [(String, ActorHandle<Msg>); 2] {
        let machines = self.locate_all(2, 100);
        let mut keys = (0..100).filter(|key| machines[*key] == 0);
        [(); 2].map(|()| {
            let key = keys.next().unwrap();
            (key.to_string(), self.rooms(2).of(key))
        })
    }

    /// Sends a backlog in which each job takes some time, and is followed by the message of `call`.
    fn send_jobs(
        &mut self,
        from: usize,
        room: &ActorHandle<Msg>,
        call: impl Fn(u32) -> Msg + Send + 'static,
    ) {
        let room = room.clone();
        self.on(from, async move |_| {
            for number in 0..JOBS {
                room.tell(Msg::Sleep(JOB_TIME)).await.unwrap();
                room.tell(call(number)).await.unwrap();
            }
        });
    }
}

/// The answers that rooms have relayed.
#[derive(Clone, Default)]
struct Answers(Arc<Mutex<Vec<Result<usize, String>>>>);

impl Answers {
    /// Returns a reply that records its answer.
    fn reply(&self) -> Reply<Result<usize, String>> {
        let answers = self.clone();
        Reply::from_fn(move |answer| answers.0.locked().extend(answer))
    }

    fn count(&self, is_meant: impl Fn(&Result<usize, String>) -> bool) -> u32 {
        self.0.locked().iter().filter(|it| is_meant(it)).count() as u32
    }
}

#[test]
fn timeouts_end_the_piped_asks_between_moving_keys() {
    for is_one_key in [false, true] {
        let mut game = Game::with_caller(2);
        let [(_, p), (_, q)] = game.two_keys();
        let q = if is_one_key { p.clone() } else { q };
        let answers = Answers::default();
        for (room, peer) in [(&p, q.clone()), (&q, p.clone())] {
            let answers = answers.clone();
            game.send_jobs(2, room, move |_| {
                Msg::PipedRelay(peer.clone(), answers.reply())
            });
        }

        game.stop_promptly(1, Stop::TreeFirst);
        game.cluster.run_for(SECOND);
        assert_eq!(answers.count(|_| true), 2 * JOBS);
    }
}

#[test]
fn key_with_a_chain_of_tasks_costs_its_askers_no_backlog() {
    let mut game = Game::with_caller(2);
    let [(_, p), (_, q)] = game.two_keys();
    let polling = q.clone();
    game.on(2, async move |_| polling.tell(Msg::Poll).await.unwrap());
    let answers = Answers::default();
    let for_jobs = answers.clone();
    game.send_jobs(2, &p, move |_| Msg::Relay(q.clone(), for_jobs.reply()));

    game.cluster.stop(0, Stop::TreeFirst);
    game.cluster.run_for(SECOND);
    assert_eq!(answers.count(Result::is_ok), JOBS);
}

#[test]
fn ask_of_the_old_host_waits_for_a_busy_key_without_tasks() {
    let mut game = Game::with_caller(2);
    let [(key, busy), _] = game.two_keys();
    game.on(2, async move |_| {
        busy.tell(Msg::Sleep(3 * SECOND)).await.unwrap();
    });
    game.cluster.run_for(SECOND / 10);
    let tree = game.cluster.program(0).tree.clone();
    let stopping = async move { tree.terminate_child(ROOMS).await.unwrap() };
    let _stopping = game.cluster.spawn(0, stopping);
    game.cluster.run_for(SECOND / 2);

    let answer = game.on(0, async move |rooms| rooms.of(key).ask(Msg::Locate).await);
    assert_eq!(answer, Ok(1));
}
