//! Workloads that resemble services.

use super::*;

pub(super) mod pipeline {
    use super::*;

    struct Stage<P: Payload> {
        next: Option<Addr<Stage<P>>>,
        sum: u64,
        left: u64,
        done: Latch,
    }

    impl<P: Payload> Actor for Stage<P> {
        type Context = Context<Self>;
    }

    struct Item<P>(P);

    impl<P> Message for Item<P> {
        type Result = ();
    }

    impl<P: Payload> Handler<Item<P>> for Stage<P> {
        type Result = ();

        fn handle(&mut self, mut item: Item<P>, _: &mut Context<Self>) {
            self.sum += item.0.process();
            self.left -= 1;
            match &self.next {
                Some(next) => next.do_send(item),
                None if self.left == 0 => self.done.arrive(self.sum),
                None => {}
            }
        }
    }

    pub(crate) async fn run<P: Payload>(n: u64) -> u64 {
        let done = Latch::new(1);
        let first = (0..STAGES)
            .fold(None, |next, _| {
                Some(
                    Stage::<P> {
                        next,
                        sum: 0,
                        left: n,
                        done,
                    }
                    .start(),
                )
            })
            .unwrap();
        for _ in 0..n {
            // This is how a task waits for capacity.
            if let Err(full) = first.try_send(Item(P::new())) {
                first.send(full.into_inner()).await.unwrap();
            }
        }
        done.wait().await
    }
}

pub(super) mod broadcast {
    use super::*;

    struct Subscriber {
        bytes: u64,
        left: u64,
        done: Latch,
    }
    actor!(Subscriber);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct News(Arc<str>);

    impl Handler<News> for Subscriber {
        type Result = ();

        fn handle(&mut self, News(news): News, _: &mut Context<Self>) {
            self.bytes += news.len() as u64;
            self.left -= 1;
            if self.left == 0 {
                self.done.arrive(self.bytes);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(SUBSCRIBERS);
        let subscribers: Vec<Recipient<News>> = (0..SUBSCRIBERS)
            .map(|_| {
                Subscriber {
                    bytes: 0,
                    left: n,
                    done,
                }
                .start()
                .recipient()
            })
            .collect();
        for _ in 0..n {
            let news = Arc::<str>::from(NEWS);
            for subscriber in &subscribers {
                subscriber.do_send(News(news.clone()));
            }
        }
        done.wait().await
    }
}

pub(super) mod deadlines {
    use super::*;

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            let server = Quiet(0).start();
            actix::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    sum += server.send(Next).timeout(TIMEOUT).await.unwrap();
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod timers {
    use super::*;

    struct User {
        timer: Option<SpawnHandle>,
        count: u64,
        goal: u64,
        done: Latch,
    }
    actor!(User);

    impl Handler<Signal> for User {
        type Result = ();

        fn handle(&mut self, _: Signal, cx: &mut Context<Self>) {
            if let Some(timer) = self.timer.replace(cx.run_later(TIMEOUT, |_, cx| cx.stop())) {
                cx.cancel_future(timer);
            }
            self.count += 1;
            if self.count == self.goal {
                self.done.arrive(self.count);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(USERS);
        let users: Vec<_> = (0..USERS)
            .map(|_| {
                User {
                    timer: None,
                    count: 0,
                    goal: n,
                    done,
                }
                .start()
            })
            .collect();
        for _ in 0..n {
            for user in &users {
                if user.try_send(Signal).is_err() {
                    user.send(Signal).await.unwrap();
                }
            }
        }
        done.wait().await
    }
}

pub(super) mod churn {
    use super::*;

    struct Job(u64);
    actor!(Job);

    impl Handler<Next> for Job {
        type Result = u64;

        fn handle(&mut self, _: Next, cx: &mut Context<Self>) -> u64 {
            cx.stop();
            self.0
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            actix::spawn(async move {
                let mut sum = 0;
                for number in 1..=n {
                    sum += Job(number).start().send(Next).await.unwrap();
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod sessions {
    use super::*;

    struct Session;

    impl Actor for Session {
        type Context = Context<Self>;

        fn started(&mut self, cx: &mut Context<Self>) {
            cx.run_interval(PERIOD, |_, _| tick());
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let start = Instant::now();
        let sessions: Vec<_> = (0..n).map(|_| Session.start()).collect();
        // The queue is in order, so the sessions have started when this actor replies.
        Quiet(0).start().send(Next).await.unwrap();
        note_since("start_ms", start);
        let quiet = Quiet(0).start();
        let result = probe(n, || async { quiet.send(Next).await.unwrap() }).await;
        std::mem::forget(sessions);
        result
    }
}

pub(super) mod supervisor {
    use super::*;

    struct Member(#[expect(dead_code, reason = "for its drop")] Alive);
    actor!(Member);

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(n);
        let start = Instant::now();
        let members: Vec<_> = (0..n).map(|_| Member(Alive(done)).start()).collect();
        Quiet(0).start().send(Next).await.unwrap();
        note_since("start_ms", start);
        let stop = Instant::now();
        drop(members);
        let stopped = done.wait().await;
        note_since("stop_ms", stop);
        stopped
    }
}
