//! Workloads that pass messages, or create actors.

use super::*;

pub(super) mod pingpong {
    use super::*;

    struct Ping {
        pong: PongClient,
        count: u64,
        goal: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl Ping {
        #[tell]
        async fn serve(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            if self.count == self.goal {
                self.done.arrive(self.count);
                return Ok(());
            }
            self.count += 1;
            Ok(self.pong.ping(cx.myself().into()).await?)
        }
    }

    struct Pong;

    #[treewarden::actor]
    impl Pong {
        #[tell]
        async fn ping(&mut self, from: PingClient) -> Result<(), Failure> {
            Ok(from.serve().await?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(1);
        let pong = system.spawn(Pong).into();
        PingClient::from(system.spawn(Ping {
            pong,
            count: 0,
            goal: n,
            done,
        }))
        .serve()
        .await?;
        Ok(done.wait().await)
    }
}

pub(super) mod ring {
    use super::*;

    struct Node {
        id: u64,
        next: Option<NodeClient>,
        done: Latch,
    }

    #[treewarden::actor]
    impl Node {
        #[tell]
        fn link(&mut self, next: NodeClient) {
            self.next = Some(next);
        }

        #[tell]
        async fn pass(&mut self, left: u64) -> Result<(), Failure> {
            match &self.next {
                Some(next) if left > 0 => next.pass(left - 1).await?,
                _ => self.done.arrive(self.id),
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(1);
        let nodes: Vec<NodeClient> = (0..RING)
            .map(|id| {
                system
                    .spawn(Node {
                        id,
                        next: None,
                        done,
                    })
                    .into()
            })
            .collect();
        for (id, node) in nodes.iter().enumerate() {
            node.link(nodes[(id + 1) % nodes.len()].clone()).await?;
        }
        nodes[0].pass(n).await?;
        Ok(done.wait().await)
    }
}

pub(super) mod counting {
    use super::*;

    struct Counter(u64);

    #[treewarden::actor]
    impl Counter {
        #[tell]
        fn increment(&mut self) {
            self.0 += 1;
        }

        #[ask]
        fn total(&self) -> u64 {
            self.0
        }
    }

    struct Producer(CounterClient);

    #[treewarden::actor]
    impl Producer {
        #[ask(fails)]
        async fn produce(&mut self, n: u64) -> Result<u64, Failure> {
            for _ in 0..n {
                self.0.increment().await?;
            }
            Ok(self.0.total().await?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let producer =
            ProducerClient::from(system.spawn(Producer(system.spawn(Counter(0)).into())));
        Ok(producer.produce(n).await?)
    }
}

pub(super) mod throughput {
    use super::*;

    struct Worker {
        count: u64,
        goal: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl Worker {
        #[tell]
        fn work(&mut self) {
            compute();
            self.count += 1;
            if self.count == self.goal {
                self.done.arrive(self.count);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(WORKERS);
        let workers: Vec<WorkerClient> = (0..WORKERS)
            .map(|_| {
                system
                    .spawn(Worker {
                        count: 0,
                        goal: n,
                        done,
                    })
                    .into()
            })
            .collect();
        for _ in 0..n {
            for worker in &workers {
                worker.work().await?;
            }
        }
        Ok(done.wait().await)
    }
}

pub(super) mod creation {
    use super::*;

    struct Worker(Latch);

    #[treewarden::actor]
    impl Worker {
        #[tell]
        fn work(&mut self, number: u64, cx: &mut Context<Self>) {
            compute();
            self.0.arrive(number);
            cx.stop();
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(n);
        for number in 0..n {
            WorkerClient::from(system.spawn(Worker(done)))
                .work(number)
                .await?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod skynet {
    use super::*;

    struct Node {
        parent: Result<NodeClient, Latch>,
        sum: u64,
        missing: u64,
    }

    #[treewarden::actor]
    impl Node {
        #[tell]
        async fn start(
            &mut self,
            first: u64,
            size: u64,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            if size == 1 {
                self.missing = 1;
                return self.add(first, cx).await;
            }
            for index in 0..10 {
                let child = cx.system().spawn(Node {
                    parent: Ok(cx.myself().into()),
                    sum: 0,
                    missing: 10,
                });
                NodeClient::from(child)
                    .start(first + index * size / 10, size / 10)
                    .await?;
            }
            Ok(())
        }

        #[tell]
        async fn add(&mut self, sum: u64, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.sum += sum;
            self.missing -= 1;
            if self.missing == 0 {
                match &self.parent {
                    Ok(parent) => parent.add(self.sum).await?,
                    Err(done) => done.arrive(self.sum),
                }
                cx.stop();
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(1);
        NodeClient::from(system.spawn(Node {
            parent: Err(done),
            sum: 0,
            missing: 10,
        }))
        .start(0, n)
        .await?;
        Ok(done.wait().await)
    }
}
