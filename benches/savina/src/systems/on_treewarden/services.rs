//! Workloads that resemble services.

use super::*;

pub(super) mod pipeline {
    use super::*;

    struct Stage<P> {
        next: Option<ActorRef<P>>,
        sum: u64,
        left: u64,
        done: Latch,
    }

    impl<P: Payload> Actor for Stage<P> {
        type Msg = P;
        type Error = Failure;

        async fn handle(&mut self, mut payload: P, _: &mut Context<Self>) -> Result<(), Failure> {
            self.sum += payload.process();
            self.left -= 1;
            match &self.next {
                Some(next) => next.tell(payload).await.map_err(|error| error.map(drop))?,
                None if self.left == 0 => self.done.arrive(self.sum),
                None => {}
            }
            Ok(())
        }
    }

    pub(crate) async fn run<P: Payload>(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(1);
        let first = (0..STAGES)
            .fold(None, |next, _| {
                Some(system.spawn(Stage {
                    next,
                    sum: 0,
                    left: n,
                    done,
                }))
            })
            .unwrap();
        for _ in 0..n {
            first
                .tell(P::new())
                .await
                .map_err(|error| error.map(drop))?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod broadcast {
    use super::*;

    struct Subscriber {
        bytes: u64,
        left: u64,
        done: Latch,
    }

    impl Actor for Subscriber {
        type Msg = Arc<str>;
        type Error = Failure;

        async fn handle(&mut self, news: Arc<str>, _: &mut Context<Self>) -> Result<(), Failure> {
            self.bytes += news.len() as u64;
            self.left -= 1;
            if self.left == 0 {
                self.done.arrive(self.bytes);
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(SUBSCRIBERS);
        let topic = system.topic::<Arc<str>>("news")?;
        for _ in 0..SUBSCRIBERS {
            topic.subscribe(
                system
                    .spawn(Subscriber {
                        bytes: 0,
                        left: n,
                        done,
                    })
                    .recipient(),
                SlowSubscriber::Wait,
            );
        }
        for _ in 0..n {
            topic.publish(NEWS.into()).await;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod deadlines {
    use super::*;

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            let server = QuietClient::from(system.spawn(Quiet(0)));
            tokio::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    sum += server.next().timeout(TIMEOUT).await.unwrap();
                }
                done.arrive(sum);
            });
        }
        Ok(done.wait().await)
    }
}

pub(super) mod timers {
    use super::*;

    struct User {
        timer: Option<Timer>,
        count: u64,
        goal: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl User {
        #[tell]
        fn touch(&mut self, cx: &mut Context<Self>) {
            if let Some(timer) = self.timer.replace(cx.send_after(TIMEOUT, UserMsg::Expire)) {
                timer.cancel();
            }
            self.count += 1;
            if self.count == self.goal {
                self.done.arrive(self.count);
            }
        }

        #[tell]
        fn expire(&mut self, cx: &mut Context<Self>) {
            cx.stop();
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(USERS);
        let users: Vec<UserClient> = (0..USERS)
            .map(|_| {
                system
                    .spawn(User {
                        timer: None,
                        count: 0,
                        goal: n,
                        done,
                    })
                    .into()
            })
            .collect();
        for _ in 0..n {
            for user in &users {
                user.touch().await?;
            }
        }
        Ok(done.wait().await)
    }
}

pub(super) mod churn {
    use super::*;

    struct Job(u64);

    #[treewarden::actor]
    impl Job {
        #[ask]
        fn finish(&mut self, cx: &mut Context<Self>) -> u64 {
            cx.stop();
            self.0
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(CLIENTS);
        let jobs = Supervisor::dynamic("jobs").start(&system).await?;
        for _ in 0..CLIENTS {
            let jobs = jobs.clone();
            tokio::spawn(async move {
                let mut sum = 0;
                for number in 1..=n {
                    let child = Child::actor("job", move |_| async move { Ok(Job(number)) })
                        .restart(Restart::Temporary);
                    let job =
                        JobClient::from(jobs.start_child(child).await.unwrap().actor().unwrap());
                    sum += job.finish().await.unwrap();
                }
                done.arrive(sum);
            });
        }
        Ok(done.wait().await)
    }
}

pub(super) mod sessions {
    use super::*;

    struct Session;

    #[treewarden::actor]
    impl Session {
        #[hook]
        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.send_every(PERIOD, MissedTicks::Skip, || SessionMsg::Tick);
            Ok(())
        }

        #[tell]
        fn tick(&mut self) {
            tick();
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let start = Instant::now();
        let sessions = Supervisor::dynamic("sessions").start(&system).await?;
        tokio::spawn(async move {
            for _ in 0..n {
                sessions
                    .start_child(Child::actor("session", |_| async { Ok(Session) }))
                    .await?;
            }
            note_since("start_ms", start);
            let quiet = QuietClient::from(system.spawn(Quiet(0)));
            Ok(probe(n, || async { quiet.next().await.unwrap() }).await)
        })
        .await?
    }
}

pub(super) mod supervisor {
    use super::*;

    struct Member(#[expect(dead_code, reason = "for its drop")] Alive);

    impl Actor for Member {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(n);
        let start = Instant::now();
        let members = Supervisor::dynamic("members").start(&system).await?;
        tokio::spawn(async move {
            for _ in 0..n {
                members
                    .start_child(Child::actor("member", move |_| async move {
                        Ok(Member(Alive(done)))
                    }))
                    .await?;
            }
            note_since("start_ms", start);
            let stop = Instant::now();
            members.shutdown().await;
            let stopped = done.wait().await;
            note_since("stop_ms", stop);
            Ok(stopped)
        })
        .await?
    }
}
