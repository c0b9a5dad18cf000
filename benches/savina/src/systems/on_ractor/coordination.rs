//! Workloads in which actors compete for each other.

use super::*;

pub(super) mod chameneos {
    use super::*;

    struct Mall;

    struct Arrive(u8, ActorRef<Msg>);

    impl Actor for Mall {
        starts_with!(Arrive, (u64, Option<ActorRef<Msg>>));

        async fn handle(
            &self,
            _: ActorRef<Arrive>,
            Arrive(color, creature): Arrive,
            (left, waiting): &mut Self::State,
        ) -> Handled {
            if *left == 0 {
                creature.cast(Msg::Exit)?;
            } else if let Some(waiting) = waiting.take() {
                *left -= 1;
                waiting.cast(Msg::Meet(color, creature))?;
            } else {
                *waiting = Some(creature);
            }
            Ok(())
        }
    }

    struct Creature {
        mall: ActorRef<Arrive>,
        done: Latch,
    }

    enum Msg {
        Meet(u8, ActorRef<Msg>),
        Change(u8),
        Exit,
    }

    impl Actor for Creature {
        starts_with!(Msg, (u8, u64));

        async fn post_start(&self, myself: ActorRef<Msg>, (color, _): &mut (u8, u64)) -> Handled {
            Ok(self.mall.cast(Arrive(*color, myself))?)
        }

        async fn handle(
            &self,
            myself: ActorRef<Msg>,
            msg: Msg,
            (color, meetings): &mut (u8, u64),
        ) -> Handled {
            match msg {
                Msg::Meet(theirs, other) => {
                    *color = complement(*color, theirs);
                    other.cast(Msg::Change(*color))?;
                }
                Msg::Change(new) => *color = new,
                Msg::Exit => {
                    self.done.arrive(*meetings);
                    myself.stop(None);
                    return Ok(());
                }
            }
            *meetings += 1;
            Ok(self.mall.cast(Arrive(*color, myself))?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(CREATURES);
        let mall = spawn(Mall, (n, None)).await;
        for id in 0..CREATURES {
            spawn(
                Creature {
                    mall: mall.clone(),
                    done,
                },
                ((id % 3) as u8, 0),
            )
            .await;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod big {
    use super::*;

    struct Peer {
        id: usize,
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Introduce(Vec<ActorRef<Msg>>),
        Ping(usize),
        Pong,
    }

    impl Actor for Peer {
        starts_with!(Msg, (Vec<ActorRef<Msg>>, Random, u64));

        async fn handle(
            &self,
            _: ActorRef<Msg>,
            msg: Msg,
            (all, random, count): &mut Self::State,
        ) -> Handled {
            match msg {
                Msg::Introduce(peers) => *all = peers,
                Msg::Ping(from) => all[from].cast(Msg::Pong)?,
                Msg::Pong if *count == self.goal => self.done.arrive(*count),
                Msg::Pong => {
                    *count += 1;
                    all[random.below(NEIGHBORS) as usize].cast(Msg::Ping(self.id))?;
                }
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(NEIGHBORS);
        let mut all = Vec::new();
        for id in 0..NEIGHBORS {
            all.push(
                spawn(
                    Peer {
                        id: id as usize,
                        goal: n,
                        done,
                    },
                    (Vec::new(), Random(id), 0),
                )
                .await,
            );
        }
        for peer in &all {
            peer.cast(Msg::Introduce(all.clone()))?;
        }
        for peer in &all {
            peer.cast(Msg::Pong)?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod buffer {
    use super::*;

    struct Buffer;

    enum Msg {
        Put(u64, RpcReplyPort<()>),
        Take(RpcReplyPort<u64>),
    }

    impl Actor for Buffer {
        starts_with!(
            Msg,
            (
                VecDeque<u64>,
                VecDeque<RpcReplyPort<()>>,
                VecDeque<RpcReplyPort<u64>>
            )
        );

        async fn handle(
            &self,
            _: ActorRef<Msg>,
            msg: Msg,
            (items, producers, consumers): &mut Self::State,
        ) -> Handled {
            match msg {
                Msg::Put(item, reply) => {
                    match consumers.pop_front() {
                        Some(consumer) => consumer.send(item)?,
                        None => items.push_back(item),
                    }
                    if items.len() < BUFFER {
                        reply.send(())?
                    } else {
                        producers.push_back(reply)
                    }
                }
                Msg::Take(reply) => {
                    match items.pop_front() {
                        Some(item) => reply.send(item)?,
                        None => consumers.push_back(reply),
                    }
                    if let Some(producer) = producers.pop_front() {
                        producer.send(())?;
                    }
                }
            }
            Ok(())
        }
    }

    struct Party(ActorRef<Msg>);

    enum Role {
        Produce(u64),
        Consume(u64, Latch),
    }

    impl Actor for Party {
        starts_with!(Role, ());

        async fn handle(&self, _: ActorRef<Role>, role: Role, _: &mut ()) -> Handled {
            match role {
                Role::Produce(n) => {
                    for item in 0..n {
                        call!(self.0, Msg::Put, item)?;
                    }
                }
                Role::Consume(n, done) => {
                    let mut sum = 0;
                    for _ in 0..n {
                        sum += call!(self.0, Msg::Take)?;
                    }
                    done.arrive(sum);
                }
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(PRODUCERS);
        let buffer = spawn(Buffer, Default::default()).await;
        for _ in 0..PRODUCERS {
            spawn(Party(buffer.clone()), ())
                .await
                .cast(Role::Produce(n))?;
            spawn(Party(buffer.clone()), ())
                .await
                .cast(Role::Consume(n, done))?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod philosophers {
    use super::*;

    struct Waiter;

    enum ToWaiter {
        Hungry(usize, ActorRef<Msg>),
        Finished(usize),
    }

    impl Actor for Waiter {
        starts_with!(ToWaiter, Forks);

        async fn handle(&self, _: ActorRef<ToWaiter>, msg: ToWaiter, forks: &mut Forks) -> Handled {
            match msg {
                ToWaiter::Hungry(seat, who) => who.cast(if forks.take(seat) {
                    Msg::Eat
                } else {
                    Msg::Think
                })?,
                ToWaiter::Finished(seat) => forks.put_back(seat),
            }
            Ok(())
        }
    }

    struct Philosopher {
        seat: usize,
        waiter: ActorRef<ToWaiter>,
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Think,
        Eat,
    }

    impl Actor for Philosopher {
        starts_with!(Msg, u64);

        async fn handle(&self, myself: ActorRef<Msg>, msg: Msg, meals: &mut u64) -> Handled {
            match msg {
                Msg::Think => self.waiter.cast(ToWaiter::Hungry(self.seat, myself))?,
                Msg::Eat => {
                    *meals += 1;
                    self.waiter.cast(ToWaiter::Finished(self.seat))?;
                    if *meals < self.goal {
                        myself.cast(Msg::Think)?
                    } else {
                        self.done.arrive(*meals)
                    }
                }
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let done = Latch::new(PHILOSOPHERS as u64);
        let waiter = spawn(Waiter, Forks::default()).await;
        for seat in 0..PHILOSOPHERS {
            spawn(
                Philosopher {
                    seat,
                    waiter: waiter.clone(),
                    goal: n,
                    done,
                },
                0,
            )
            .await
            .cast(Msg::Think)?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod banking {
    use super::*;

    struct Account;

    enum Msg {
        Transfer(i64, ActorRef<Msg>, ActorRef<ToTeller>),
        Deposit(i64, RpcReplyPort<i64>),
    }

    impl Actor for Account {
        starts_with!(Msg, i64);

        async fn handle(&self, _: ActorRef<Msg>, msg: Msg, balance: &mut i64) -> Handled {
            match msg {
                Msg::Transfer(amount, to, teller) => {
                    *balance -= amount;
                    call!(to, Msg::Deposit, amount)?;
                    teller.cast(ToTeller::Transferred)?;
                }
                Msg::Deposit(amount, reply) => {
                    *balance += amount;
                    reply.send(*balance)?;
                }
            }
            Ok(())
        }
    }

    struct Teller(Vec<ActorRef<Msg>>);

    enum ToTeller {
        Batch(u64, RpcReplyPort<()>),
        Transferred,
    }

    impl Actor for Teller {
        starts_with!(ToTeller, (Random, u64, Option<RpcReplyPort<()>>));

        async fn handle(
            &self,
            myself: ActorRef<ToTeller>,
            msg: ToTeller,
            (random, open, asker): &mut Self::State,
        ) -> Handled {
            match msg {
                ToTeller::Batch(count, reply) => {
                    *open = count;
                    *asker = Some(reply);
                    for _ in 0..count {
                        let (from, to, amount) = random.transfer();
                        self.0[from].cast(Msg::Transfer(
                            amount,
                            self.0[to].clone(),
                            myself.clone(),
                        ))?;
                    }
                }
                ToTeller::Transferred => {
                    *open -= 1;
                    if let Some(asker) = asker.take_if(|_| *open == 0) {
                        asker.send(())?;
                    }
                }
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let mut accounts = Vec::new();
        for _ in 0..ACCOUNTS {
            accounts.push(spawn(Account, 0).await);
        }
        let teller = spawn(Teller(accounts.clone()), (Random(1), 0, None)).await;
        for count in batches(n) {
            call!(teller, ToTeller::Batch, count)?;
        }
        let mut sum = 0;
        for (number, account) in accounts.iter().enumerate() {
            sum += number as i64 * call!(account, Msg::Deposit, 0)?;
        }
        Ok(sum as u64)
    }
}
