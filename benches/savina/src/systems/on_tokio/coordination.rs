//! Workloads in which actors compete for each other.

use super::*;

pub(super) mod chameneos {
    use super::*;

    enum Msg {
        Meet(u8, Sender<Msg>),
        Change(u8),
        Exit,
    }

    async fn creature(mall: Sender<(u8, Sender<Msg>)>, mut color: u8, done: Latch) {
        let (myself, mut inbox) = channel();
        for meetings in 0.. {
            mall.send((color, myself.clone())).await.unwrap();
            match inbox.recv().await.unwrap() {
                Msg::Meet(theirs, other) => {
                    color = complement(color, theirs);
                    other.send(Msg::Change(color)).await.unwrap();
                }
                Msg::Change(new) => color = new,
                Msg::Exit => return done.arrive(meetings),
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(CREATURES);
        let (mall, mut inbox) = channel::<(u8, Sender<Msg>)>();
        tokio::spawn(async move {
            let mut left = n;
            let mut waiting = None::<Sender<Msg>>;
            while let Some((color, creature)) = inbox.recv().await {
                if left == 0 {
                    creature.send(Msg::Exit).await.unwrap();
                } else if let Some(waiting) = waiting.take() {
                    left -= 1;
                    waiting.send(Msg::Meet(color, creature)).await.unwrap();
                } else {
                    waiting = Some(creature);
                }
            }
        });
        for id in 0..CREATURES {
            tokio::spawn(creature(mall.clone(), (id % 3) as u8, done));
        }
        done.wait().await
    }
}

pub(super) mod big {
    use super::*;

    enum Msg {
        Ping(usize),
        Pong,
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(NEIGHBORS);
        let (all, inboxes): (Vec<Sender<Msg>>, Vec<_>) = (0..NEIGHBORS).map(|_| channel()).unzip();
        for (id, mut inbox) in inboxes.into_iter().enumerate() {
            let all = all.clone();
            let mut random = Random(id as u64);
            let mut count = 0;
            tokio::spawn(async move {
                while let Some(msg) = inbox.recv().await {
                    match msg {
                        Msg::Ping(from) => all[from].send(Msg::Pong).await.unwrap(),
                        Msg::Pong if count == n => done.arrive(count),
                        Msg::Pong => {
                            count += 1;
                            all[random.below(NEIGHBORS) as usize]
                                .send(Msg::Ping(id))
                                .await
                                .unwrap();
                        }
                    }
                }
            });
        }
        for peer in &all {
            peer.send(Msg::Pong).await.unwrap();
        }
        done.wait().await
    }
}

pub(super) mod buffer {
    use super::*;

    enum Msg {
        Put(u64, oneshot::Sender<()>),
        Take(oneshot::Sender<u64>),
    }

    async fn serve(mut inbox: Receiver<Msg>) {
        let mut items = VecDeque::new();
        let mut producers = VecDeque::new();
        let mut consumers = VecDeque::<oneshot::Sender<u64>>::new();
        while let Some(msg) = inbox.recv().await {
            match msg {
                Msg::Put(item, reply) => {
                    match consumers.pop_front() {
                        Some(consumer) => consumer.send(item).unwrap(),
                        None => items.push_back(item),
                    }
                    if items.len() < BUFFER {
                        reply.send(()).unwrap()
                    } else {
                        producers.push_back(reply)
                    }
                }
                Msg::Take(reply) => {
                    match items.pop_front() {
                        Some(item) => reply.send(item).unwrap(),
                        None => consumers.push_back(reply),
                    }
                    if let Some(producer) = producers.pop_front() {
                        producer.send(()).unwrap();
                    }
                }
            }
        }
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PRODUCERS);
        let (buffer, inbox) = channel();
        tokio::spawn(serve(inbox));
        for _ in 0..PRODUCERS {
            let to = buffer.clone();
            let from = buffer.clone();
            tokio::spawn(async move {
                for item in 0..n {
                    ask(&to, |reply| Msg::Put(item, reply)).await;
                }
            });
            tokio::spawn(async move {
                let mut sum = 0;
                for _ in 0..n {
                    sum += ask(&from, Msg::Take).await;
                }
                done.arrive(sum);
            });
        }
        done.wait().await
    }
}

pub(super) mod philosophers {
    use super::*;

    enum ToWaiter {
        Hungry(usize, Sender<Msg>),
        Finished(usize),
    }

    enum Msg {
        Think,
        Eat,
    }

    async fn philosopher(seat: usize, waiter: Sender<ToWaiter>, goal: u64, done: Latch) {
        let (myself, mut inbox) = channel();
        let mut meals = 0;
        myself.send(Msg::Think).await.unwrap();
        while meals < goal {
            match inbox.recv().await.unwrap() {
                Msg::Think => waiter
                    .send(ToWaiter::Hungry(seat, myself.clone()))
                    .await
                    .unwrap(),
                Msg::Eat => {
                    meals += 1;
                    waiter.send(ToWaiter::Finished(seat)).await.unwrap();
                    myself.send(Msg::Think).await.unwrap();
                }
            }
        }
        done.arrive(meals);
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let done = Latch::new(PHILOSOPHERS as u64);
        let (waiter, mut inbox) = channel();
        tokio::spawn(async move {
            let mut forks = Forks::default();
            while let Some(msg) = inbox.recv().await {
                match msg {
                    ToWaiter::Hungry(seat, who) => who
                        .send(if forks.take(seat) {
                            Msg::Eat
                        } else {
                            Msg::Think
                        })
                        .await
                        .unwrap(),
                    ToWaiter::Finished(seat) => forks.put_back(seat),
                }
            }
        });
        for seat in 0..PHILOSOPHERS {
            tokio::spawn(philosopher(seat, waiter.clone(), n, done));
        }
        done.wait().await
    }
}

pub(super) mod banking {
    use super::*;

    enum Msg {
        Transfer(i64, Sender<Msg>, Sender<()>),
        Deposit(i64, oneshot::Sender<i64>),
    }

    fn account() -> Sender<Msg> {
        let (account, mut inbox) = channel();
        let mut balance = 0;
        tokio::spawn(async move {
            while let Some(msg) = inbox.recv().await {
                match msg {
                    Msg::Transfer(amount, to, teller) => {
                        balance -= amount;
                        ask(&to, |reply| Msg::Deposit(amount, reply)).await;
                        teller.send(()).await.unwrap();
                    }
                    Msg::Deposit(amount, reply) => {
                        balance += amount;
                        reply.send(balance).unwrap();
                    }
                }
            }
        });
        account
    }

    pub(crate) async fn run(n: u64) -> u64 {
        let accounts: Vec<_> = (0..ACCOUNTS).map(|_| account()).collect();
        let teller = tokio::spawn(async move {
            let (myself, mut inbox) = channel();
            let mut random = Random(1);
            for count in batches(n) {
                for _ in 0..count {
                    let (from, to, amount) = random.transfer();
                    accounts[from]
                        .send(Msg::Transfer(amount, accounts[to].clone(), myself.clone()))
                        .await
                        .unwrap();
                }
                for _ in 0..count {
                    inbox.recv().await.unwrap();
                }
            }
            accounts
        });
        let mut sum = 0;
        for (number, account) in teller.await.unwrap().iter().enumerate() {
            sum += number as i64 * ask(account, |reply| Msg::Deposit(0, reply)).await;
        }
        sum as u64
    }
}
