//! Workloads in which actors compete for each other.

use super::*;

pub(super) mod chameneos {
    use super::*;

    #[derive(Actor)]
    struct Mall {
        left: u64,
        waiting: Option<ActorRef<Creature>>,
    }

    struct Arrive(u8, ActorRef<Creature>);

    impl Message<Arrive> for Mall {
        type Reply = ();

        async fn handle(&mut self, Arrive(color, creature): Arrive, _: &mut Context<Self, ()>) {
            if self.left == 0 {
                creature.tell(Msg::Exit).await.unwrap();
            } else if let Some(waiting) = self.waiting.take() {
                self.left -= 1;
                waiting.tell(Msg::Meet(color, creature)).await.unwrap();
            } else {
                self.waiting = Some(creature);
            }
        }
    }

    #[derive(Actor)]
    struct Creature {
        mall: ActorRef<Mall>,
        color: u8,
        meetings: u64,
        done: Latch,
    }

    enum Msg {
        Meet(u8, ActorRef<Creature>),
        Change(u8),
        Exit,
    }

    impl Message<Msg> for Creature {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, cx: &mut Context<Self, ()>) {
            match msg {
                Msg::Meet(theirs, other) => {
                    self.color = complement(self.color, theirs);
                    other.tell(Msg::Change(self.color)).await.unwrap();
                }
                Msg::Change(color) => self.color = color,
                Msg::Exit => {
                    self.done.arrive(self.meetings);
                    return cx.stop();
                }
            }
            self.meetings += 1;
            self.mall
                .tell(Arrive(self.color, cx.actor_ref().clone()))
                .await
                .unwrap();
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CREATURES);
        let mall = Mall::spawn(Mall {
            left: n,
            waiting: None,
        });
        for id in 0..CREATURES {
            let color = (id % 3) as u8;
            mall.tell(Arrive(
                color,
                Creature::spawn(Creature {
                    mall: mall.clone(),
                    color,
                    meetings: 0,
                    done,
                }),
            ))
            .await
            .unwrap();
        }
        done.wait().await
    }
}

pub(super) mod big {
    use super::*;

    #[derive(Actor)]
    struct Peer {
        id: usize,
        all: Vec<ActorRef<Peer>>,
        random: Random,
        count: u64,
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Introduce(Vec<ActorRef<Peer>>),
        Ping(usize),
        Pong,
    }

    impl Message<Msg> for Peer {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, _: &mut Context<Self, ()>) {
            match msg {
                Msg::Introduce(all) => self.all = all,
                Msg::Ping(from) => self.all[from].tell(Msg::Pong).await.unwrap(),
                Msg::Pong if self.count == self.goal => self.done.arrive(self.count),
                Msg::Pong => {
                    self.count += 1;
                    self.all[self.random.below(NEIGHBORS) as usize]
                        .tell(Msg::Ping(self.id))
                        .await
                        .unwrap();
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(NEIGHBORS);
        let all: Vec<_> = (0..NEIGHBORS)
            .map(|id| {
                Peer::spawn(Peer {
                    id: id as usize,
                    all: Vec::new(),
                    random: Random(id),
                    count: 0,
                    goal: n,
                    done,
                })
            })
            .collect();
        for peer in &all {
            peer.tell(Msg::Introduce(all.clone())).await.unwrap();
        }
        for peer in &all {
            peer.tell(Msg::Pong).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod buffer {
    use super::*;

    #[derive(Actor, Default)]
    struct Buffer {
        items: VecDeque<u64>,
        producers: VecDeque<ReplySender<()>>,
        consumers: VecDeque<ReplySender<u64>>,
    }

    struct Put(u64);

    impl Message<Put> for Buffer {
        type Reply = DelegatedReply<()>;

        async fn handle(
            &mut self,
            Put(item): Put,
            cx: &mut Context<Self, Self::Reply>,
        ) -> Self::Reply {
            let (later, reply) = cx.reply_sender();
            match self.consumers.pop_front() {
                Some(consumer) => consumer.send(item),
                None => self.items.push_back(item),
            }
            if self.items.len() < BUFFER {
                reply.unwrap().send(())
            } else {
                self.producers.extend(reply)
            }
            later
        }
    }

    struct Take;

    impl Message<Take> for Buffer {
        type Reply = DelegatedReply<u64>;

        async fn handle(&mut self, _: Take, cx: &mut Context<Self, Self::Reply>) -> Self::Reply {
            let (later, reply) = cx.reply_sender();
            match self.items.pop_front() {
                Some(item) => reply.unwrap().send(item),
                None => self.consumers.extend(reply),
            }
            if let Some(producer) = self.producers.pop_front() {
                producer.send(());
            }
            later
        }
    }

    #[derive(Actor)]
    struct Party(ActorRef<Buffer>);

    enum Role {
        Produce(u64),
        Consume(u64, Latch),
    }

    impl Message<Role> for Party {
        type Reply = ();

        async fn handle(&mut self, role: Role, _: &mut Context<Self, ()>) {
            match role {
                Role::Produce(n) => {
                    for item in 0..n {
                        self.0.ask(Put(item)).await.unwrap();
                    }
                }
                Role::Consume(n, done) => {
                    let mut sum = 0_u64;
                    for _ in 0..n {
                        sum += self.0.ask(Take).await.unwrap();
                    }
                    done.arrive(sum);
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PRODUCERS);
        let buffer = Buffer::spawn(Buffer::default());
        for _ in 0..PRODUCERS {
            Party::spawn(Party(buffer.clone()))
                .tell(Role::Produce(n))
                .await
                .unwrap();
            Party::spawn(Party(buffer.clone()))
                .tell(Role::Consume(n, done))
                .await
                .unwrap();
        }
        done.wait().await
    }
}

pub(super) mod philosophers {
    use super::*;

    #[derive(Actor)]
    struct Waiter(Forks);

    enum ToWaiter {
        Hungry(usize, ActorRef<Philosopher>),
        Finished(usize),
    }

    impl Message<ToWaiter> for Waiter {
        type Reply = ();

        async fn handle(&mut self, msg: ToWaiter, _: &mut Context<Self, ()>) {
            match msg {
                ToWaiter::Hungry(seat, who) => who
                    .tell(if self.0.take(seat) {
                        Msg::Eat
                    } else {
                        Msg::Think
                    })
                    .await
                    .unwrap(),
                ToWaiter::Finished(seat) => self.0.put_back(seat),
            }
        }
    }

    #[derive(Actor)]
    struct Philosopher {
        seat: usize,
        waiter: ActorRef<Waiter>,
        meals: u64,
        goal: u64,
        done: Latch,
    }

    enum Msg {
        Think,
        Eat,
    }

    impl Message<Msg> for Philosopher {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, cx: &mut Context<Self, ()>) {
            match msg {
                Msg::Think => self
                    .waiter
                    .tell(ToWaiter::Hungry(self.seat, cx.actor_ref().clone()))
                    .await
                    .unwrap(),
                Msg::Eat => {
                    self.meals += 1;
                    self.waiter
                        .tell(ToWaiter::Finished(self.seat))
                        .await
                        .unwrap();
                    if self.meals < self.goal {
                        cx.actor_ref().tell(Msg::Think).await.unwrap()
                    } else {
                        self.done.arrive(self.meals)
                    }
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PHILOSOPHERS as u64);
        let waiter = Waiter::spawn(Waiter(Forks::default()));
        for seat in 0..PHILOSOPHERS {
            Philosopher::spawn(Philosopher {
                seat,
                waiter: waiter.clone(),
                meals: 0,
                goal: n,
                done,
            })
            .tell(Msg::Think)
            .await
            .unwrap();
        }
        done.wait().await
    }
}

pub(super) mod banking {
    use super::*;

    #[derive(Actor)]
    struct Account(i64);

    struct Transfer(i64, ActorRef<Account>, ActorRef<Teller>);

    impl Message<Transfer> for Account {
        type Reply = ();

        async fn handle(
            &mut self,
            Transfer(amount, to, teller): Transfer,
            _: &mut Context<Self, ()>,
        ) {
            self.0 -= amount;
            to.ask(Deposit(amount)).await.unwrap();
            teller.tell(Transferred).await.unwrap();
        }
    }

    struct Deposit(i64);

    impl Message<Deposit> for Account {
        type Reply = i64;

        async fn handle(&mut self, Deposit(amount): Deposit, _: &mut Context<Self, i64>) -> i64 {
            self.0 += amount;
            self.0
        }
    }

    #[derive(Actor)]
    struct Teller {
        accounts: Vec<ActorRef<Account>>,
        random: Random,
        open: u64,
        asker: Option<ReplySender<()>>,
    }

    struct Batch(u64);

    impl Message<Batch> for Teller {
        type Reply = DelegatedReply<()>;

        async fn handle(
            &mut self,
            Batch(count): Batch,
            cx: &mut Context<Self, Self::Reply>,
        ) -> Self::Reply {
            let (later, reply) = cx.reply_sender();
            self.open = count;
            self.asker = reply;
            for _ in 0..count {
                let (from, to, amount) = self.random.transfer();
                self.accounts[from]
                    .tell(Transfer(
                        amount,
                        self.accounts[to].clone(),
                        cx.actor_ref().clone(),
                    ))
                    .await
                    .unwrap();
            }
            later
        }
    }

    struct Transferred;

    impl Message<Transferred> for Teller {
        type Reply = ();

        async fn handle(&mut self, _: Transferred, _: &mut Context<Self, ()>) {
            self.open -= 1;
            if let Some(asker) = self.asker.take_if(|_| self.open == 0) {
                asker.send(());
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let accounts: Vec<_> = (0..ACCOUNTS).map(|_| Account::spawn(Account(0))).collect();
        let teller = Teller::spawn_with_mailbox(
            Teller {
                accounts: accounts.clone(),
                random: Random(1),
                open: 0,
                asker: None,
            },
            mailbox::unbounded(),
        );
        for count in batches(n) {
            teller.ask(Batch(count)).await.unwrap();
        }
        let mut sum = 0_i64;
        for (number, account) in accounts.iter().enumerate() {
            sum += number as i64 * account.ask(Deposit(0)).await.unwrap();
        }
        sum as u64
    }
}
