//! The application's handle to an agent, and its subscriptions.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::broadcast::error::{RecvError, TryRecvError};
use tokio::sync::{broadcast, mpsc, oneshot, watch};
use treewarden_base::task;

use super::error::AgentCallError;
use super::run::Command;
use super::socket::SocketsGuard;
use super::view::{SharedView, View, lock};
use crate::datagram::{Key, Refusals};
use crate::swim::{
    Candidacy, Event, Machine, MemberInfo, Metadata, MetadataError, NodeId, NodeName, Notice,
    State, Stats,
};

/// The counters of an agent. They never decrease.
///
#[doc = include_str!("counters.md")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AgentStats {
    /// The counters of the membership state machine.
    pub membership: Stats,
    /// Datagrams that were rejected before they reached the state machine.
    pub refusals: Refusals,
    /// Datagrams that could not be sent.
    pub send_errors: u64,
    /// Errors while receiving datagrams.
    pub receive_errors: u64,
    /// Incoming gossip streams that failed: the peer was not a member or used another key, the
    /// connection broke, or too many were open.
    pub streams_refused: u64,
    /// Seed names that could not be resolved, seed files that could not be read, and invalid
    /// entries in them. Each attempt is counted.
    pub seeds_failed: u64,
}

/// A handle to a running agent. It is cheap to clone.
///
/// Dropping the last handle stops the agent without leaving the cluster, and immediately releases
/// the ports that [`Agent::start`](super::Agent::start) has opened.
#[derive(Clone, Debug)]
pub struct AgentHandle {
    commands: mpsc::Sender<Command>,
    /// Weak, so that subscriptions end with the task and not with the last handle.
    events: broadcast::WeakSender<Event>,
    notices: broadcast::WeakSender<Notice>,
    view: SharedView,
    /// Serializes the read-modify-write cycles of metadata changes.
    metadata_turn: Arc<tokio::sync::Mutex<()>>,
    addr: SocketAddr,
    sockets: Arc<SocketsGuard>,
}

impl AgentHandle {
    pub(super) fn new(
        commands: mpsc::Sender<Command>,
        events: broadcast::WeakSender<Event>,
        notices: broadcast::WeakSender<Notice>,
        machine: &Machine,
        addr: SocketAddr,
        sockets: SocketsGuard,
    ) -> Self {
        Self {
            commands,
            events,
            notices,
            view: Arc::new(Mutex::new(View::new(machine))),
            metadata_turn: Arc::default(),
            addr,
            sockets: Arc::new(sockets),
        }
    }

    pub(super) fn view(&self) -> SharedView {
        self.view.clone()
    }

    /// Returns the name and boot of this node. The boot changes when the node rejoins.
    pub fn id(&self) -> NodeId {
        lock(&self.view).me.clone()
    }

    /// Returns the address at which other nodes reach this node.
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Returns the state of this node's own boot.
    pub fn state(&self) -> State {
        lock(&self.view).my_state
    }

    /// Returns whether this node was declared down, and its process will never rejoin.
    #[doc(hidden)]
    pub fn stays_down(&self) -> bool {
        lock(&self.view).stays_down
    }

    /// Returns the metadata that this node publishes.
    pub fn metadata(&self) -> Metadata {
        lock(&self.view).my_metadata.clone()
    }

    /// Returns a receiver that is notified when [`metadata`](Self::metadata) changes.
    #[doc(hidden)]
    pub fn metadata_changes(&self) -> watch::Receiver<()> {
        lock(&self.view).my_metadata_changed.subscribe()
    }

    /// Returns a copy of the current view of the other members, sorted by name. It includes members
    /// that are down but not yet forgotten. Use [`member`](Self::member) to look up one without
    /// copying all.
    pub fn members(&self) -> Vec<MemberInfo> {
        lock(&self.view).members().cloned().collect()
    }

    /// Returns the current view of one member.
    pub fn member(&self, name: &str) -> Option<MemberInfo> {
        lock(&self.view).member(name).cloned()
    }

    /// Calls `look` with an iterator over the other members, oldest first, without copying them.
    /// The agent's task cannot update the view until `look` returns.
    #[doc(hidden)]
    pub fn look_by_age<R>(
        &self,
        look: impl FnOnce(&mut dyn Iterator<Item = &MemberInfo>) -> R,
    ) -> R {
        look(&mut lock(&self.view).by_age())
    }

    /// Returns whether the agent has stopped, so that no further event follows.
    #[doc(hidden)]
    pub fn has_stopped(&self) -> bool {
        self.events.strong_count() == 0
    }

    /// Subscribes to future events until the agent stops. A subscriber that falls behind misses the
    /// oldest events, and can query how many.
    pub fn subscribe(&self) -> Events {
        let receiver = match self.events.upgrade() {
            Some(events) => events.subscribe(),
            None => broadcast::channel(1).1, // The agent has stopped: return a closed receiver.
        };
        Events {
            receiver,
            missed: 0,
        }
    }

    /// Broadcasts a small notice to all other members, and returns its number.
    ///
    /// Members receive it through [`notices`](Self::notices) within a few rounds of gossip, which
    /// is about a second in a data center. Delivery is best effort and unordered. Each member
    /// receives a notice once, or never if it was cut off at the time. This suits short-lived
    /// hints, such as a cache invalidation or a new configuration version. A node does not receive
    /// its own notices.
    ///
    /// A notice replaces a queued one with the same `name`, unless the name is empty. A name has at
    /// most [`NOTICE_NAME_BYTES_MAX`](crate::swim::NOTICE_NAME_BYTES_MAX) bytes, and a payload at
    /// most [`NOTICE_BYTES_MAX`](crate::swim::NOTICE_BYTES_MAX). Members whose protocol version has
    /// no notices do not receive them.
    ///
    /// ```
    /// # use treewarden_membership::agent::{Agent, AgentConfig, AgentHandle, AgentCallError, Preset, Seed};
    /// # use treewarden_membership::datagram::Key;
    /// # async fn start(node: &str, seeds: Vec<Seed>) -> AgentHandle {
    /// #     let bind = ([127, 0, 0, 1], 0).into();
    /// #     let mut config = AgentConfig::new("c", node, bind, Key::from_bytes([1; 32]), Preset::Local);
    /// #     config.seeds = seeds;
    /// #     Agent::start(config).await.unwrap()
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), AgentCallError> {
    /// # let one = start("one", Vec::new()).await;
    /// # let other = start("other", vec![Seed::Addr(one.addr())]).await;
    /// let mut notices = other.notices();
    /// one.post("config", b"version 7").await?;
    /// let heard = notices.next().await.expect("the agent runs");
    /// assert_eq!(heard.origin, one.id());
    /// assert_eq!((&*heard.name, &*heard.payload), ("config", &b"version 7"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], nothing was posted. Retry later after
    /// [`NoticeError::TooManyWaiting`](crate::swim::NoticeError::TooManyWaiting).
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the notice may or may not have been posted.
    pub async fn post(&self, name: &str, payload: &[u8]) -> Result<u64, AgentCallError> {
        let name = name.to_owned();
        let payload = payload.to_vec();
        self.call(|reply| Command::Post(name, payload, reply))
            .await?
    }

    /// Subscribes to future notices from other members until the agent stops.
    ///
    /// Notices have a separate queue, so they cannot displace membership events. A subscriber that
    /// falls behind misses the oldest notices, can query how many, and does not delay other
    /// subscribers.
    pub fn notices(&self) -> Notices {
        let receiver = match self.notices.upgrade() {
            Some(notices) => notices.subscribe(),
            None => broadcast::channel(1).1, // The agent has stopped: return a closed receiver.
        };
        Notices {
            receiver,
            missed: 0,
        }
    }

    /// Replaces the metadata that this node publishes.
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], the old metadata stays in effect.
    pub async fn set_metadata(&self, metadata: Metadata) -> Result<(), AgentCallError> {
        self.change_metadata(|old| *old = metadata).await
    }

    /// Modifies the metadata that this node publishes. Concurrent changes are applied one after the
    /// other, so none is lost.
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], the old metadata stays in effect.
    pub async fn change_metadata(
        &self,
        change: impl FnOnce(&mut Metadata),
    ) -> Result<(), AgentCallError> {
        // The caller may stop polling this future without dropping it. It therefore never waits for
        // the turn, and hands it to the driver in the poll that has taken it.
        let (slot, turn) = loop {
            let slot = self.commands.reserve().await;
            let slot = slot.map_err(|_| AgentCallError::Stopped)?;
            if let Ok(turn) = self.metadata_turn.clone().try_lock_owned() {
                break (slot, turn);
            }

            // The driver handles commands in order, so this one follows the change that has the turn.
            drop(slot);
            self.call(Command::Stats).await?;
        };

        let mut metadata = self.metadata();
        change(&mut metadata);
        let (reply, answer) = oneshot::channel();
        slot.send(Command::SetMetadata(metadata, turn, reply));
        self.wait_for_reply(answer).await?
    }

    /// Declares the current process of a member permanently down.
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], nothing has changed.
    pub async fn down(&self, member: &NodeName) -> Result<(), AgentCallError> {
        self.call(|reply| Command::Down(member.clone(), reply))
            .await?
    }

    /// Leaves the cluster, waits until the leave has been gossiped, and stops the agent.
    ///
    /// # Errors
    ///
    /// Returns an [`AgentCallError`] if the node has already left, stopped or been declared down.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the node still leaves, as long as a handle exists.
    pub async fn leave(&self) -> Result<(), AgentCallError> {
        self.call(Command::Leave).await?
    }

    /// Stops the agent without leaving. Other members will find this node unreachable.
    pub async fn shutdown(&self) {
        if self.commands.send(Command::Shutdown).await.is_ok() {
            self.commands.closed().await;
        }
    }

    /// Stops the agent and closes its sockets immediately, whichever other handles exist.
    #[doc(hidden)]
    pub fn abort(&self) {
        self.sockets.0.close();
    }

    /// Adds a key with which incoming datagrams are accepted.
    ///
    /// # Errors
    ///
    /// See [`AgentCallError`].
    pub async fn add_key(&self, key: Key) -> Result<(), AgentCallError> {
        self.call(|reply| Command::AddKey(key, reply)).await?
    }

    /// Encrypts outgoing datagrams with `key`. Add the key on this and all other nodes first.
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], the previous key stays in use.
    pub async fn use_key(&self, key: Key) -> Result<(), AgentCallError> {
        self.call(|reply| Command::UseKey(key, reply)).await?
    }

    /// Stops accepting datagrams that are encrypted with `key`.
    ///
    /// # Errors
    ///
    /// After an [`AgentCallError`], the key stays in the keyring.
    pub async fn remove_key(&self, key: Key) -> Result<(), AgentCallError> {
        self.call(|reply| Command::RemoveKey(key, reply)).await?
    }

    /// Returns how much longer this node is in contact with a quorum. See [`Machine::contact_left`].
    /// Returns `None` if the agent has stopped.
    #[doc(hidden)]
    pub async fn contact_left(&self, within: Duration) -> Option<Duration> {
        let asked = self.call(|reply| Command::ContactLeft(within, reply)).await;
        asked.ok().flatten()
    }

    /// Returns whether this node is [in contact](Self::contact_left) with a quorum.
    #[doc(hidden)]
    pub async fn is_in_touch(&self, within: Duration) -> bool {
        self.contact_left(within).await.is_some()
    }

    /// See [`Machine::has_lost_contact`].
    #[doc(hidden)]
    pub fn has_lost_contact(&self) -> bool {
        lock(&self.view).has_lost_contact
    }

    /// See [`Machine::has_quorum_of_seeds`].
    #[doc(hidden)]
    pub fn has_quorum_of_seeds(&self) -> bool {
        lock(&self.view).has_quorum_of_seeds
    }

    /// Returns whether a majority and `witness` have confirmed within `within` that this node is not
    /// down. Otherwise it pings them, so call it repeatedly.
    #[doc(hidden)]
    pub async fn is_confirmed(&self, within: Duration, witness: Option<NodeId>) -> bool {
        let asked = self.call(|reply| Command::IsConfirmed(within, witness, reply));
        asked.await.unwrap_or(false)
    }

    /// Reports that the boot's host refuses connections. See [`Machine::handle_refused`].
    pub(crate) async fn note_refused(&self, id: NodeId) {
        let _ = self.commands.send(Command::Refused(id)).await; // The agent may have stopped.
    }

    /// Contacts these addresses like resolved seeds. They replace those of the previous call.
    #[doc(hidden)]
    pub async fn contact(&self, addrs: Vec<SocketAddr>) {
        let found = super::seeds::Found {
            addrs,
            ..Default::default()
        };
        let _ = self.commands.send(Command::Seeds(found)).await; // The agent may have stopped.
    }

    /// Returns the greatest singleton epoch that this node knows.
    #[doc(hidden)]
    pub fn epoch_seen(&self) -> u64 {
        lock(&self.view).epoch_seen
    }

    /// Publishes the epoch of a term that starts on this node. See [`Machine::note_epoch`].
    #[doc(hidden)]
    pub async fn note_epoch(&self, epoch: u64) {
        let _ = self.commands.send(Command::Epoch(epoch)).await; // The agent may have stopped.
    }

    /// Publishes the singletons for which this node is a candidate. Each needs a
    /// [reservation](Self::reserve_candidacy).
    #[doc(hidden)]
    pub async fn set_candidacies(&self, all: Vec<Candidacy>) {
        let _ = self.commands.send(Command::Candidacies(all)).await; // The agent may have stopped.
    }

    /// Reserves room for a singleton's candidacy in this node's record, until the result and its clones
    /// are dropped. The metadata cannot grow into that room.
    ///
    /// # Errors
    ///
    /// Returns [`MetadataError::TooLarge`] if the record is full.
    #[doc(hidden)]
    pub fn reserve_candidacy(&self, singleton: u32) -> Result<Arc<()>, MetadataError> {
        lock(&self.view).reserve_candidacy(singleton)
    }

    /// Returns the [counters](Self::stats) as of the agent's last step, without waiting for it.
    #[doc(hidden)]
    pub fn latest_stats(&self) -> AgentStats {
        lock(&self.view).stats
    }

    /// Returns whether this boot has ever known another member.
    #[doc(hidden)]
    pub fn has_met_a_member(&self) -> bool {
        lock(&self.view).has_met_a_member
    }

    /// Returns the agent's counters.
    ///
    /// # Errors
    ///
    /// Returns [`AgentCallError::Stopped`] if the agent has stopped.
    pub async fn stats(&self) -> Result<AgentStats, AgentCallError> {
        self.call(Command::Stats).await
    }

    async fn call<R>(
        &self,
        command: impl FnOnce(oneshot::Sender<R>) -> Command,
    ) -> Result<R, AgentCallError> {
        let (reply, answer) = oneshot::channel();
        self.commands
            .send(command(reply))
            .await
            .map_err(|_| AgentCallError::Stopped)?;
        self.wait_for_reply(answer).await
    }

    /// Waits until the driver has replied to a queued command, or has stopped.
    async fn wait_for_reply<R>(&self, answer: oneshot::Receiver<R>) -> Result<R, AgentCallError> {
        let reply = task::reply_unless_closed(answer, self.commands.closed()).await;
        reply.ok_or(AgentCallError::Stopped)
    }
}

/// A subscription to membership events. Drop it to unsubscribe.
#[derive(Debug)]
pub struct Events {
    receiver: broadcast::Receiver<Event>,
    missed: u64,
}

impl Events {
    /// Returns the next event, or `None` when the agent has stopped. Cancel safe.
    ///
    /// If the subscriber has fallen behind, [`missed`](Self::missed) increases, and it continues
    /// with the oldest remaining event. A subscriber that maintains its own view should then read
    /// [`AgentHandle::members`] again.
    pub async fn next(&mut self) -> Option<Event> {
        next(&mut self.receiver, &mut self.missed).await
    }

    /// Returns how many events this subscriber has missed.
    pub fn missed(&self) -> u64 {
        self.missed
    }

    /// Discards the queued events. Call it before reading the whole view, which reflects them.
    #[doc(hidden)]
    pub fn skip_waiting(&mut self) {
        while !matches!(
            self.receiver.try_recv(),
            Err(TryRecvError::Empty | TryRecvError::Closed)
        ) {}
    }
}

/// A subscription to notices. Drop it to unsubscribe.
#[derive(Debug)]
pub struct Notices {
    receiver: broadcast::Receiver<Notice>,
    missed: u64,
}

impl Notices {
    /// Returns the next notice, or `None` when the agent has stopped. Cancel safe.
    ///
    /// If the subscriber has fallen behind, [`missed`](Self::missed) increases, and it continues
    /// with the oldest remaining notice.
    pub async fn next(&mut self) -> Option<Notice> {
        next(&mut self.receiver, &mut self.missed).await
    }

    /// Returns how many notices this subscriber has missed.
    pub fn missed(&self) -> u64 {
        self.missed
    }
}

async fn next<T: Clone>(receiver: &mut broadcast::Receiver<T>, missed: &mut u64) -> Option<T> {
    loop {
        match receiver.recv().await {
            Ok(told) => return Some(told),
            Err(RecvError::Lagged(more)) => *missed += more,
            Err(RecvError::Closed) => return None,
        }
    }
}
