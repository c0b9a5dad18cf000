//! Random programs of actors with small mailboxes, which wait for each other in every way.

use std::{
    collections::HashMap,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use treewarden_base::random::Random;
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Mailbox, Reply, Router, Routing, SpawnOptions, System,
};
use treewarden_test_support::seeds::seeds;

#[derive(Default)]
struct World {
    peers: OnceLock<Vec<ActorRef<Token>>>,
    sent: AtomicU64,
    handled: AtomicU64,
}

/// A message whose handler sends further tokens, until they have no hops left.
struct Token {
    hops: u64,
    /// The place of the token among those that its sender's handlers have sent.
    order: Option<Order>,
    reply: Option<Reply<()>>,
}

#[derive(Clone, Copy)]
struct Order {
    sender: usize,
    number: u64,
}

struct Peer {
    index: usize,
    world: Arc<World>,
    random: Random,
    sent: u64,
    last_of_sender: HashMap<usize, u64>,
}

impl Peer {
    async fn send(&mut self, hops: u64, cx: &mut Context<Self>) -> Result<(), Failure> {
        let world = self.world.clone();
        let peers = world.peers.get().unwrap();
        let index = (self.index + 1 + self.random.below(peers.len() - 1)) % peers.len();
        let target = peers[index].clone();
        world.sent.fetch_add(1, Ordering::Relaxed);

        self.sent += 1;
        let order = Some(Order {
            sender: self.index,
            number: self.sent,
        });
        let token = move |order, reply| Token { hops, order, reply };
        // Asks run only upward, because nothing can end a cycle that consists of asks alone.
        let may_ask = index > self.index;
        match self.random.below(6) {
            0 if may_ask => target.ask(|reply| token(order, Some(reply))).await?,
            1 if may_ask => {
                let ask =
                    async move { target.ask(|reply| token(None, Some(reply))).await.unwrap() };
                cx.spawn(ask).await;
            }
            2 => {
                cx.spawn(async move { target.tell(token(None, None)).await.unwrap() })
                    .await;
            }
            3 => {
                let router = Router::new(Routing::RoundRobin);
                router.add(target);
                router.tell(token(order, None)).await?;
            }
            _ => target.tell(token(order, None)).await?,
        }
        Ok(())
    }
}

impl Actor for Peer {
    type Msg = Token;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.set_tasks_max(1 + self.random.below(3));
        Ok(())
    }

    async fn handle(&mut self, token: Token, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(Order { sender, number }) = token.order {
            assert!(self.last_of_sender.insert(sender, number) < Some(number));
        }
        if self.random.one_in(20) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        if token.hops > 0 {
            for _ in 0..self.random.below(6) {
                self.send(token.hops - 1, cx).await?;
            }
        }

        if let Some(reply) = token.reply {
            reply.send(());
        }
        self.world.handled.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn random_programs_handle_every_message_in_order_within_a_minute() {
    for seed in seeds(60) {
        let mut random = Random::new(seed);
        let system = System::new("test");
        let world = Arc::new(World::default());
        let peers = (0..2 + random.below(5)).map(|index| {
            let mut mailbox = Mailbox::bounded(1 + random.below(4));
            if random.one_in(3) {
                // A weighed mailbox has another implementation.
                mailbox = mailbox.weigh(1 << 30, |_: &Token| 1);
            }
            let peer = Peer {
                index,
                world: world.clone(),
                random: Random::new(random.next_u64()),
                sent: 0,
                last_of_sender: HashMap::new(),
            };
            system
                .spawn_with(SpawnOptions::new().mailbox(mailbox), peer)
                .unwrap()
        });
        let peers = world.peers.get_or_init(|| peers.collect());

        for peer in peers {
            world.sent.fetch_add(1, Ordering::Relaxed);
            let token = Token {
                hops: 4,
                order: None,
                reply: None,
            };
            peer.try_tell(token).unwrap();
        }
        tokio::time::sleep(Duration::from_secs(60)).await;

        let handled = world.handled.load(Ordering::Relaxed);
        assert_eq!(handled, world.sent.load(Ordering::Relaxed), "seed {seed}");
        peers.iter().for_each(ActorRef::kill);
    }
}
