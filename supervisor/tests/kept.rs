//! State that outlives its actor.

use std::time::Duration;

use treewarden_runtime::{Actor, Context, Failure, Reply, System};
use treewarden_supervisor::{Child, Kept, Supervisor};

struct Counter(Kept<u64>);

enum Msg {
    Add(u64, Reply<u64>),
    /// Changes the state, and then panics.
    Crash,
}

impl Actor for Counter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Add(n, reply) => {
                *self.0 += n;
                reply.send(*self.0);
                Ok(())
            }
            Msg::Crash => {
                *self.0 += 100;
                panic!("as told")
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn kept_state_survives_actor_and_supervisor_restarts() {
    // The inner supervisor gives up at the second crash, and its parent restarts it.
    let below = Supervisor::one_for_one("below").intensity(1, Duration::from_secs(60));
    let below = below.child(Child::keeping("counter", 0, Counter));
    let tree = Supervisor::one_for_one("app").child(below);
    let tree = tree.start(&System::new("test")).await.unwrap();
    let counter = tree.actor::<Msg>("below/counter").unwrap();
    for crashes in 1..=2 {
        counter.tell(Msg::Crash).await.unwrap();
        // Retry, because messages that are queued when the supervisor restarts are discarded.
        let sum = loop {
            if let Ok(sum) = counter.ask(|reply| Msg::Add(1, reply)).await {
                break sum;
            }
        };
        assert_eq!(sum, 101 * crashes);
    }
    assert!(tree.shutdown().await.is_clean());
}
