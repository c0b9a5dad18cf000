//! Workloads that resemble services.

use super::*;

pub(super) mod pipeline {
    use super::*;

    struct Stage<P>(Option<ActorRef<P>>, Latch, PhantomData<fn(P)>);

    impl<P: Payload> Actor for Stage<P> {
        starts_with!(P, (u64, u64));

        async fn handle(
            &self,
            _: ActorRef<P>,
            mut payload: P,
            (sum, left): &mut (u64, u64),
        ) -> Handled {
            *sum += payload.process();
            *left -= 1;
            match &self.0 {
                Some(next) => next.cast(payload).map_err(|_| "the next stage is gone")?,
                None if *left == 0 => self.1.arrive(*sum),
                None => {}
            }
            Ok(())
        }
    }

    pub(crate) async fn run<P: Payload>(n: u64) -> Outcome {
        let done = Latch::new(1);
        let mut next = None;
        for _ in 0..STAGES {
            next = Some(spawn(Stage(next, done, PhantomData), (0, n)).await);
        }
        let first = next.unwrap();
        for _ in 0..n {
            first
                .cast(P::new())
                .map_err(|_| "the first stage is gone")?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod broadcast {
    use super::*;

    struct Subscriber(Latch);

    impl Actor for Subscriber {
        starts_with!(Arc<str>, (u64, u64));

        async fn handle(
            &self,
            _: ActorRef<Arc<str>>,
            news: Arc<str>,
            (bytes, left): &mut (u64, u64),
        ) -> Handled {
            *bytes += news.len() as u64;
            *left -= 1;
            if *left == 0 {
                self.0.arrive(*bytes);
            }
            Ok(())
        }
    }

    /// An `OutputPort` loses messages in a burst, so this uses a process group.
    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(SUBSCRIBERS);
        let group = "news".to_owned();
        for _ in 0..SUBSCRIBERS {
            ractor::pg::join(
                group.clone(),
                vec![spawn(Subscriber(done), (0, n)).await.get_cell()],
            );
        }
        for _ in 0..n {
            let news = Arc::<str>::from(NEWS);
            for member in ractor::pg::get_members(&group) {
                member.send_message(news.clone())?;
            }
        }
        Ok(done.wait().await)
    }
}

pub(super) mod deadlines {
    use super::*;

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(CLIENTS);
        for _ in 0..CLIENTS {
            let server = spawn(Quiet, 0).await;
            tokio::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    sum += call_t!(server, Next, TIMEOUT.as_millis() as u64).unwrap();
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
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Touch,
        Expire,
    }

    impl Actor for User {
        starts_with!(Msg, (Option<tokio::task::AbortHandle>, u64));

        async fn handle(
            &self,
            myself: ActorRef<Msg>,
            msg: Msg,
            (timer, count): &mut Self::State,
        ) -> Handled {
            match msg {
                Msg::Touch => {
                    if let Some(timer) =
                        timer.replace(myself.send_after(TIMEOUT, || Msg::Expire).abort_handle())
                    {
                        timer.abort();
                    }
                    *count += 1;
                    if *count == self.goal {
                        self.done.arrive(*count);
                    }
                }
                Msg::Expire => myself.stop(None),
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(USERS);
        let mut users = Vec::new();
        for _ in 0..USERS {
            users.push(spawn(User { goal: n, done }, (None, 0)).await);
        }
        for _ in 0..n {
            for user in &users {
                user.cast(Msg::Touch)?;
            }
        }
        Ok(done.wait().await)
    }
}

pub(super) mod churn {
    use super::*;

    struct Job(u64);

    impl Actor for Job {
        starts_with!(Next, ());

        async fn handle(&self, myself: ActorRef<Next>, Next(reply): Next, _: &mut ()) -> Handled {
            myself.stop(None);
            Ok(reply.send(self.0)?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(CLIENTS);
        let jobs = spawn(Parent, ()).await;
        for _ in 0..CLIENTS {
            let jobs = jobs.clone();
            tokio::spawn(async move {
                let mut sum = 0;
                for number in 1..=n {
                    let (job, _) = Actor::spawn_linked(None, Job(number), (), jobs.get_cell())
                        .await
                        .unwrap();
                    sum += call!(job, Next).unwrap();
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

    impl Actor for Session {
        starts_with!((), ());

        async fn post_start(&self, myself: ActorRef<()>, _: &mut ()) -> Handled {
            myself.send_interval(PERIOD, || ());
            Ok(())
        }

        async fn handle(&self, _: ActorRef<()>, (): (), _: &mut ()) -> Handled {
            tick();
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let start = Instant::now();
        let sessions = spawn(Parent, ()).await;
        let main = tokio::spawn(async move {
            for _ in 0..n {
                Actor::spawn_linked(None, Session, (), sessions.get_cell())
                    .await
                    .unwrap();
            }
            note_since("start_ms", start);
            let quiet = spawn(Quiet, 0).await;
            probe(n, || async { call!(quiet, Next).unwrap() }).await
        });
        Ok(main.await?)
    }
}

pub(super) mod supervisor {
    use super::*;

    struct Member;

    impl Actor for Member {
        starts_with!((), Alive);
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(n);
        let start = Instant::now();
        let members = spawn(Parent, ()).await;
        let main = tokio::spawn(async move {
            for _ in 0..n {
                Actor::spawn_linked(None, Member, Alive(done), members.get_cell())
                    .await
                    .unwrap();
            }
            note_since("start_ms", start);
            let stop = Instant::now();
            members.stop_children(None);
            let stopped = done.wait().await;
            note_since("stop_ms", stop);
            stopped
        });
        Ok(main.await?)
    }
}
