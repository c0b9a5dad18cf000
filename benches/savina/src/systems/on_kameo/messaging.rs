//! Workloads that pass messages, or create actors.

use super::*;

pub(super) mod pingpong {
    use super::*;

    #[derive(Actor)]
    struct Ping {
        pong: ActorRef<Pong>,
        count: u64,
        goal: u64,
        done: Latch,
    }

    impl Message<()> for Ping {
        type Reply = ();

        async fn handle(&mut self, (): (), cx: &mut Context<Self, ()>) {
            if self.count == self.goal {
                return self.done.arrive(self.count);
            }
            self.count += 1;
            self.pong.tell(cx.actor_ref().clone()).await.unwrap();
        }
    }

    #[derive(Actor)]
    struct Pong;

    impl Message<ActorRef<Ping>> for Pong {
        type Reply = ();

        async fn handle(&mut self, from: ActorRef<Ping>, _: &mut Context<Self, ()>) {
            from.tell(()).await.unwrap();
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let ping = Ping::spawn(Ping {
            pong: Pong::spawn(Pong),
            count: 0,
            goal: n,
            done,
        });
        ping.tell(()).await.unwrap();
        done.wait().await
    }
}

pub(super) mod ring {
    use super::*;

    #[derive(Actor)]
    struct Node {
        id: u64,
        next: Option<ActorRef<Node>>,
        done: Latch,
    }

    enum Msg {
        Link(ActorRef<Node>),
        Pass(u64),
    }

    impl Message<Msg> for Node {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, _: &mut Context<Self, ()>) {
            match (msg, &self.next) {
                (Msg::Link(next), _) => self.next = Some(next),
                (Msg::Pass(left @ 1..), Some(next)) => {
                    next.tell(Msg::Pass(left - 1)).await.unwrap()
                }
                (Msg::Pass(_), _) => self.done.arrive(self.id),
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let nodes: Vec<_> = (0..RING)
            .map(|id| {
                Node::spawn(Node {
                    id,
                    next: None,
                    done,
                })
            })
            .collect();
        for (id, node) in nodes.iter().enumerate() {
            node.tell(Msg::Link(nodes[(id + 1) % nodes.len()].clone()))
                .await
                .unwrap();
        }
        nodes[0].tell(Msg::Pass(n)).await.unwrap();
        done.wait().await
    }
}

pub(super) mod counting {
    use super::*;

    #[derive(Actor)]
    struct Counter(u64);

    impl Message<u64> for Counter {
        type Reply = u64;

        async fn handle(&mut self, more: u64, _: &mut Context<Self, u64>) -> u64 {
            self.0 += more;
            self.0
        }
    }

    #[derive(Actor)]
    struct Producer(ActorRef<Counter>);

    impl Message<u64> for Producer {
        type Reply = u64;

        async fn handle(&mut self, n: u64, _: &mut Context<Self, u64>) -> u64 {
            for _ in 0..n {
                self.0.tell(1_u64).await.unwrap();
            }
            self.0.ask(0_u64).await.unwrap()
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let producer = Producer::spawn(Producer(Counter::spawn(Counter(0))));
        producer.ask(n).await.unwrap()
    }
}

pub(super) mod throughput {
    use super::*;

    #[derive(Actor)]
    struct Worker {
        count: u64,
        goal: u64,
        done: Latch,
    }

    impl Message<()> for Worker {
        type Reply = ();

        async fn handle(&mut self, (): (), _: &mut Context<Self, ()>) {
            compute();
            self.count += 1;
            if self.count == self.goal {
                self.done.arrive(self.count);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(WORKERS);
        let workers: Vec<_> = (0..WORKERS)
            .map(|_| {
                Worker::spawn(Worker {
                    count: 0,
                    goal: n,
                    done,
                })
            })
            .collect();
        for _ in 0..n {
            for worker in &workers {
                worker.tell(()).await.unwrap();
            }
        }
        done.wait().await
    }
}

pub(super) mod creation {
    use super::*;

    #[derive(Actor)]
    struct Worker(Latch);

    impl Message<u64> for Worker {
        type Reply = ();

        async fn handle(&mut self, number: u64, cx: &mut Context<Self, ()>) {
            compute();
            self.0.arrive(number);
            cx.stop();
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(n);
        for number in 0..n {
            Worker::spawn(Worker(done)).tell(number).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod skynet {
    use super::*;

    #[derive(Actor)]
    struct Node {
        parent: Result<ActorRef<Node>, Latch>,
        sum: u64,
        missing: u64,
    }

    enum Msg {
        Start(u64, u64),
        Add(u64),
    }

    impl Message<Msg> for Node {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, cx: &mut Context<Self, ()>) {
            match msg {
                Msg::Start(first, 1) => (self.sum, self.missing) = (first, 0),
                Msg::Start(first, size) => {
                    for index in 0..10 {
                        let child = Node::spawn(Node {
                            parent: Ok(cx.actor_ref().clone()),
                            sum: 0,
                            missing: 10,
                        });
                        child
                            .tell(Msg::Start(first + index * size / 10, size / 10))
                            .await
                            .unwrap();
                    }
                }
                Msg::Add(more) => (self.sum, self.missing) = (self.sum + more, self.missing - 1),
            }
            if self.missing == 0 {
                match &self.parent {
                    Ok(parent) => parent.tell(Msg::Add(self.sum)).await.unwrap(),
                    Err(done) => done.arrive(self.sum),
                }
                cx.stop();
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let root = Node::spawn(Node {
            parent: Err(done),
            sum: 0,
            missing: 10,
        });
        root.tell(Msg::Start(0, n)).await.unwrap();
        done.wait().await
    }
}
