//! Workloads that pass messages, or create actors.

use super::*;

pub(super) mod pingpong {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let (pong, mut inbox) = channel::<Sender<()>>();
        tokio::spawn(async move {
            while let Some(from) = inbox.recv().await {
                from.send(()).await.unwrap();
            }
        });
        let ping = tokio::spawn(async move {
            let (myself, mut inbox) = channel();
            for _ in 0..n {
                pong.send(myself.clone()).await.unwrap();
                inbox.recv().await.unwrap();
            }
            n
        });
        ping.await.unwrap()
    }
}

pub(super) mod ring {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(1);
        let (nodes, inboxes): (Vec<Sender<u64>>, Vec<_>) = (0..RING).map(|_| channel()).unzip();
        for (id, mut inbox) in inboxes.into_iter().enumerate() {
            let next = nodes[(id + 1) % nodes.len()].clone();
            tokio::spawn(async move {
                while let Some(left) = inbox.recv().await {
                    if left > 0 {
                        next.send(left - 1).await.unwrap()
                    } else {
                        done.arrive(id as u64)
                    }
                }
            });
        }
        nodes[0].send(n).await.unwrap();
        done.wait().await
    }
}

pub(super) mod counting {
    use super::*;

    enum Msg {
        Increment,
        Total(oneshot::Sender<u64>),
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let (counter, mut inbox) = channel();
        tokio::spawn(async move {
            let mut count = 0;
            while let Some(msg) = inbox.recv().await {
                match msg {
                    Msg::Increment => count += 1,
                    Msg::Total(reply) => reply.send(count).unwrap(),
                }
            }
        });
        let producer = tokio::spawn(async move {
            for _ in 0..n {
                counter.send(Msg::Increment).await.unwrap();
            }
            ask(&counter, Msg::Total).await
        });
        producer.await.unwrap()
    }
}

pub(super) mod throughput {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(WORKERS);
        let (workers, inboxes): (Vec<Sender<()>>, Vec<_>) = (0..WORKERS).map(|_| channel()).unzip();
        for mut inbox in inboxes {
            tokio::spawn(async move {
                for _ in 0..n {
                    inbox.recv().await.unwrap();
                    compute();
                }
                done.arrive(n);
            });
        }
        for _ in 0..n {
            for worker in &workers {
                worker.send(()).await.unwrap();
            }
        }
        done.wait().await
    }
}

pub(super) mod creation {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(n);
        for number in 0..n {
            let (worker, mut inbox) = channel();
            tokio::spawn(async move {
                let number = inbox.recv().await.unwrap();
                compute();
                done.arrive(number);
            });
            worker.send(number).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod skynet {
    use super::*;

    /// A leaf needs no channel, and a task gets its start as arguments.
    fn node(parent: Sender<u64>, first: u64, size: u64) {
        tokio::spawn(async move {
            let mut sum = first;
            if size > 1 {
                let (myself, mut inbox) = channel();
                (0..10)
                    .for_each(|index| node(myself.clone(), first + index * size / 10, size / 10));
                sum = 0;
                for _ in 0..10 {
                    sum += inbox.recv().await.unwrap();
                }
            }
            parent.send(sum).await.unwrap();
        });
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let (myself, mut inbox) = channel();
        node(myself, 0, n);
        inbox.recv().await.unwrap()
    }
}
