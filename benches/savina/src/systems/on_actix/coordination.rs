//! Workloads in which actors compete for each other.

use super::*;

pub(super) mod chameneos {
    use super::*;

    struct Mall {
        left: u64,
        waiting: Option<Addr<Creature>>,
    }
    actor!(Mall);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct Arrive(u8, Addr<Creature>);

    impl Handler<Arrive> for Mall {
        type Result = ();

        fn handle(&mut self, Arrive(color, creature): Arrive, _: &mut Context<Self>) {
            if self.left == 0 {
                creature.do_send(Msg::Exit);
            } else if let Some(waiting) = self.waiting.take() {
                self.left -= 1;
                waiting.do_send(Msg::Meet(color, creature));
            } else {
                self.waiting = Some(creature);
            }
        }
    }

    struct Creature {
        mall: Addr<Mall>,
        color: u8,
        meetings: u64,
        done: Latch,
    }
    actor!(Creature);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Meet(u8, Addr<Creature>),
        Change(u8),
        Exit,
    }

    impl Handler<Msg> for Creature {
        type Result = ();

        fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) {
            match msg {
                Msg::Meet(theirs, other) => {
                    self.color = complement(self.color, theirs);
                    other.do_send(Msg::Change(self.color));
                }
                Msg::Change(color) => self.color = color,
                Msg::Exit => {
                    self.done.arrive(self.meetings);
                    return cx.stop();
                }
            }
            self.meetings += 1;
            self.mall.do_send(Arrive(self.color, cx.address()));
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CREATURES);
        let mall = Mall {
            left: n,
            waiting: None,
        }
        .start();
        for id in 0..CREATURES {
            let color = (id % 3) as u8;
            mall.do_send(Arrive(
                color,
                Creature {
                    mall: mall.clone(),
                    color,
                    meetings: 0,
                    done,
                }
                .start(),
            ));
        }
        done.wait().await
    }
}

pub(super) mod big {
    use super::*;

    struct Peer {
        id: usize,
        all: Vec<Addr<Peer>>,
        random: Random,
        count: u64,
        goal: u64,
        done: Latch,
    }
    actor!(Peer);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Introduce(Vec<Addr<Peer>>),
        Ping(usize),
        Pong,
    }

    impl Handler<Msg> for Peer {
        type Result = ();

        fn handle(&mut self, msg: Msg, _: &mut Context<Self>) {
            match msg {
                Msg::Introduce(all) => self.all = all,
                Msg::Ping(from) => self.all[from].do_send(Msg::Pong),
                Msg::Pong if self.count == self.goal => self.done.arrive(self.count),
                Msg::Pong => {
                    self.count += 1;
                    self.all[self.random.below(NEIGHBORS) as usize].do_send(Msg::Ping(self.id));
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(NEIGHBORS);
        let all: Vec<_> = (0..NEIGHBORS)
            .map(|id| {
                Peer {
                    id: id as usize,
                    all: Vec::new(),
                    random: Random(id),
                    count: 0,
                    goal: n,
                    done,
                }
                .start()
            })
            .collect();
        for peer in &all {
            peer.do_send(Msg::Introduce(all.clone()));
        }
        for peer in &all {
            peer.do_send(Msg::Pong);
        }
        done.wait().await
    }
}

pub(super) mod buffer {
    use super::*;

    #[derive(Default)]
    struct Buffer {
        items: VecDeque<u64>,
        producers: VecDeque<oneshot::Sender<()>>,
        consumers: VecDeque<oneshot::Sender<u64>>,
    }
    actor!(Buffer);

    /// A handler cannot keep its reply for later, so the messages carry channels.
    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Put(u64, oneshot::Sender<()>),
        Take(oneshot::Sender<u64>),
    }

    impl Handler<Msg> for Buffer {
        type Result = ();

        fn handle(&mut self, msg: Msg, _: &mut Context<Self>) {
            match msg {
                Msg::Put(item, reply) => {
                    match self.consumers.pop_front() {
                        Some(consumer) => consumer.send(item).unwrap(),
                        None => self.items.push_back(item),
                    }
                    if self.items.len() < BUFFER {
                        reply.send(()).unwrap()
                    } else {
                        self.producers.push_back(reply)
                    }
                }
                Msg::Take(reply) => {
                    match self.items.pop_front() {
                        Some(item) => reply.send(item).unwrap(),
                        None => self.consumers.push_back(reply),
                    }
                    if let Some(producer) = self.producers.pop_front() {
                        producer.send(()).unwrap();
                    }
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PRODUCERS);
        let buffer = Buffer::default().start();
        for _ in 0..PRODUCERS {
            let to = buffer.clone();
            let from = buffer.clone();
            actix::spawn(async move {
                for item in 0..n {
                    let (reply, answer) = oneshot::channel();
                    to.do_send(Msg::Put(item, reply));
                    answer.await.unwrap();
                }
            });
            actix::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    let (reply, answer) = oneshot::channel();
                    from.do_send(Msg::Take(reply));
                    sum += answer.await.unwrap();
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod philosophers {
    use super::*;

    struct Waiter(Forks);
    actor!(Waiter);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum ToWaiter {
        Hungry(usize, Addr<Philosopher>),
        Finished(usize),
    }

    impl Handler<ToWaiter> for Waiter {
        type Result = ();

        fn handle(&mut self, msg: ToWaiter, _: &mut Context<Self>) {
            match msg {
                ToWaiter::Hungry(seat, who) => who.do_send(if self.0.take(seat) {
                    Msg::Eat
                } else {
                    Msg::Think
                }),
                ToWaiter::Finished(seat) => self.0.put_back(seat),
            }
        }
    }

    struct Philosopher {
        seat: usize,
        waiter: Addr<Waiter>,
        meals: u64,
        goal: u64,
        done: Latch,
    }
    actor!(Philosopher);

    #[derive(Message)]
    #[rtype(result = "()")]
    enum Msg {
        Think,
        Eat,
    }

    impl Handler<Msg> for Philosopher {
        type Result = ();

        fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) {
            match msg {
                Msg::Think => self
                    .waiter
                    .do_send(ToWaiter::Hungry(self.seat, cx.address())),
                Msg::Eat => {
                    self.meals += 1;
                    self.waiter.do_send(ToWaiter::Finished(self.seat));
                    if self.meals < self.goal {
                        cx.address().do_send(Msg::Think)
                    } else {
                        self.done.arrive(self.meals)
                    }
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PHILOSOPHERS as u64);
        let waiter = Waiter(Forks::default()).start();
        for seat in 0..PHILOSOPHERS {
            Philosopher {
                seat,
                waiter: waiter.clone(),
                meals: 0,
                goal: n,
                done,
            }
            .start()
            .do_send(Msg::Think);
        }
        done.wait().await
    }
}

pub(super) mod banking {
    use super::*;

    struct Account(i64);
    actor!(Account);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct Transfer(i64, Addr<Account>, Addr<Teller>);

    impl Handler<Transfer> for Account {
        type Result = ();

        fn handle(&mut self, Transfer(amount, to, teller): Transfer, cx: &mut Context<Self>) {
            self.0 -= amount;
            let transfer = async move {
                to.send(Deposit(amount)).await.unwrap();
                teller.do_send(Signal);
            };
            cx.wait(transfer.into_actor(self));
        }
    }

    #[derive(Message)]
    #[rtype(result = "i64")]
    struct Deposit(i64);

    impl Handler<Deposit> for Account {
        type Result = i64;

        fn handle(&mut self, Deposit(amount): Deposit, _: &mut Context<Self>) -> i64 {
            self.0 += amount;
            self.0
        }
    }

    struct Teller {
        accounts: Vec<Addr<Account>>,
        random: Random,
        open: u64,
        asker: Option<oneshot::Sender<()>>,
    }
    actor!(Teller);

    #[derive(Message)]
    #[rtype(result = "()")]
    struct Batch(u64, oneshot::Sender<()>);

    impl Handler<Batch> for Teller {
        type Result = ();

        fn handle(&mut self, Batch(count, reply): Batch, cx: &mut Context<Self>) {
            self.open = count;
            self.asker = Some(reply);
            for _ in 0..count {
                let (from, to, amount) = self.random.transfer();
                self.accounts[from].do_send(Transfer(
                    amount,
                    self.accounts[to].clone(),
                    cx.address(),
                ));
            }
        }
    }

    impl Handler<Signal> for Teller {
        type Result = ();

        fn handle(&mut self, _: Signal, _: &mut Context<Self>) {
            self.open -= 1;
            if let Some(asker) = self.asker.take_if(|_| self.open == 0) {
                asker.send(()).unwrap();
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let accounts: Vec<_> = (0..ACCOUNTS).map(|_| Account(0).start()).collect();
        let teller = Teller {
            accounts: accounts.clone(),
            random: Random(1),
            open: 0,
            asker: None,
        }
        .start();
        for count in batches(n) {
            let (reply, answer) = oneshot::channel();
            teller.do_send(Batch(count, reply));
            answer.await.unwrap();
        }
        let mut sum = 0;
        for (number, account) in accounts.iter().enumerate() {
            sum += number as i64 * account.send(Deposit(0)).await.unwrap();
        }
        sum as u64
    }
}
