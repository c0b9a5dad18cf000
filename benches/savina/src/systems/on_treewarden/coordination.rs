//! Workloads in which actors compete for each other.

use super::*;

pub(super) mod chameneos {
    use super::*;

    struct Mall {
        left: u64,
        waiting: Option<CreatureClient>,
    }

    #[treewarden::actor]
    impl Mall {
        #[tell]
        async fn arrive(&mut self, color: u8, creature: CreatureClient) -> Result<(), Failure> {
            if self.left == 0 {
                creature.exit().await?;
            } else if let Some(waiting) = self.waiting.take() {
                self.left -= 1;
                waiting.meet(color, creature).await?;
            } else {
                self.waiting = Some(creature);
            }
            Ok(())
        }
    }

    struct Creature {
        mall: MallClient,
        color: u8,
        meetings: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl Creature {
        #[hook]
        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            Ok(self.mall.arrive(self.color, cx.myself().into()).await?)
        }

        #[tell]
        async fn meet(
            &mut self,
            color: u8,
            other: CreatureClient,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            let color = complement(self.color, color);
            other.change(color).await?;
            self.change(color, cx).await
        }

        #[tell]
        async fn change(&mut self, color: u8, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.color = color;
            self.meetings += 1;
            Ok(self.mall.arrive(color, cx.myself().into()).await?)
        }

        #[tell]
        fn exit(&mut self, cx: &mut Context<Self>) {
            self.done.arrive(self.meetings);
            cx.stop();
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(CREATURES);
        let mall = MallClient::from(system.spawn(Mall {
            left: n,
            waiting: None,
        }));
        for id in 0..CREATURES {
            system.spawn(Creature {
                mall: mall.clone(),
                color: (id % 3) as u8,
                meetings: 0,
                done,
            });
        }
        Ok(done.wait().await)
    }
}

pub(super) mod big {
    use super::*;

    struct Peer {
        id: usize,
        all: Vec<PeerClient>,
        random: Random,
        count: u64,
        goal: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl Peer {
        #[tell]
        fn introduce(&mut self, all: Vec<PeerClient>) {
            self.all = all;
        }

        #[tell]
        async fn ping(&mut self, from: usize) -> Result<(), Failure> {
            Ok(self.all[from].pong().await?)
        }

        #[tell]
        async fn pong(&mut self) -> Result<(), Failure> {
            if self.count == self.goal {
                self.done.arrive(self.count);
                return Ok(());
            }
            self.count += 1;
            Ok(self.all[self.random.below(NEIGHBORS) as usize]
                .ping(self.id)
                .await?)
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(NEIGHBORS);
        let peer = |id| Peer {
            id: id as usize,
            all: Vec::new(),
            random: Random(id),
            count: 0,
            goal: n,
            done,
        };
        let all: Vec<PeerClient> = (0..NEIGHBORS)
            .map(|id| system.spawn(peer(id)).into())
            .collect();
        for peer in &all {
            peer.introduce(all.clone()).await?;
        }
        for peer in &all {
            peer.pong().await?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod buffer {
    use super::*;

    #[derive(Default)]
    struct Buffer {
        items: VecDeque<u64>,
        producers: VecDeque<Reply<()>>,
        consumers: VecDeque<Reply<u64>>,
    }

    #[treewarden::actor]
    impl Buffer {
        #[ask]
        fn put(&mut self, item: u64, reply: Reply<()>) {
            match self.consumers.pop_front() {
                Some(consumer) => consumer.send(item),
                None => self.items.push_back(item),
            }
            if self.items.len() < BUFFER {
                reply.send(())
            } else {
                self.producers.push_back(reply)
            }
        }

        #[ask]
        fn take(&mut self, reply: Reply<u64>) {
            match self.items.pop_front() {
                Some(item) => reply.send(item),
                None => self.consumers.push_back(reply),
            }
            if let Some(producer) = self.producers.pop_front() {
                producer.send(());
            }
        }
    }

    struct Party(BufferClient);

    #[treewarden::actor]
    impl Party {
        #[tell]
        async fn produce(&mut self, n: u64) -> Result<(), Failure> {
            for item in 0..n {
                self.0.put(item).await?;
            }
            Ok(())
        }

        #[tell]
        async fn consume(&mut self, n: u64, done: Latch) -> Result<(), Failure> {
            let mut sum = 0;
            for _ in 0..n {
                sum += self.0.take().await?;
            }
            done.arrive(sum);
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(PRODUCERS);
        let buffer = BufferClient::from(system.spawn(Buffer::default()));
        for _ in 0..PRODUCERS {
            PartyClient::from(system.spawn(Party(buffer.clone())))
                .produce(n)
                .await?;
            PartyClient::from(system.spawn(Party(buffer.clone())))
                .consume(n, done)
                .await?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod philosophers {
    use super::*;

    struct Waiter(Forks);

    #[treewarden::actor]
    impl Waiter {
        #[tell]
        async fn hungry(&mut self, seat: usize, who: PhilosopherClient) -> Result<(), Failure> {
            Ok(if self.0.take(seat) {
                who.eat()
            } else {
                who.think()
            }
            .await?)
        }

        #[tell]
        fn finished(&mut self, seat: usize) {
            self.0.put_back(seat);
        }
    }

    struct Philosopher {
        seat: usize,
        waiter: WaiterClient,
        meals: u64,
        goal: u64,
        done: Latch,
    }

    #[treewarden::actor]
    impl Philosopher {
        #[tell]
        async fn think(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            Ok(self.waiter.hungry(self.seat, cx.myself().into()).await?)
        }

        #[tell]
        async fn eat(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.meals += 1;
            self.waiter.finished(self.seat).await?;
            if self.meals < self.goal {
                cx.myself().tell(PhilosopherMsg::Think).await?;
            } else {
                self.done.arrive(self.meals);
            }
            Ok(())
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let done = Latch::new(PHILOSOPHERS as u64);
        let waiter = WaiterClient::from(system.spawn(Waiter(Forks::default())));
        for seat in 0..PHILOSOPHERS {
            PhilosopherClient::from(system.spawn(Philosopher {
                seat,
                waiter: waiter.clone(),
                meals: 0,
                goal: n,
                done,
            }))
            .think()
            .await?;
        }
        Ok(done.wait().await)
    }
}

pub(super) mod banking {
    use super::*;

    struct Account(i64);

    #[treewarden::actor]
    impl Account {
        #[tell]
        async fn transfer(
            &mut self,
            amount: i64,
            to: AccountClient,
            teller: TellerClient,
        ) -> Result<(), Failure> {
            self.0 -= amount;
            to.deposit(amount).await?;
            Ok(teller.transferred().await?)
        }

        #[ask]
        fn deposit(&mut self, amount: i64) -> i64 {
            self.0 += amount;
            self.0
        }
    }

    struct Teller {
        accounts: Vec<AccountClient>,
        random: Random,
        open: u64,
        asker: Option<Reply<()>>,
    }

    #[treewarden::actor]
    impl Teller {
        #[ask]
        async fn batch(
            &mut self,
            count: u64,
            reply: Reply<()>,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            self.open = count;
            self.asker = Some(reply);
            for _ in 0..count {
                let (from, to, amount) = self.random.transfer();
                self.accounts[from]
                    .transfer(amount, self.accounts[to].clone(), cx.myself().into())
                    .await?;
            }
            Ok(())
        }

        #[tell]
        fn transferred(&mut self) {
            self.open -= 1;
            if let Some(asker) = self.asker.take_if(|_| self.open == 0) {
                asker.send(());
            }
        }
    }

    pub(crate) async fn run(n: u64) -> Outcome {
        let system = System::new("savina");
        let accounts: Vec<AccountClient> = (0..ACCOUNTS)
            .map(|_| system.spawn(Account(0)).into())
            .collect();
        let teller = TellerClient::from(system.spawn(Teller {
            accounts: accounts.clone(),
            random: Random(1),
            open: 0,
            asker: None,
        }));
        for count in batches(n) {
            teller.batch(count).await?;
        }
        let mut sum = 0;
        for (number, account) in accounts.iter().enumerate() {
            sum += number as i64 * account.deposit(0).await?;
        }
        Ok(sum as u64)
    }
}
