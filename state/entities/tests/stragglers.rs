//! A sender is suspended after it has found a shard to be local, and the shard moves in the
//! meantime.

use std::borrow::Cow;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use futures_util::FutureExt;
use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_entities::internal::{Envelope, NotTaken, RemoteShards, Telling};
use treewarden_entities::{Entities, Entity, EntityContext, Key, Kind, ShardId};
use treewarden_runtime::{MessageContext, System, TellError};
use treewarden_supervisor::{Supervisor, Tree};

use crate::common::SECOND;

/// A key that closes its shard when it is cloned, if it holds the entities. A sender clones its key
/// between the shard check and the mailbox.
#[derive(Debug)]
struct OnlyKey(Option<Entities<OnlyKey, u32>>);

impl Clone for OnlyKey {
    fn clone(&self) -> Self {
        if let Some(entities) = &self.0 {
            let shards = entities.shards();
            let closing = shards.close(ShardId::of(&KEY), Instant::now() + SECOND);
            assert!(closing.now_or_never().is_none());
        }
        Self(None)
    }
}

impl PartialEq for OnlyKey {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for OnlyKey {}

impl Key for OnlyKey {
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
        read(b"only")
    }

    fn text(&self) -> Cow<'_, str> {
        "only".into()
    }
}

const KEY: OnlyKey = OnlyKey(None);

struct Sink;

impl Entity for Sink {
    type Key = OnlyKey;
    type Msg = u32;
    type Error = Infallible;

    async fn handle(&mut self, _: u32, _: &mut EntityContext<Self>) -> Result<(), Infallible> {
        Ok(())
    }
}

/// The next owner, which has the shard as soon as it has left, and accepts every message.
#[derive(Default)]
struct NextOwner(Mutex<Vec<u32>>);

impl RemoteShards<OnlyKey, u32> for NextOwner {
    fn tell(&self, letter: Envelope<OnlyKey, u32>) -> Telling<'_, u32> {
        Box::pin(async move { self.try_tell(letter) })
    }

    fn tell_at_once(
        &self,
        shard: ShardId,
        letter: Envelope<OnlyKey, u32>,
    ) -> Result<(), Envelope<OnlyKey, u32>> {
        self.hand_over(shard, vec![letter]);
        Ok(())
    }

    fn try_tell(&self, letter: Envelope<OnlyKey, u32>) -> Result<(), TellError<u32>> {
        self.hand_over(ShardId::of(&KEY), vec![letter]);
        Ok(())
    }

    fn hand_over(&self, _: ShardId, letters: Vec<Envelope<OnlyKey, u32>>) {
        let numbers = letters.into_iter().map(|letter| letter.message);
        self.0.lock().unwrap().extend(numbers);
    }
}

#[derive(Clone, Copy, Debug)]
enum How {
    Tell,
    TellWith,
    TryTell,
    Ask,
    /// The path that messages from other nodes take.
    Offer,
}

struct Scene {
    entities: Entities<OnlyKey, u32>,
    next_owner: Arc<NextOwner>,
    _tree: Tree,
}

impl Scene {
    async fn with_the_shard_here() -> Self {
        let next_owner = Arc::new(NextOwner::default());
        let (entities, child) = Kind::new("sinks", |_| Sink).child_with(next_owner.clone());
        let tree = Supervisor::one_for_one("app").child(child);
        let _tree = tree.start(&System::new("test")).await.unwrap();
        let shards = entities.shards();
        let opening = shards.open(ShardId::of(&KEY), Token(1));
        opening.await.unwrap();
        Self {
            entities,
            next_owner,
            _tree,
        }
    }

    async fn send(&self, how: How, key: &OnlyKey, number: u32) {
        let entities = &self.entities;
        match how {
            How::Tell => entities.tell(key, number).await.unwrap(),
            How::TellWith => {
                let context = MessageContext::new();
                entities.tell_with(key, number, context).await.unwrap();
            }
            How::TryTell => {
                if let Err(TellError::Full(number)) = entities.try_tell(key, number) {
                    sleep(SECOND).await;
                    entities.try_tell(key, number).unwrap();
                }
            }
            How::Ask => drop(entities.ask::<(), _>(key, |_| number).await),
            How::Offer => {
                let letter = Envelope::new(KEY, number, None);
                let Err(NotTaken::NotHere(letter)) = entities.shards().offer(letter).await else {
                    panic!("the shard has left");
                };
                self.next_owner.try_tell(letter).unwrap();
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn straggler_is_not_overtaken_by_the_next_message() {
    use How::{Ask, Offer, Tell, TellWith, TryTell};
    let mut overtaken = Vec::new();
    for first in [Tell, TellWith, TryTell, Ask] {
        for second in [Tell, TellWith, TryTell, Ask, Offer] {
            let scene = Scene::with_the_shard_here().await;
            let leaves = OnlyKey(Some(scene.entities.clone()));
            // The host does not run between the two sends.
            let _ = scene.send(first, &leaves, 1).now_or_never();
            scene.send(second, &KEY, 2).await;
            sleep(SECOND).await;
            if *scene.next_owner.0.lock().unwrap() != [1, 2] {
                overtaken.push((first, second));
            }
        }
    }
    assert!(overtaken.is_empty(), "{overtaken:?}");
}

#[tokio::test(start_paused = true)]
async fn forwarded_straggler_does_not_make_try_tell_fail() {
    let scene = Scene::with_the_shard_here().await;
    let leaves = OnlyKey(Some(scene.entities.clone()));
    scene.send(How::Tell, &leaves, 1).await;
    sleep(SECOND).await;
    scene.entities.try_tell(&KEY, 2).unwrap();
    assert_eq!(*scene.next_owner.0.lock().unwrap(), [1, 2]);
}
