//! Workloads that resemble services.

use super::*;

pub(super) mod pipeline {
    use super::*;

    struct Stage<P: Payload> {
        next: Option<ActorRef<Stage<P>>>,
        sum: u64,
        left: u64,
        done: Latch,
        payload: PhantomData<fn(P)>,
    }

    impl<P: Payload> Actor for Stage<P> {
        type Args = Self;
        type Error = Infallible;

        async fn on_start(state: Self, _: ActorRef<Self>) -> Result<Self, Infallible> {
            Ok(state)
        }
    }

    impl<P: Payload> Message<P> for Stage<P> {
        type Reply = ();

        async fn handle(&mut self, mut payload: P, _: &mut Context<Self, ()>) {
            self.sum += payload.process();
            self.left -= 1;
            match &self.next {
                Some(next) => next.tell(payload).await.unwrap(),
                None if self.left == 0 => self.done.arrive(self.sum),
                None => {}
            }
        }
    }

    pub(crate) async fn run<P: Payload>(n: u64) -> u64 {
        let done = Latch::new(1);
        let first = (0..STAGES)
            .fold(None, |next, _| {
                Some(Stage::<P>::spawn(Stage {
                    next,
                    sum: 0,
                    left: n,
                    done,
                    payload: PhantomData,
                }))
            })
            .unwrap();
        for _ in 0..n {
            first.tell(P::new()).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod broadcast {
    use super::*;

    #[derive(Actor)]
    struct Subscriber {
        bytes: u64,
        left: u64,
        done: Latch,
    }

    impl Message<Arc<str>> for Subscriber {
        type Reply = ();

        async fn handle(&mut self, news: Arc<str>, _: &mut Context<Self, ()>) {
            self.bytes += news.len() as u64;
            self.left -= 1;
            if self.left == 0 {
                self.done.arrive(self.bytes);
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(SUBSCRIBERS);
        let subscribers: Vec<_> = (0..SUBSCRIBERS)
            .map(|_| {
                Subscriber::spawn(Subscriber {
                    bytes: 0,
                    left: n,
                    done,
                })
            })
            .collect();
        for _ in 0..n {
            let news = Arc::<str>::from(NEWS);
            for subscriber in &subscribers {
                subscriber.tell(news.clone()).await.unwrap();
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
            let server = Quiet::spawn(Quiet(0));
            tokio::spawn(async move {
                let mut sum = 0_u64;
                for _ in 0..n {
                    sum += server.ask(Next).reply_timeout(TIMEOUT).await.unwrap();
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod timers {
    use super::*;

    #[derive(Actor)]
    struct User {
        timer: Option<tokio::task::AbortHandle>,
        count: u64,
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Touch,
        Expire,
    }

    impl Message<Msg> for User {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, cx: &mut Context<Self, ()>) {
            match msg {
                Msg::Touch => {
                    if let Some(timer) = self.timer.replace(
                        cx.actor_ref()
                            .tell(Msg::Expire)
                            .send_after(TIMEOUT)
                            .abort_handle(),
                    ) {
                        timer.abort();
                    }
                    self.count += 1;
                    if self.count == self.goal {
                        self.done.arrive(self.count);
                    }
                }
                Msg::Expire => cx.stop(),
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(USERS);
        let users: Vec<_> = (0..USERS)
            .map(|_| {
                User::spawn(User {
                    timer: None,
                    count: 0,
                    goal: n,
                    done,
                })
            })
            .collect();
        for _ in 0..n {
            for user in &users {
                user.tell(Msg::Touch).await.unwrap();
            }
        }
        done.wait().await
    }
}

pub(super) mod churn {
    use super::*;

    #[derive(Actor, Clone)]
    struct Job(u64);

    impl Message<Next> for Job {
        type Reply = u64;

        async fn handle(&mut self, _: Next, cx: &mut Context<Self, u64>) -> u64 {
            cx.stop();
            self.0
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CLIENTS);
        let jobs = Parent::spawn(Parent);
        for _ in 0..CLIENTS {
            let jobs = jobs.clone();
            tokio::spawn(async move {
                let mut sum = 0_u64;
                for number in 1..=n {
                    let job = Job::supervise(&jobs, Job(number))
                        .restart_policy(RestartPolicy::Never)
                        .spawn()
                        .await;
                    sum += job.ask(Next).await.unwrap();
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
        type Args = ();
        type Error = Infallible;

        async fn on_start((): (), myself: ActorRef<Self>) -> Result<Self, Infallible> {
            tokio::spawn(async move {
                let mut timer =
                    tokio::time::interval_at(tokio::time::Instant::now() + PERIOD, PERIOD);
                loop {
                    timer.tick().await;
                    if myself.tell(()).await.is_err() {
                        break;
                    }
                }
            });
            Ok(Session)
        }
    }

    impl Message<()> for Session {
        type Reply = ();

        async fn handle(&mut self, (): (), _: &mut Context<Self, ()>) {
            tick();
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let start = Instant::now();
        let sessions = Parent::spawn(Parent);
        let main = tokio::spawn(async move {
            for _ in 0..n {
                Session::supervise(&sessions, ()).spawn().await;
            }
            note_since("start_ms", start);
            let quiet = Quiet::spawn(Quiet(0));
            let result = probe(n, || async { quiet.ask(Next).await.unwrap() }).await;
            std::mem::forget(sessions);
            result
        });
        main.await.unwrap()
    }
}

pub(super) mod supervisor {
    use super::*;

    #[derive(Actor)]
    struct Member(#[expect(dead_code, reason = "for its drop")] Alive);

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(n);
        let start = Instant::now();
        let members = Parent::spawn(Parent);
        let main = tokio::spawn(async move {
            for _ in 0..n {
                Member::supervise_with(&members, move || Member(Alive(done)))
                    .spawn()
                    .await;
            }
            note_since("start_ms", start);
            let stop = Instant::now();
            members.stop_gracefully().await.unwrap();
            let stopped = done.wait().await;
            note_since("stop_ms", stop);
            stopped
        });
        main.await.unwrap()
    }
}
