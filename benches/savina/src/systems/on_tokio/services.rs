//! Workloads that resemble services.

use super::*;

pub(super) mod pipeline {
    use super::*;

    fn stage<P: Payload>(next: Option<Sender<P>>, n: u64, done: Latch) -> Sender<P> {
        let (stage, mut inbox) = channel::<P>();
        tokio::spawn(async move {
            let mut sum = 0;
            for _ in 0..n {
                let mut payload = inbox.recv().await.unwrap();
                sum += payload.process();
                if let Some(next) = &next {
                    next.send(payload).await.unwrap();
                }
            }
            if next.is_none() {
                done.arrive(sum);
            }
        });
        stage
    }

    pub(crate) async fn run<P: Payload>(n: u64) -> u64 {
        let done = Latch::new(1);
        let first = (0..STAGES)
            .fold(None, |next, _| Some(stage(next, n, done)))
            .unwrap();
        for _ in 0..n {
            first.send(P::new()).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod broadcast {
    use super::*;

    /// A broadcast channel has no backpressure, so it is as long as all messages together.
    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(SUBSCRIBERS);
        let topic = tokio::sync::broadcast::Sender::<Arc<str>>::new(n as usize);
        for _ in 0..SUBSCRIBERS {
            let mut inbox = topic.subscribe();
            tokio::spawn(async move {
                let mut bytes = 0;
                for _ in 0..n {
                    bytes += inbox.recv().await.unwrap().len() as u64;
                }
                done.arrive(bytes);
            });
        }
        for _ in 0..n {
            topic.send(NEWS.into()).unwrap();
        }
        done.wait().await
    }
}

pub(super) mod deadlines {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            let server = quiet();
            tokio::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    sum += tokio::time::timeout(TIMEOUT, ask(&server, |reply| reply))
                        .await
                        .unwrap();
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod timers {
    use super::*;

    async fn user(mut inbox: Receiver<()>, goal: u64, done: Latch) {
        let mut timer = std::pin::pin!(tokio::time::sleep(TIMEOUT));
        let mut count = 0;
        loop {
            tokio::select! {
                Some(()) = inbox.recv() => timer.as_mut().reset(tokio::time::Instant::now() + TIMEOUT),
                () = &mut timer => return,
            }
            count += 1;
            if count == goal {
                done.arrive(count);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(USERS);
        let (users, inboxes): (Vec<Sender<()>>, Vec<_>) = (0..USERS).map(|_| channel()).unzip();
        for inbox in inboxes {
            tokio::spawn(user(inbox, n, done));
        }
        for _ in 0..n {
            for user in &users {
                user.send(()).await.unwrap();
            }
        }
        done.wait().await
    }
}

pub(super) mod churn {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            tokio::spawn(async move {
                let mut sum = 0;
                for number in 1..=n {
                    let (job, mut inbox) = channel::<oneshot::Sender<u64>>();
                    tokio::spawn(async move { inbox.recv().await.unwrap().send(number).unwrap() });
                    sum += ask(&job, |reply| reply).await;
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod sessions {
    use super::*;

    async fn session(mut inbox: Receiver<()>) {
        let mut timer = tokio::time::interval_at(tokio::time::Instant::now() + PERIOD, PERIOD);
        loop {
            tokio::select! {
                None = inbox.recv() => return,
                _ = timer.tick() => tick(),
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let main = tokio::spawn(async move {
            let start = Instant::now();
            let mut tasks = JoinSet::new();
            let mut sessions = Vec::new();
            for _ in 0..n {
                let (sender, inbox) = channel();
                tasks.spawn(session(inbox));
                sessions.push(sender);
            }
            note_since("start_ms", start);
            let quiet = quiet();
            let result = probe(n, || ask(&quiet, |reply| reply)).await;
            std::mem::forget((tasks, sessions));
            result
        });
        main.await.unwrap()
    }
}

pub(super) mod supervisor {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let main = tokio::spawn(async move {
            let done = Latch::new(n);
            let start = Instant::now();
            let mut tasks = JoinSet::new();
            let mut members = Vec::new();
            for _ in 0..n {
                let (member, mut inbox) = channel::<()>();
                let alive = Alive(done);
                tasks.spawn(async move {
                    while inbox.recv().await.is_some() {}
                    drop(alive);
                });
                members.push(member);
            }
            note_since("start_ms", start);
            let stop = Instant::now();
            drop(members);
            tasks.join_all().await;
            let stopped = done.wait().await;
            note_since("stop_ms", stop);
            stopped
        });
        main.await.unwrap()
    }
}
