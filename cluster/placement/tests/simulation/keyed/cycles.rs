//! Handovers in which an actor waits for the successor of an actor that is waiting for it.

use treewarden_cluster::groups::WaitLimits;

use super::*;
use crate::simulation::cluster::Stop;

const JOBS: u32 = 20;
const JOB_TIME: Duration = Duration::from_millis(20);
const ORDERS: [Stop; 2] = [Stop::TreeFirst, Stop::NodeFirst];

impl Game {
    /// Starts machines with these singletons. The first machine that has a singleton holds it.
    fn with_singletons(machines: &[&[&'static str]]) -> Self {
        let mut game = Self::new(machines.len());
        for (machine, names) in machines.iter().enumerate() {
            game.cluster.start(machine, Kind::Plain);
            for name in *names {
                game.add_singleton(machine, name);
            }
            game.cluster.run_for(5 * SECOND);
        }
        game
    }

    fn singleton(&self, machine: usize, name: &str) -> ActorHandle<Msg> {
        self.cluster.program(machine).node.groups().named(name)
    }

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
fn singleton_in_a_handover_can_ask_one_that_tells_it() {
    let on_one_node: &[&[_]] = &[&["x", "y"], &["x", "y"]];
    let on_two_nodes: &[&[_]] = &[&["y"], &["x", "y"]];
    for machines in [on_one_node, on_two_nodes] {
        for order in ORDERS {
            let mut game = Game::with_singletons(machines);
            let [x, y] = ["x", "y"].map(|name| game.singleton(0, name));
            let answers = Answers::default();
            let (for_x, for_y) = (y.clone(), (x.clone(), answers.clone()));
            game.send_jobs(0, &x, move |number| Msg::Pass(for_x.clone(), number));
            game.send_jobs(0, &y, move |_| Msg::Relay(for_y.0.clone(), for_y.1.reply()));

            game.stop_promptly(1, order);
            game.cluster.run_for(SECOND);
            assert_eq!(answers.count(Result::is_ok), JOBS, "{order:?}");
            assert_eq!(game.notes("y"), Vec::from_iter(0..JOBS), "{order:?}");
        }
    }
}

/// Starts `x` and `y` on the first two machines, with backlogs in which they tell each other.
fn telling_each_other(on_third_machine: &[&'static str]) -> Game {
    let mut game = Game::with_singletons(&[&["x"], &["y"], on_third_machine]);
    for (name, peer) in [("x", "y"), ("y", "x")] {
        let peer = game.singleton(2, peer);
        let room = game.singleton(2, name);
        game.send_jobs(2, &room, move |number| Msg::Pass(peer.clone(), number));
    }
    game
}

#[test]
fn singletons_that_tell_each_other_stop_on_two_nodes_at_once() {
    for order in ORDERS {
        let mut game = telling_each_other(&["x", "y"]);
        game.stop_promptly(2, order);
        game.cluster.run_for(SECOND);
        for name in ["x", "y"] {
            assert_eq!(game.notes(name), Vec::from_iter(0..JOBS), "{order:?}");
        }
    }
}

#[test]
fn tells_to_a_singleton_without_a_successor_are_counted() {
    let mut game = telling_each_other(&[]);
    let systems = [0, 1].map(|machine| game.cluster.program(machine).node.system().clone());
    game.cluster.stop_together(&[0, 1], Stop::TreeFirst);

    let dead_letters = systems.map(|system| system.dead_letters().total() as usize);
    let handled = game.notes("x").len() + game.notes("y").len();
    assert_eq!(
        handled + dead_letters[0] + dead_letters[1],
        2 * JOBS as usize
    );
    assert!(dead_letters.iter().all(|count| *count <= JOBS as usize));
}

/// Tells each number to a singleton, and notes it once that tell has returned.
struct Sender {
    peer: ActorHandle<Msg>,
    told: Arc<Mutex<Vec<u32>>>,
}

impl Actor for Sender {
    type Msg = u32;
    type Error = Failure;

    async fn handle(&mut self, number: u32, _: &mut Context<Self>) -> Result<(), Failure> {
        self.peer.tell(Msg::Note(number)).await.unwrap();
        self.told.locked().push(number);
        Ok(())
    }
}

#[test]
fn tells_above_the_limit_wait_and_keep_their_order() {
    let mut game = Game::with_singletons(&[&["y"], &["y"], &[]]);
    let y = game.singleton(0, "y");
    game.on(0, async move |_| y.tell(Msg::Sleep(SECOND)).await.unwrap());
    let stopping = game.cluster.begin_stop(0, Stop::TreeFirst);
    game.cluster.run_for(SECOND / 2);

    let told = Arc::<Mutex<Vec<u32>>>::default();
    let for_sender = told.clone();
    let _sender = game.cluster.on(2, async move |program| {
        let limits = WaitLimits::default().calls(5);
        let sender = program.node.system().spawn(Sender {
            peer: program.node.groups().named_with("y", limits),
            told: for_sender,
        });
        for number in 0..JOBS {
            sender.tell(number).await.unwrap();
        }
        sender
    });
    game.cluster.run_for(SECOND / 10);
    assert_eq!(*told.locked(), Vec::from_iter(0..5));

    game.cluster.join(stopping);
    game.cluster.run_for(SECOND);
    assert_eq!(game.notes("y"), Vec::from_iter(0..JOBS));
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
