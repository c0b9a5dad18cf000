//! The commands that handles send to the driver task, and their execution.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::{OwnedMutexGuard, oneshot};

use super::Driver;
use crate::agent::error::AgentCallError;
use crate::agent::handle::AgentStats;
use crate::agent::seeds::Found;
use crate::agent::transport::DatagramTransport;
use crate::agent::view::lock;
use crate::datagram::{Key, KeyError, Keyring};
use crate::partition::LeaseAnswer;
use crate::swim::{Candidacy, Metadata, NodeId, NodeName, Resolved, canonical};

pub(super) type Answer = oneshot::Sender<Result<(), AgentCallError>>;

/// A request to the driver task. A caller that no longer waits for the reply is not an error.
#[derive(Debug)]
pub(in crate::agent) enum Command {
    /// The guard keeps the next change from reading the metadata before this one is applied.
    SetMetadata(Metadata, OwnedMutexGuard<()>, Answer),
    Down(NodeName, Answer),
    /// Posts a notice with this name and payload. The reply is the notice's number.
    Post(
        String,
        Vec<u8>,
        oneshot::Sender<Result<u64, AgentCallError>>,
    ),
    Leave(Answer),
    Shutdown,
    AddKey(Key, Answer),
    UseKey(Key, Answer),
    RemoveKey(Key, Answer),
    Stats(oneshot::Sender<AgentStats>),
    Seeds(Found),
    Lease(u64, LeaseAnswer),
    /// Handles packets from a stream. The reply has the packets to send back.
    Heard(SocketAddr, Vec<Vec<u8>>, oneshot::Sender<Vec<Vec<u8>>>),
    /// Requests the keyring, for a gossip stream.
    Keyring(oneshot::Sender<Option<Keyring>>),
    ContactLeft(Duration, oneshot::Sender<Option<Duration>>),
    IsConfirmed(Duration, Option<NodeId>, oneshot::Sender<bool>),
    Refused(NodeId),
    /// The host of a seed has refused the connection that was attempted at this time.
    Vacant(SocketAddr, Duration),
    /// Publishes the epoch of a singleton term that starts on this node.
    Epoch(u64),
    Candidacies(Vec<Candidacy>),
}

impl<T: DatagramTransport> Driver<T> {
    /// Executes one command. The caller flushes the packets and events that remain.
    pub(super) fn obey(&mut self, command: Command) {
        let now = self.clock.now();
        match command {
            Command::SetMetadata(metadata, turn, answer) => {
                // The lock keeps a singleton from reserving room between the check and the change.
                let mut view = lock(&self.view);
                let outcome = match view.check_metadata(&metadata) {
                    Ok(()) => self.machine.set_metadata(now, metadata),
                    Err(error) => Err(error.into()),
                };

                // The view is updated before the turn ends, because
                // `AgentHandle::change_metadata` bases the next change on it.
                view.my_metadata = self.machine.record().metadata.clone();
                view.my_metadata_changed.send_replace(());
                drop(view);
                drop(turn);
                let _ = answer.send(outcome.map_err(AgentCallError::Refused));
            }
            Command::Down(name, answer) => {
                let outcome = self.machine.down(now, &name);

                // The events update the view, which the caller may read as soon as it has the reply.
                self.flush();
                let _ = answer.send(outcome.map_err(AgentCallError::Refused));
            }
            Command::Post(name, payload, answer) => {
                let outcome = self.machine.post(now, &name, &payload);
                let _ = answer.send(outcome.map_err(AgentCallError::Refused));
            }

            // `run` replies to a leave only when the task stops and the port is free.
            Command::Leave(answer) => match self.machine.leave(now) {
                Ok(()) => {
                    lock(&self.view).my_state = self.machine.state();
                    self.leaving.push(answer);
                }
                // A second caller waits for the leave that is already in progress.
                Err(_) if !self.leaving.is_empty() => self.leaving.push(answer),
                Err(error) => drop(answer.send(Err(AgentCallError::Refused(error)))),
            },
            Command::Shutdown => self.ended = true,

            Command::AddKey(key, answer) => self.change_keys(answer, |keyring| {
                keyring.add(key);
                Ok(())
            }),
            Command::UseKey(key, answer) => {
                self.change_keys(answer, |keyring| keyring.use_key(&key))
            }
            Command::RemoveKey(key, answer) => {
                self.change_keys(answer, |keyring| keyring.remove(&key))
            }

            Command::Stats(answer) => drop(answer.send(self.stats())),
            Command::ContactLeft(within, answer) => {
                let _ = answer.send(self.machine.contact_left(now, within));
            }
            Command::IsConfirmed(within, witness, answer) => {
                let _ = answer.send(self.machine.is_confirmed(now, within, witness.as_ref()));
            }

            // The member's host has refused a connection, so its process has probably exited.
            Command::Refused(id) => self.machine.handle_refused(now, &id),
            Command::Epoch(epoch) => {
                self.machine.note_epoch(now, epoch);
                lock(&self.view).epoch_seen = self.machine.epoch_seen();
            }
            Command::Candidacies(all) => self.machine.set_candidacies(now, all),

            // The remaining commands come from the agent's own tasks.
            Command::Lease(number, answer) => self.machine.handle_lease(now, number, answer),
            Command::Heard(from, packets, answer) => {
                // The state machine counts invalid packets itself.
                let responses = packets
                    .iter()
                    .filter_map(|packet| self.machine.handle_stream(now, from, packet).ok());
                let _ = answer.send(responses.flatten().collect());
            }
            Command::Vacant(addr, asked_at) => {
                self.machine
                    .handle_vacant(now, addr, now.saturating_sub(asked_at));
            }
            Command::Keyring(answer) => drop(answer.send(self.keyring())),
            Command::Seeds(found) => {
                self.stats.seeds_failed += found.failed;
                let resolved = Resolved {
                    addrs: found.addrs.into_iter().map(canonical).collect(),
                    changing: found.changing.into_iter().map(canonical).collect(),
                    unresolved: found.unresolved,
                };

                // While this member is down, the call fails but still stores the addresses.
                let _ = self.machine.join_resolved(now, resolved);
            }
        }
    }

    fn change_keys(
        &mut self,
        answer: Answer,
        change: impl FnOnce(&mut Keyring) -> Result<(), KeyError>,
    ) {
        let outcome = match &mut self.sessions {
            Some(sessions) => change(sessions.keyring_mut()).map_err(AgentCallError::Key),
            None => Err(AgentCallError::NoKeyring),
        };
        let _ = answer.send(outcome);
    }
}
