//! Messages for entities that aren't here: one after the other for each range, so that each sender's stay in order.
//!
//! Whoever has the turn first sends what an entity of this node had accepted and could not handle any more, then its own message. Nobody keeps the turn while
//! there is no owner, or while an entity of this node has no room.

use std::collections::VecDeque;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::{MutexGuard, watch};
use tokio::time::{Instant, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef, RemoteTellError};
use treewarden_entities::ShardId;
use treewarden_entities::plumbing::{Elsewhere, Letter, ReplyGuard, Session, Telling, Undelivered};
use treewarden_runtime::{MessageContext, TellError};

use super::letter::{Order, ToDoor};
use super::{Part, RemoteKey};
use crate::holdings::Stage;
use crate::route::{Next, Route};
use crate::session::Expiry;
use crate::table::{Owner, Range};

/// How long an old owner may take to say that nothing is under way to it. Beyond that order is lost, and not the message.
const SETTLE_MAX: Duration = Duration::from_secs(5);
/// After a link was lost. A new table ends the pause.
const PAUSE: Duration = Duration::from_millis(50);

/// The way of the messages for one range.
pub(super) struct SendQueue<K, M> {
    /// Whoever sends has it.
    pub(super) turn: tokio::sync::Mutex<Turn<K, M>>,
    /// Messages that had been accepted here. They go first.
    pub(super) left: Mutex<VecDeque<Letter<K, M>>>,
}

impl<K, M> Default for SendQueue<K, M> {
    fn default() -> Self {
        Self {
            turn: tokio::sync::Mutex::new(Turn {
                route: Route::default(),
                target: None,
            }),
            left: Mutex::default(),
        }
    }
}

pub(super) struct Turn<K, M> {
    pub(super) route: Route,
    target: Option<Target<K, M>>,
}

struct Target<K, M> {
    owner: Owner,
    door: RemoteRef<ToDoor<K, M>>,
    /// By which table, and for which [changes](Part::changed) it was right.
    version: u64,
    changes: u64,
}

/// What came of one attempt.
enum Attempt<K, M> {
    Done(Result<(), TellError<M>>),
    /// Its range is open here.
    Here(Letter<K, M>),
    /// Nobody can take it now.
    Later(Letter<K, M>),
}

/// Who has a message to [forward](Part::forward).
#[derive(Clone, Copy)]
pub(super) enum Sender {
    /// Somebody of this node.
    Local,
    /// The door of its range. Whoever sent it here knew the table of this version.
    Door { seen: u64 },
}

/// What became of a message that was to be forwarded.
pub(super) enum Forwarded<K, M> {
    Sent,
    /// Its range is open here.
    Here(Letter<K, M>),
    /// The door [must not wait](Part::must_not_wait) with it.
    Early(Letter<K, M>),
}

/// How the entities of this node reach the others. Weak, because the entities are what the part has.
pub(crate) struct Way<K, M>(pub(crate) Weak<Part<K, M>>);

impl<K: RemoteKey, M: RemoteMessage> Elsewhere<K, M> for Way<K, M> {
    fn tell(&self, letter: Letter<K, M>) -> Telling<'_, M> {
        Box::pin(async move {
            match self.0.upgrade() {
                Some(part) => part.send(letter).await,
                None => Err(TellError::Gone(letter.message)),
            }
        })
    }

    fn tell_at_once(&self, shard: ShardId, letter: Letter<K, M>) -> Result<(), Letter<K, M>> {
        match self.0.upgrade() {
            Some(part) => part.send_at_once(Range::of(shard), letter),
            None => Err(letter),
        }
    }

    fn try_tell(&self, letter: Letter<K, M>) -> Result<(), TellError<M>> {
        match self.0.upgrade() {
            Some(part) => part.try_send(letter),
            None => Err(TellError::Gone(letter.message)),
        }
    }

    fn hand_over(&self, shard: ShardId, letters: Vec<Letter<K, M>>) {
        if let Some(part) = self.0.upgrade() {
            part.keep_for_next(Range::of(shard), letters);
        }
    }

    fn opened(&self, shard: ShardId) -> Vec<Letter<K, M>> {
        let part = self.0.upgrade();
        part.map_or_else(Vec::new, |part| part.left_for(shard))
    }

    fn session(&self) -> Option<Arc<dyn Session>> {
        let part = self.0.upgrade();
        Some(
            part.map_or_else(Arc::default, |part| part.space.expiry.locked().clone())
                as Arc<Expiry>,
        )
    }
}

impl<K: RemoteKey, M: RemoteMessage> Part<K, M> {
    /// Something has changed that decides where messages go.
    pub(super) fn changed(&self) {
        self.changes.fetch_add(1, Ordering::Release);
        self.news.send_replace(());
    }

    /// Sends a message to the owner of its range, who may be this node by now.
    async fn send(&self, mut letter: Letter<K, M>) -> Result<(), TellError<M>> {
        let range = Range::of(ShardId::of(&letter.key));
        while let Forwarded::Here(for_here) = self.forward(range, letter, Sender::Local).await? {
            match self.shards().deliver(for_here).await {
                Ok(()) => break,
                Err(Undelivered::Refused(error)) => return Err(error),
                Err(Undelivered::NotHere(back)) => letter = back,
            }
        }
        Ok(())
    }

    /// The same, but hands the message back if that is this node.
    pub(super) async fn forward(
        &self,
        range: Range,
        mut letter: Letter<K, M>,
        sender: Sender,
    ) -> Result<Forwarded<K, M>, TellError<M>> {
        let (is_door, seen) = match sender {
            Sender::Local => (false, 0),
            Sender::Door { seen } => (true, seen),
        };
        let patience = Instant::now() + self.space.config.patience;
        let own = letter.travelling.get().and_then(MessageContext::deadline);
        let deadline = own.map_or(patience, |own| own.min(patience));
        let mut news: Option<watch::Receiver<()>> = None;
        loop {
            let Ok(mut turn) = timeout_at(deadline, self.line(range).turn.lock()).await else {
                return Err(TellError::Full(letter.message));
            };
            if self.send_left(range, &mut turn).await {
                match self.attempt(range, &mut turn, letter, seen).await {
                    Attempt::Done(result) => return result.map(|()| Forwarded::Sent),
                    Attempt::Here(letter) => return Ok(Forwarded::Here(letter)),
                    Attempt::Later(back) => letter = back,
                }
            }
            drop(turn);
            if is_door && self.must_not_wait(range) {
                return Ok(Forwarded::Early(letter));
            }
            // From now on no change is missed; the one that came just now neither.
            let Some(news) = &mut news else {
                news = Some(self.news.subscribe());
                continue;
            };
            let now = Instant::now();
            if now >= deadline {
                self.counts.unowned.fetch_add(1, Ordering::Relaxed);
                return Err(TellError::Stopped(letter.message));
            }
            // Whether something has changed or not, it's tried again.
            let _ = timeout_at(deadline.min(now + PAUSE), news.changed()).await;
        }
    }

    /// Whether a door that waited for this range could keep it from coming: this node's request for it is behind messages at another door, which wait for
    /// room at this one, or for the word that those before them have arrived.
    pub(super) fn must_not_wait(&self, range: Range) -> bool {
        matches!(self.stage(range), Stage::Taken(_))
            && self.space.table().place(range).is_rerouted()
    }

    /// Sends what entities of this node had accepted. False: nobody can take it now.
    async fn send_left(&self, range: Range, turn: &mut Turn<K, M>) -> bool {
        let left = &self.line(range).left;
        while !left.locked().is_empty() {
            // What is being closed adds to it.
            if matches!(self.stage(range), Stage::Closing(_) | Stage::Taken(_)) {
                return false;
            }
            let Some(letter) = left.locked().pop_front() else {
                break;
            };
            let sent = match self.attempt(range, turn, letter, 0).await {
                Attempt::Done(result) => result.map_err(Undelivered::Refused),
                Attempt::Here(letter) => self.shards().deliver_accepted(letter).await,
                Attempt::Later(letter) => Err(Undelivered::NotHere(letter)),
            };
            match sent {
                Ok(()) => {}
                Err(Undelivered::Refused(_)) => {
                    self.counts.lost.fetch_add(1, Ordering::Relaxed);
                }
                Err(Undelivered::NotHere(letter)) => {
                    left.locked().push_front(letter);
                    return false;
                }
            }
        }
        true
    }

    /// Where messages for a range go now.
    fn next(&self, range: Range, route: &mut Route, seen: u64) -> (Next, u64) {
        let stage = self.stage(range);
        let table = self.space.table();
        if table.version() < seen && !matches!(stage, Stage::Open(_)) {
            return (Next::Wait, seen);
        }
        let session = self.space.session();
        let next = match route.next(table.place(range), session.as_ref(), stage) {
            // It had the range in an earlier session.
            Next::To(owner) if owner.node.name == self.space.name => Next::Wait,
            next => next,
        };
        (next, table.version())
    }

    async fn attempt(
        &self,
        range: Range,
        turn: &mut Turn<K, M>,
        letter: Letter<K, M>,
        seen: u64,
    ) -> Attempt<K, M> {
        loop {
            let changes = self.changes.load(Ordering::Acquire);
            let is_known =
                |target: &Target<K, M>| target.changes == changes && target.version >= seen;
            if turn.target.as_ref().is_some_and(is_known) {
                return self.tell(range, turn, letter).await;
            }
            let (next, version) = self.next(range, &mut turn.route, seen);
            match next {
                Next::Wait => return Attempt::Later(letter),
                Next::Here if self.shards().is_open(ShardId::of(&letter.key)) => {
                    return Attempt::Here(letter);
                }
                Next::Here => {
                    self.open_again(range).await;
                    return Attempt::Later(letter);
                }
                Next::Settle(old) => self.settle(range, turn, &old, &self.space.name).await,
                Next::To(owner) => {
                    self.aim(range, turn, owner, version, changes);
                    return self.tell(range, turn, letter).await;
                }
            }
        }
    }

    /// Messages go to this owner until something changes.
    fn aim(&self, range: Range, turn: &mut Turn<K, M>, owner: Owner, version: u64, changes: u64) {
        let before = turn.target.take().filter(|target| target.owner == owner);
        let door = match before {
            Some(target) => target.door,
            None => self.door(&owner, range),
        };
        turn.target = Some(Target {
            owner,
            door,
            version,
            changes,
        });
    }

    /// Sends a message where the one before went, if nothing has changed since, nobody is before it, and the link has room.
    fn send_at_once(&self, range: Range, letter: Letter<K, M>) -> Result<(), Letter<K, M>> {
        // A link that has no room does not hand a context back.
        if letter.travelling.get().is_some() {
            return Err(letter);
        }
        let Some(mut turn) = self.free_turn(range) else {
            return Err(letter);
        };
        let Turn { route, target } = &mut *turn;
        let changes = self.changes.load(Ordering::Acquire);
        let Some(target) = target.as_ref().filter(|target| target.changes == changes) else {
            return Err(letter);
        };
        let (
            seen,
            Letter {
                key,
                message,
                guard,
                ..
            },
        ) = (target.version, letter);
        match target.door.try_tell(ToDoor::Letter {
            seen,
            key,
            message,
            guard,
        }) {
            Ok(()) => {
                route.sent(&target.owner);
                self.counts.sent.fetch_add(1, Ordering::Relaxed);
                Ok(())
            }
            Err(error) => Err(handed_back(error)),
        }
    }

    /// The turn of a range, if no message is before one that comes now.
    fn free_turn(&self, range: Range) -> Option<MutexGuard<'_, Turn<K, M>>> {
        let line = self.line(range);
        let turn = line.turn.try_lock().ok()?;
        let is_first = line.left.locked().is_empty();
        is_first.then_some(turn)
    }

    async fn tell(
        &self,
        range: Range,
        turn: &mut Turn<K, M>,
        letter: Letter<K, M>,
    ) -> Attempt<K, M> {
        let Turn { route, target } = turn;
        let target = target.as_ref().expect("it was chosen just now");
        let Letter {
            key,
            message,
            travelling,
            guard,
            ..
        } = letter;
        let (seen, context) = (target.version, travelling.into_context());
        let message = ToDoor::Letter {
            seen,
            key,
            message,
            guard,
        };
        // Also if this future is dropped: the message may be on its way by then.
        route.sent(&target.owner);
        let mut telling = match &context {
            Some(context) => target.door.tell_with(message, context.clone()),
            None => target.door.tell(message),
        };
        let told = tokio::select! {
            biased;
            told = &mut telling => told,
            // It would wait for somebody who will never take it.
            () = self.space.until_elsewhere(range, &target.owner) => match telling.cancel() {
                Some(message) => Err(RemoteTellError::Disconnected(message)),
                None => Ok(()),
            },
        };
        let error = match told {
            Ok(()) => {
                self.counts.sent.fetch_add(1, Ordering::Relaxed);
                return Attempt::Done(Ok(()));
            }
            Err(error) => error,
        };
        match refused(error) {
            Ok(result) => {
                tracing::warn!(kind = self.name(), %range, "a message can't go to the node of its entity: {result}");
                Attempt::Done(Err(result))
            }
            Err(mut letter) => {
                letter.travelling = context.into();
                Attempt::Later(letter)
            }
        }
    }

    /// Waits until an owner has what this node sent to it, or passed it on. `asker`: who wants to know.
    async fn settle(&self, range: Range, turn: &mut Turn<K, M>, old: &Owner, asker: &NodeName) {
        let door = self.door(old, range);
        let settle = |reply| {
            let asker = asker.clone();
            ToDoor::Order(Order::Settle { asker, reply })
        };
        // Not in the time of the message that happens to be handled.
        let ask = door.ask(settle).context(MessageContext::new());
        if let Err(error) = ask.timeout(SETTLE_MAX).await {
            tracing::debug!(kind = self.name(), %range, %old, %error, "an old owner didn't say whether it has all messages");
        }
        turn.route.settled();
        turn.target = None;
    }

    /// The same for all that went to somebody, who may be this one's old owner. For doors, and for whoever takes the range.
    pub(super) async fn settle_line(&self, range: Range, but: &[Owner], asker: &NodeName) {
        let mut turn = self.line(range).turn.lock().await;
        // What can't go now has no place in any order.
        self.send_left(range, &mut turn).await;
        // What was passed on to the asker itself it has to see to: it may wait for this answer before it takes anything.
        let is_asked = |told: &&Owner| !but.contains(told) && told.node.name != *asker;
        if let Some(told) = turn.route.told().filter(is_asked).cloned() {
            self.settle(range, &mut turn, &told, asker).await;
        }
    }

    /// The same for all that went to one node, which is about to leave.
    pub(super) async fn settle_with(&self, node: &str) {
        let settling = Range::all().map(|range| async move {
            let mut turn = self.line(range).turn.lock().await;
            let told = turn.route.told();
            let told = told.filter(|told| told.node.name.as_str() == node);
            if let Some(told) = told.cloned() {
                self.settle(range, &mut turn, &told, &self.space.name).await;
            }
        });
        // At once: there can be many, and the node waits.
        join_all(settling).await;
    }

    fn try_send(&self, letter: Letter<K, M>) -> Result<(), TellError<M>> {
        let range = Range::of(ShardId::of(&letter.key));
        let Some(mut turn) = self.free_turn(range) else {
            return Err(TellError::Full(letter.message));
        };
        let changes = self.changes.load(Ordering::Acquire);
        if turn
            .target
            .as_ref()
            .is_none_or(|target| target.changes != changes)
        {
            match self.next(range, &mut turn.route, 0) {
                (Next::To(owner), version) => self.aim(range, &mut turn, owner, version, changes),
                (Next::Here, _) => {
                    let delivered = self.shards().try_deliver(letter);
                    return delivered.map_err(|error| match error {
                        Undelivered::Refused(error) => error,
                        Undelivered::NotHere(letter) => TellError::Full(letter.message),
                    });
                }
                (Next::Wait | Next::Settle(_), _) => return Err(TellError::Full(letter.message)),
            }
        }
        let Turn { route, target } = &mut *turn;
        let Target {
            owner,
            door,
            version,
            ..
        } = target.as_ref().expect("it was chosen just now");
        let (key, message, context) = letter.into_parts();
        let (seen, guard) = (*version, ReplyGuard::default());
        let message = ToDoor::Letter {
            seen,
            key,
            message,
            guard,
        };
        let told = match context {
            Some(context) => door.try_tell_with(message, context),
            None => door.try_tell(message),
        };
        match told {
            Ok(()) => {
                route.sent(owner);
                self.counts.sent.fetch_add(1, Ordering::Relaxed);
                Ok(())
            }
            Err(error) => {
                let is_full = matches!(error, RemoteTellError::Full(_));
                Err(
                    refused(error).unwrap_or_else(|Letter { message, .. }| match is_full {
                        true => TellError::Full(message),
                        false => TellError::Stopped(message),
                    }),
                )
            }
        }
    }

    /// Messages that entities of this node had accepted when their shard was closed.
    fn keep_for_next(&self, range: Range, letters: Vec<Letter<K, M>>) {
        if letters.is_empty() {
            return;
        }
        self.line(range).left.locked().extend(letters);
        if !matches!(self.stage(range), Stage::Closing(_)) {
            self.pass_on_left(range);
        }
    }

    /// Sends them as soon as somebody can take them, also if nobody here sends anything.
    pub(super) fn pass_on_left(&self, range: Range) {
        if self.line(range).left.locked().is_empty() {
            return;
        }
        let part: Arc<Self> = self.myself();
        tokio::spawn(async move {
            let deadline = Instant::now() + part.space.config.patience;
            while Instant::now() < deadline {
                let mut news = part.news.subscribe();
                let mut turn = part.line(range).turn.lock().await;
                if part.send_left(range, &mut turn).await {
                    return;
                }
                drop(turn);
                let _ = tokio::time::timeout(PAUSE, news.changed()).await;
            }
            let lost = std::mem::take(&mut *part.line(range).left.locked()).len() as u64;
            part.counts.lost.fetch_add(lost, Ordering::Relaxed);
            tracing::warn!(kind = part.name(), %range, lost, "messages that an entity had accepted found no next owner in time");
        });
    }

    pub(super) fn line(&self, range: Range) -> &SendQueue<K, M> {
        &self.lines[range.index()]
    }

    pub(super) fn stage(&self, range: Range) -> Stage {
        self.holdings.locked().stage(range)
    }

    pub(super) fn door(&self, owner: &Owner, range: Range) -> RemoteRef<ToDoor<K, M>> {
        self.space.node.remote(&owner.node, &self.door_name(range))
    }
}

/// The error for whoever told a message that can go nowhere. `Err`: it can go later, or elsewhere.
fn refused<K, M>(error: RemoteTellError<ToDoor<K, M>>) -> Result<TellError<M>, Letter<K, M>> {
    let is_too_long = matches!(
        error,
        RemoteTellError::TooLarge { .. } | RemoteTellError::Unencodable { .. }
    );
    let is_over = matches!(error, RemoteTellError::ShutDown(_));
    let letter = handed_back(error);
    match (is_too_long, is_over) {
        (true, _) => Ok(TellError::TooHeavy(letter.message)),
        (_, true) => Ok(TellError::Gone(letter.message)),
        _ => Err(letter),
    }
}

fn handed_back<K, M>(error: RemoteTellError<ToDoor<K, M>>) -> Letter<K, M> {
    let ToDoor::Letter {
        key,
        message,
        guard,
        ..
    } = error.into_message()
    else {
        unreachable!("what comes back is what was sent");
    };
    Letter::new(key, message, None).guarded(guard)
}
