//! Workloads that pass messages, or create actors.

use super::*;

pub(super) mod pingpong {
    use super::*;

    struct Ping {
        pong: Addr<Pong>,
        count: u64,
        goal: u64,
        done: Latch,
    }
    actor!(Ping);

    impl Handler<Signal> for Ping {
        type Result = ();

        fn handle(&mut self, _: Signal, cx: &mut Context<Self>) {
            if self.count == self.goal {
                return self.done.arrive(self.count);
            }
            self.count += 1;
            self.pong.do_send(Ball(cx.address()));
        }
    }

    struct Pong;
    actor!(Pong);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct Ball(Addr<Ping>);

    impl Handler<Ball> for Pong {
        type Result = ();

        fn handle(&mut self, Ball(from): Ball, _: &mut Context<Self>) {
            from.do_send(Signal);
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let ping = Ping {
            pong: Pong.start(),
            count: 0,
            goal: n,
            done,
        }
        .start();
        ping.do_send(Signal);
        done.wait().await
    }
}

pub(super) mod ring {
    use super::*;

    struct Node {
        id: u64,
        next: Option<Addr<Node>>,
        done: Latch,
    }
    actor!(Node);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Link(Addr<Node>),
        Pass(u64),
    }

    impl Handler<Msg> for Node {
        type Result = ();

        fn handle(&mut self, msg: Msg, _: &mut Context<Self>) {
            match (msg, &self.next) {
                (Msg::Link(next), _) => self.next = Some(next),
                (Msg::Pass(left @ 1..), Some(next)) => next.do_send(Msg::Pass(left - 1)),
                (Msg::Pass(_), _) => self.done.arrive(self.id),
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let nodes: Vec<_> = (0..RING)
            .map(|id| {
                Node {
                    id,
                    next: None,
                    done,
                }
                .start()
            })
            .collect();
        for (id, node) in nodes.iter().enumerate() {
            node.do_send(Msg::Link(nodes[(id + 1) % nodes.len()].clone()));
        }
        nodes[0].do_send(Msg::Pass(n));
        done.wait().await
    }
}

pub(super) mod counting {
    use super::*;

    struct Counter(u64);
    actor!(Counter);

    #[derive(Message)]
    #[rtype(result = "u64")]
    struct Add(u64);

    impl Handler<Add> for Counter {
        type Result = u64;

        fn handle(&mut self, Add(more): Add, _: &mut Context<Self>) -> u64 {
            self.0 += more;
            self.0
        }
    }

    struct Producer(Addr<Counter>);
    actor!(Producer);

    impl Handler<Add> for Producer {
        type Result = ResponseFuture<u64>;

        fn handle(&mut self, Add(n): Add, _: &mut Context<Self>) -> Self::Result {
            for _ in 0..n {
                self.0.do_send(Add(1));
            }
            let total = self.0.send(Add(0));
            Box::pin(async move { total.await.unwrap() })
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let producer = Producer(Counter(0).start()).start();
        producer.send(Add(n)).await.unwrap()
    }
}

pub(super) mod throughput {
    use super::*;

    struct Worker {
        count: u64,
        goal: u64,
        done: Latch,
    }
    actor!(Worker);

    impl Handler<Signal> for Worker {
        type Result = ();

        fn handle(&mut self, _: Signal, _: &mut Context<Self>) {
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
                Worker {
                    count: 0,
                    goal: n,
                    done,
                }
                .start()
            })
            .collect();
        for _ in 0..n {
            for worker in &workers {
                worker.do_send(Signal);
            }
        }
        done.wait().await
    }
}

pub(super) mod creation {
    use super::*;

    struct Worker(Latch);
    actor!(Worker);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct Work(u64);

    impl Handler<Work> for Worker {
        type Result = ();

        fn handle(&mut self, Work(number): Work, cx: &mut Context<Self>) {
            compute();
            self.0.arrive(number);
            cx.stop();
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(n);
        for number in 0..n {
            Worker(done).start().do_send(Work(number));
        }
        done.wait().await
    }
}

pub(super) mod skynet {
    use super::*;

    struct Node {
        parent: Result<Addr<Node>, Latch>,
        sum: u64,
        missing: u64,
    }
    actor!(Node);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Start(u64, u64),
        Add(u64),
    }

    impl Handler<Msg> for Node {
        type Result = ();

        fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) {
            match msg {
                Msg::Start(first, 1) => (self.sum, self.missing) = (first, 0),
                Msg::Start(first, size) => {
                    for index in 0..10 {
                        Node {
                            parent: Ok(cx.address()),
                            sum: 0,
                            missing: 10,
                        }
                        .start()
                        .do_send(Msg::Start(first + index * size / 10, size / 10));
                    }
                }
                Msg::Add(more) => (self.sum, self.missing) = (self.sum + more, self.missing - 1),
            }
            if self.missing == 0 {
                match &self.parent {
                    Ok(parent) => parent.do_send(Msg::Add(self.sum)),
                    Err(done) => done.arrive(self.sum),
                }
                cx.stop();
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        Node {
            parent: Err(done),
            sum: 0,
            missing: 10,
        }
        .start()
        .do_send(Msg::Start(0, n));
        done.wait().await
    }
}
