//! A randomized test in which entities wait, fail, stop and are passivated while shards move. Each
//! message must have exactly one outcome, and each sender's order must hold.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_base::random::Random;
use treewarden_entities::internal::{Envelope, RemoteShards, Shards, Telling, Undelivered};
use treewarden_entities::{Entity, EntityContext, Kind, ShardId};
use treewarden_runtime::{Failure, MessageContext, Receipt, TellError};
use treewarden_supervisor::Supervisor;
use treewarden_testkit::Env;

/// The handled messages of each key, as sender and number.
type Handled = Arc<Mutex<HashMap<u32, Vec<(u32, u32)>>>>;

struct Erratic {
    key: u32,
    handled: Handled,
    random: Random,
    /// Whether a handler is currently running for each key.
    is_busy: Arc<Mutex<HashMap<u32, bool>>>,
}

struct Msg {
    sender: u32,
    number: u32,
}

impl Entity for Erratic {
    type Key = u32;
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let was_busy = self.is_busy.lock().unwrap().insert(self.key, true);
        assert_ne!(was_busy, Some(true), "one message at a time");
        let line = (msg.sender, msg.number);
        self.handled
            .lock()
            .unwrap()
            .entry(self.key)
            .or_default()
            .push(line);
        let what = self.random.below(100);
        if what < 20 {
            sleep(Duration::from_millis(self.random.up_to(20))).await;
        }
        self.is_busy.lock().unwrap().insert(self.key, false);
        match what {
            90..93 => return Err(Failure::msg("erratic")),
            93..95 => panic!("erratic"),
            95.. => cx.stop(),
            _ => {}
        }
        Ok(())
    }
}

/// Buffers the messages for closed shards, as sharding does.
#[derive(Default)]
struct Away {
    kept: Mutex<HashMap<ShardId, Kept>>,
    shards: OnceLock<Shards<u32, Msg>>,
}

/// The buffered messages of one closed shard.
#[derive(Default)]
struct Kept {
    handed_over: Vec<Envelope<u32, Msg>>,
    told_since: Vec<Envelope<u32, Msg>>,
}

impl Away {
    fn close(&self, shard: ShardId) {
        self.kept.lock().unwrap().insert(shard, Kept::default());
    }
}

impl RemoteShards<u32, Msg> for Away {
    fn tell(&self, letter: Envelope<u32, Msg>) -> Telling<'_, Msg> {
        let shard = ShardId::of(&letter.key);
        match self.kept.lock().unwrap().get_mut(&shard) {
            Some(kept) => {
                kept.told_since.push(letter);
                Box::pin(async { Ok(()) })
            }
            None => Box::pin(async {
                let shards = self.shards.get().expect("they are known");
                match shards.deliver(letter).await {
                    Ok(()) => Ok(()),
                    Err(Undelivered::NotHere(letter)) => self.tell(letter).await,
                    Err(Undelivered::Refused(error)) => panic!("{error}"),
                }
            }),
        }
    }

    fn try_tell(&self, letter: Envelope<u32, Msg>) -> Result<(), TellError<Msg>> {
        Err(TellError::Full(letter.message))
    }

    fn hand_over(&self, shard: ShardId, letters: Vec<Envelope<u32, Msg>>) {
        let mut kept = self.kept.lock().unwrap();
        let kept = kept.get_mut(&shard).expect("it is given up");
        kept.handed_over.extend(letters);
    }

    fn opened(&self, shard: ShardId) -> Vec<Envelope<u32, Msg>> {
        let kept = self.kept.lock().unwrap().remove(&shard).unwrap_or_default();
        kept.handed_over
            .into_iter()
            .chain(kept.told_since)
            .collect()
    }
}

const SENDERS: u32 = 6;
const MESSAGES: u32 = 80;
const KEYS: usize = 8;

async fn run(env: Env) {
    let seed = env.seed();
    let system = env.system().clone();
    let mut random = Random::new(seed);
    let handled = Handled::default();
    let is_busy = Arc::default();
    let away = Arc::new(Away::default());
    let seen = handled.clone();
    let (entities, child) = Kind::new("erratic", move |key: &u32| {
        // Each incarnation gets a different seed.
        let before = seen.lock().unwrap().get(key).map_or(0, Vec::len) as u64;
        Erratic {
            key: *key,
            handled: seen.clone(),
            random: Random::new(seed ^ u64::from(*key) << 32 ^ before),
            is_busy: Arc::clone(&is_busy),
        }
    })
    .hosts(1 << random.below(3))
    .queue(1 + random.below(10))
    .waiting_max(1 + random.below(4))
    .active_max(1 + random.below(8))
    .idle_after(Duration::from_millis(20 + random.up_to(100)))
    .failures_max(1_000_000, Duration::from_secs(1))
    .child_with(away.clone());
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.start(&system).await.unwrap();
    let shards = entities.shards();
    drop(away.shards.set(shards.clone()));
    let all: Vec<_> = (0..KEYS as u32).map(|key| ShardId::of(&key)).collect();
    for shard in &all {
        shards.open(*shard, Token(1)).await.unwrap();
    }

    // Whether each receipt reported its message as handled.
    let told = Arc::new(Mutex::new(Vec::new()));
    let senders: Vec<_> = (0..SENDERS)
        .map(|sender| {
            let entities = entities.clone();
            let told = told.clone();
            let mut random = Random::new(seed ^ (1000 + u64::from(sender)));
            env.spawn(async move {
                for number in 0..MESSAGES {
                    let key = random.below(KEYS) as u32;
                    let told = told.clone();
                    let receipt = Receipt::new(move |handled| told.lock().unwrap().push(handled));
                    let context = MessageContext::new().with_receipt(receipt);
                    let message = Msg { sender, number };
                    entities.tell_with(&key, message, context).await.unwrap();
                    if random.below(10) == 0 {
                        sleep(Duration::from_millis(random.up_to(10))).await;
                    }
                }
            })
        })
        .collect();
    let mut token = 1;
    while !senders.iter().all(|sender| sender.is_finished()) {
        sleep(Duration::from_millis(random.up_to(30))).await;
        let shard = all[random.below(KEYS)];
        away.close(shard);
        let closed = shards
            .close(shard, Instant::now() + Duration::from_secs(10))
            .await;
        assert_eq!(closed.cut_off, 0);
        sleep(Duration::from_millis(random.up_to(10))).await;
        token += 1;
        shards.open(shard, Token(token)).await.unwrap();
    }
    for sender in senders {
        sender.await.unwrap();
    }
    assert!(tree.shutdown().await.is_clean());

    let all = (SENDERS * MESSAGES) as usize;
    let handled = handled.lock().unwrap();
    let mut fates: Vec<_> = handled.values().flatten().copied().collect();
    assert_eq!(fates.len(), all, "each was handled");
    fates.sort_unstable();
    fates.dedup();
    assert_eq!(fates.len(), all, "and once");
    for (key, lines) in &*handled {
        for sender in 0..SENDERS {
            let numbers = lines.iter().filter(|line| line.0 == sender);
            assert!(
                numbers.is_sorted(),
                "{key} had those of {sender} in another order"
            );
        }
    }
    assert_eq!(
        told.lock().unwrap().len(),
        all,
        "each receipt was told once"
    );
    let dead = system.dead_letters();
    assert_eq!(dead.total(), 0, "{dead:?}");
}

#[test]
fn each_message_has_one_outcome_and_sender_order_holds() {
    treewarden_testkit::run(10, run);
}
