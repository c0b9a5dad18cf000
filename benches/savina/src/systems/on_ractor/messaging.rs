//! Workloads that pass messages, or create actors.

use super::*;

pub(super) mod pingpong {
    use super::*;

    struct Ping {
        pong: ActorRef<ActorRef<()>>,
        goal: u64,
        done: Latch,
    }

    impl Actor for Ping {
        starts_with!((), u64);

        async fn handle(&self, myself: ActorRef<()>, (): (), count: &mut u64) -> Handled {
            if *count == self.goal {
                self.done.arrive(*count);
                return Ok(());
            }
            *count += 1;
            Ok(self.pong.cast(myself)?)
        }
    }

    struct Pong;

    impl Actor for Pong {
        starts_with!(ActorRef<()>, ());

        async fn handle(&self, _: ActorRef<Self::Msg>, from: ActorRef<()>, _: &mut ()) -> Handled {
            Ok(from.cast(())?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(1);
        let pong = spawn(Pong, ()).await;
        spawn(
            Ping {
                pong,
                goal: n,
                done,
            },
            0,
        )
        .await
        .cast(())?;
        Ok(done.wait().await)
    }
}

pub(super) mod ring {
    use super::*;

    struct Node {
        id: u64,
        done: Latch,
    }

    enum Msg {
        Link(ActorRef<Msg>),
        Pass(u64),
    }

    impl Actor for Node {
        starts_with!(Msg, Option<ActorRef<Msg>>);

        async fn handle(&self, _: ActorRef<Msg>, msg: Msg, next: &mut Self::State) -> Handled {
            match (msg, &*next) {
                (Msg::Link(to), _) => *next = Some(to),
                (Msg::Pass(left @ 1..), Some(next)) => next.cast(Msg::Pass(left - 1))?,
                (Msg::Pass(_), _) => self.done.arrive(self.id),
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(1);
        let mut nodes = Vec::new();
        for id in 0..RING {
            nodes.push(spawn(Node { id, done }, None).await);
        }
        for (id, node) in nodes.iter().enumerate() {
            node.cast(Msg::Link(nodes[(id + 1) % nodes.len()].clone()))?;
        }
        nodes[0].cast(Msg::Pass(n))?;
        Ok(done.wait().await)
    }
}

pub(super) mod counting {
    use super::*;

    struct Counter;

    enum Msg {
        Increment,
        Total(RpcReplyPort<u64>),
    }

    impl Actor for Counter {
        starts_with!(Msg, u64);

        async fn handle(&self, _: ActorRef<Msg>, msg: Msg, count: &mut u64) -> Handled {
            match msg {
                Msg::Increment => *count += 1,
                Msg::Total(reply) => reply.send(*count)?,
            }
            Ok(())
        }
    }

    struct Producer(ActorRef<Msg>);

    struct Produce(u64, RpcReplyPort<u64>);

    impl Actor for Producer {
        starts_with!(Produce, ());

        async fn handle(
            &self,
            _: ActorRef<Produce>,
            Produce(n, reply): Produce,
            _: &mut (),
        ) -> Handled {
            for _ in 0..n {
                self.0.cast(Msg::Increment)?;
            }
            Ok(reply.send(call!(self.0, Msg::Total)?)?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let producer = spawn(Producer(spawn(Counter, 0).await), ()).await;
        Ok(call!(producer, Produce, n)?)
    }
}

pub(super) mod throughput {
    use super::*;

    struct Worker {
        goal: u64,
        done: Latch,
    }

    impl Actor for Worker {
        starts_with!((), u64);

        async fn handle(&self, _: ActorRef<()>, (): (), count: &mut u64) -> Handled {
            compute();
            *count += 1;
            if *count == self.goal {
                self.done.arrive(*count);
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(WORKERS);
        let mut workers = Vec::new();
        for _ in 0..WORKERS {
            workers.push(spawn(Worker { goal: n, done }, 0).await);
        }
        for _ in 0..n {
            for worker in &workers {
                worker.cast(())?;
            }
        }
        Ok(done.wait().await)
    }
}

pub(super) mod creation {
    use super::*;

    struct Worker(Latch);

    impl Actor for Worker {
        starts_with!(u64, ());

        async fn handle(&self, myself: ActorRef<u64>, number: u64, _: &mut ()) -> Handled {
            compute();
            self.0.arrive(number);
            myself.stop(None);
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(n);
        for number in 0..n {
            spawn(Worker(done), ()).await.cast(number)?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod skynet {
    use super::*;

    struct Node(Result<ActorRef<Msg>, Latch>);

    enum Msg {
        Start(u64, u64),
        Add(u64),
    }

    /// Awaiting `Actor::spawn` in the handler of the same type makes the type of the future recursive.
    fn node(parent: Result<ActorRef<Msg>, Latch>) -> ActorRef<Msg> {
        ractor::ActorRuntime::spawn_instant(None, Node(parent), (0, 10))
            .unwrap()
            .0
    }

    impl Actor for Node {
        starts_with!(Msg, (u64, u64));

        async fn handle(
            &self,
            myself: ActorRef<Msg>,
            msg: Msg,
            (sum, missing): &mut (u64, u64),
        ) -> Handled {
            match msg {
                Msg::Start(first, 1) => (*sum, *missing) = (first, 0),
                Msg::Start(first, size) => {
                    for index in 0..10 {
                        node(Ok(myself.clone()))
                            .cast(Msg::Start(first + index * size / 10, size / 10))?;
                    }
                }
                Msg::Add(more) => (*sum, *missing) = (*sum + more, *missing - 1),
            }
            if *missing == 0 {
                match &self.0 {
                    Ok(parent) => parent.cast(Msg::Add(*sum))?,
                    Err(done) => done.arrive(*sum),
                }
                myself.stop(None);
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(1);
        node(Err(done)).cast(Msg::Start(0, n))?;
        Ok(done.wait().await)
    }
}
