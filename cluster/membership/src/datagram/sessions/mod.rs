//! Per-address sessions: the handshake, address validation and replay protection.

mod sent;

use std::collections::VecDeque;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::keyring::{Key, Keyring};
use super::seal::{COOKIE_BYTES, Envelope, Kind, open, seal};
use crate::swim::BootUid;
use crate::window::Window;
use sent::Sent;
use treewarden_base::env::HashMap;

/// The maximum number of payloads that are queued for an address during the handshake.
const WAITING_MAX: usize = 2;
/// The age at which a queued payload is discarded. A challenge can come long after its hello was lost.
const WAITING_TIME_MAX: Duration = Duration::from_secs(10);
/// The payload size of a hello. It equals that of a challenge, which prevents amplification.
const HELLO_BYTES: usize = COOKIE_BYTES + 8;
/// The idle time after which a smaller boot can take over a session immediately. Before that, the
/// smaller boot must first answer a hello.
const STALE_AFTER: Duration = Duration::from_secs(60);

/// The reason why a datagram was rejected. It affected only the counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The datagram is too short, or belongs to another protocol.
    #[error("the datagram belongs to another protocol")]
    Malformed,
    /// The datagram has another protocol version.
    #[error("the datagram has another protocol version")]
    Version,
    /// The datagram was sealed with an unknown key or for another cluster, or was modified in
    /// transit.
    #[error("the datagram was sealed with an unknown key or for another cluster, or was modified")]
    Unauthentic,
    /// The sequence number was already received.
    #[error("the datagram's sequence number was already received")]
    Replayed,
    /// The datagram is addressed to another boot, or comes from an address that has not answered a
    /// challenge. The sender is challenged.
    #[error("the datagram is for another boot, or comes from an unverified address")]
    Unproven,
    /// The datagram is a challenge that this node did not request.
    #[error("the datagram is a challenge that was not requested")]
    Unasked,
}

/// The numbers of rejected datagrams, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Refusals {
    /// See [`Refusal::Malformed`] and [`Refusal::Version`].
    pub malformed: u64,
    /// See [`Refusal::Unauthentic`].
    pub unauthentic: u64,
    /// See [`Refusal::Replayed`].
    pub replayed: u64,
    /// See [`Refusal::Unproven`] and [`Refusal::Unasked`].
    pub unproven: u64,
}

/// The result of opening a valid datagram.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opened {
    /// A payload for the membership state machine.
    Payload(Vec<u8>),
    /// A handshake step. The caller sends these datagrams, if any, back to the sender.
    Answer(Vec<Vec<u8>>),
}

/// The session state of one address.
#[derive(Debug)]
struct Peer {
    /// The boot that responded at this address.
    boot: Option<BootUid>,
    /// The peer's cookie, which is sent with each payload until the peer has shown that it knows
    /// this node.
    cookie: Option<[u8; COOKIE_BYTES]>,
    /// The sequence numbers that were received. It is present once the address is validated.
    received: Option<Window>,
    /// The sequence number of the last datagram to this address. A challenge must echo a number
    /// that is at most this, and greater than `challenged_last`.
    sent_last: u64,
    challenged_last: u64,
    waiting: VecDeque<Waiting>,
    heard_at: Duration,
    used_at: Duration,
}

/// A payload that waits for its session.
#[derive(Debug)]
struct Waiting {
    payload: Vec<u8>,
    since: Duration,
}

/// Fills a buffer with unpredictable bytes.
pub(crate) type Entropy = Box<dyn FnMut(&mut [u8]) + Send>;

/// Seals and opens the datagrams of one process.
///
/// It has no socket and no timer. A lost handshake is repeated when the next payload is sent.
pub struct SecureSessions {
    cluster: String,
    boot: BootUid,
    keyring: Keyring,
    cookie_key: Key,
    entropy: Entropy,
    next_sequence: u64,
    peers: HashMap<SocketAddr, Peer>,
    peers_max: usize,
    sent: Sent,
    refusals: Refusals,
}

impl fmt::Debug for SecureSessions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SecureSessions")
            .field("cluster", &self.cluster)
            .field("boot", &self.boot)
            .finish_non_exhaustive()
    }
}

impl SecureSessions {
    /// Creates an instance without sessions. `peers_max` limits the number of addresses, each of
    /// which takes about 300 bytes.
    pub fn new(
        cluster: &str,
        boot: BootUid,
        keyring: Keyring,
        mut entropy: Entropy,
        peers_max: usize,
    ) -> Self {
        let mut secret = [0; 32];
        entropy(&mut secret);
        Self {
            cluster: cluster.to_owned(),
            boot,
            keyring,
            cookie_key: Key::from_bytes(secret),
            entropy,
            next_sequence: 1,
            peers: HashMap::default(),
            peers_max: peers_max.max(1),
            sent: Sent::default(),
            refusals: Refusals::default(),
        }
    }

    /// Returns the keyring.
    pub fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// Returns the keyring, for a key rotation.
    pub(crate) fn keyring_mut(&mut self) -> &mut Keyring {
        &mut self.keyring
    }

    /// Returns the numbers of rejected datagrams.
    pub fn refusals(&self) -> Refusals {
        self.refusals
    }

    /// Returns the boot that outgoing datagrams are bound to.
    pub fn boot(&self) -> BootUid {
        self.boot
    }

    /// Switches to a new boot. All sessions end, and are reopened by the next payloads.
    pub fn begin_boot(&mut self, boot: BootUid) {
        self.boot = boot;
        self.peers.clear();
    }

    /// Returns the datagram to send for `payload`.
    ///
    /// For an address without a session, the datagram is a hello, and the payload is queued until
    /// the response arrives. At most two payloads are queued; beyond that, the oldest is dropped.
    /// A payload is also dropped after 10 seconds.
    #[must_use]
    pub fn seal(&mut self, now: Duration, to: SocketAddr, payload: Vec<u8>) -> Vec<u8> {
        self.make_room(to, now);
        let peer = self.peers.entry(to).or_insert_with(|| Peer::unknown(now));
        peer.used_at = now;
        if peer.boot.is_some() {
            return self.seal_for_known(to, &payload);
        }
        if peer.waiting.len() == WAITING_MAX {
            peer.waiting.pop_front();
        }
        peer.waiting.push_back(Waiting {
            payload,
            since: now,
        });
        self.seal_as(to, Kind::Hello, BootUid(0), &[0; HELLO_BYTES])
    }

    /// Opens a datagram that arrived from `from`.
    ///
    /// # Errors
    ///
    /// Returns a [`Refusal`], which has been counted. [`Refusal::Unproven`] comes with a challenge
    /// to send back, which is no larger than the datagram.
    pub fn open(
        &mut self,
        now: Duration,
        from: SocketAddr,
        datagram: &[u8],
    ) -> Result<Opened, (Refusal, Option<Vec<u8>>)> {
        self.try_open(now, from, datagram)
            .inspect_err(|(refusal, _)| match refusal {
                Refusal::Malformed | Refusal::Version => self.refusals.malformed += 1,
                Refusal::Unauthentic => self.refusals.unauthentic += 1,
                Refusal::Replayed => self.refusals.replayed += 1,
                Refusal::Unproven | Refusal::Unasked => self.refusals.unproven += 1,
            })
    }

    /// Implements [`open`](Self::open), without counting refusals.
    ///
    /// The handshake has three steps. A *hello* asks for a *challenge*, which contains a cookie for
    /// the sender's address and boot (one run of its process). A *proof* is a payload with that
    /// cookie in front, which shows that the sender receives datagrams at its address.
    fn try_open(
        &mut self,
        now: Duration,
        from: SocketAddr,
        datagram: &[u8],
    ) -> Result<Opened, (Refusal, Option<Vec<u8>>)> {
        let (envelope, payload) =
            open(&self.keyring, &self.cluster, datagram).map_err(|refusal| (refusal, None))?;

        // The sender of a hello does not know this boot yet, so a hello needs no receiver.
        if envelope.kind == Kind::Hello {
            // A shorter hello would let a sender with a forged address cause a larger response.
            return match payload.len() {
                HELLO_BYTES => Ok(Opened::Answer(vec![self.challenge(from, envelope)])),
                _ => Err((Refusal::Malformed, None)),
            };
        }

        // A datagram for another boot may be a replay. A challenge is never answered with a
        // challenge, because two nodes could then exchange them forever.
        if envelope.receiver != self.boot {
            let answer = if envelope.kind == Kind::Challenge {
                None
            } else {
                self.challenge_in_proportion(from, envelope, &payload)
            };
            return Err((Refusal::Unproven, answer));
        }

        match envelope.kind {
            // A hello was handled above.
            Kind::Hello => Err((Refusal::Malformed, None)),
            Kind::Challenge => self
                .take_challenge(now, from, envelope, &payload)
                .map_err(|refusal| (refusal, None)),
            Kind::Proof => {
                let (cookie, rest) = payload
                    .split_first_chunk()
                    .ok_or((Refusal::Malformed, None))?;
                if *cookie != self.cookie_for(from, envelope.sender) {
                    return Err((
                        Refusal::Unproven,
                        self.challenge_in_proportion(from, envelope, rest),
                    ));
                }

                if self.may_be_recorded(now, from, envelope.sender) {
                    // The proof may be a replay, or come from a process that restarted after its
                    // clock was set back. Send a hello, whose response shows which boot is at the
                    // address now. A short proof gets no hello, so that a response is never larger
                    // than the datagram that caused it.
                    let hello = (rest.len() + COOKIE_BYTES >= HELLO_BYTES)
                        .then(|| self.seal_as(from, Kind::Hello, BootUid(0), &[0; HELLO_BYTES]));
                    return Err((Refusal::Replayed, hello));
                }

                self.admit(now, from, envelope)
                    .map_err(|refusal| (refusal, None))?;
                Ok(Opened::Payload(rest.to_vec()))
            }
            Kind::Payload => {
                // A payload without a cookie needs a session with this boot. If there is none, for
                // example after an eviction, the challenge makes the sender open one.
                let session = self
                    .peers
                    .get_mut(&from)
                    .filter(|peer| peer.boot == Some(envelope.sender));
                let Some(window) = session.and_then(|peer| {
                    peer.heard_at = now;
                    peer.cookie = None; // The peer knows this node, so stop sending the proof.
                    peer.received.as_mut()
                }) else {
                    return Err((
                        Refusal::Unproven,
                        self.challenge_in_proportion(from, envelope, &payload),
                    ));
                };

                if window.accept(envelope.sequence) {
                    Ok(Opened::Payload(payload))
                } else {
                    Err((Refusal::Replayed, None))
                }
            }
        }
    }

    /// Returns whether a proof may be a replay, because a greater boot was recently active at the
    /// same address.
    fn may_be_recorded(&self, now: Duration, from: SocketAddr, sender: BootUid) -> bool {
        self.peers.get(&from).is_some_and(|peer| {
            let is_later = peer.boot.is_some_and(|boot| boot > sender);
            is_later && now.saturating_sub(peer.heard_at) < STALE_AFTER
        })
    }

    /// Records that the address belongs to the sender's boot, after a valid proof.
    ///
    /// Returns [`Refusal::Replayed`] if the session has already received this sequence number.
    fn admit(
        &mut self,
        now: Duration,
        from: SocketAddr,
        envelope: Envelope,
    ) -> Result<(), Refusal> {
        self.make_room(from, now);
        let peer = self.peers.entry(from).or_insert_with(|| Peer::unknown(now));

        match peer.boot {
            // A peer sends proofs until it receives a payload, so further proofs are normal. They
            // must not reset the window, or a replayed proof would be accepted.
            Some(boot) if boot == envelope.sender => {
                peer.heard_at = now;
                let is_new = match &mut peer.received {
                    Some(window) => window.accept(envelope.sequence),
                    none => {
                        *none = Some(Window::starting_with(envelope.sequence));
                        true
                    }
                };
                if !is_new {
                    return Err(Refusal::Replayed);
                }
            }

            // The proof of another boot starts a new session. `try_open` has already rejected a
            // smaller boot that may be a replay. The stored cookie came from the previous boot, and
            // is discarded with it.
            _ => {
                peer.boot = Some(envelope.sender);
                peer.received = Some(Window::starting_with(envelope.sequence));
                peer.cookie = None;
                peer.heard_at = now;
            }
        }
        Ok(())
    }

    /// Handles a challenge, which asks this node to prove its address.
    ///
    /// The payload has the sequence number of the datagram that caused the challenge (the echo),
    /// and then the cookie. Returns the queued payloads, sealed as proofs.
    fn take_challenge(
        &mut self,
        now: Duration,
        from: SocketAddr,
        envelope: Envelope,
        payload: &[u8],
    ) -> Result<Opened, Refusal> {
        let (echo, cookie) = payload.split_first_chunk().ok_or(Refusal::Malformed)?;
        let echo = u64::from_le_bytes(*echo);
        let cookie = cookie
            .first_chunk::<COOKIE_BYTES>()
            .ok_or(Refusal::Malformed)?;

        // A host with several addresses may respond from another one than was contacted. The echo
        // must be recent, which rules out a replayed challenge.
        let contacted = self.sent.whither(echo).unwrap_or(from);
        let peer = self.peers.get_mut(&contacted).ok_or(Refusal::Unasked)?;
        if echo <= peer.challenged_last || echo > peer.sent_last {
            return Err(Refusal::Unasked);
        }

        peer.challenged_last = echo;
        peer.cookie = Some(*cookie);
        peer.heard_at = now;

        // The window of an existing session with this boot stays, because it records which
        // datagrams were already received.
        if peer.boot != Some(envelope.sender) || peer.received.is_none() {
            // The peer echoed a number that was sent to this address, so it was there after that
            // datagram was sent.
            peer.boot = Some(envelope.sender);
            peer.received = Some(Window::starting_with(envelope.sequence));
        }

        // The payloads that have waited for the cookie can be sent now.
        let waiting = std::mem::take(&mut peer.waiting);
        Ok(Opened::Answer(
            waiting
                .into_iter()
                .filter(|waiting| now.saturating_sub(waiting.since) < WAITING_TIME_MAX)
                .map(|waiting| self.seal_for_known(contacted, &waiting.payload))
                .collect(),
        ))
    }

    fn seal_for_known(&mut self, to: SocketAddr, payload: &[u8]) -> Vec<u8> {
        let (boot, cookie) = self.peers.get(&to).map_or((BootUid(0), None), |peer| {
            (peer.boot.unwrap_or(BootUid(0)), peer.cookie)
        });
        match cookie {
            None => self.seal_as(to, Kind::Payload, boot, payload),
            Some(cookie) => self.seal_as(to, Kind::Proof, boot, &[&cookie[..], payload].concat()),
        }
    }

    /// Creates a challenge that asks for a proof. No state is kept about the peer.
    fn challenge(&mut self, to: SocketAddr, asked: Envelope) -> Vec<u8> {
        let cookie = self.cookie_for(to, asked.sender);
        self.seal_as(
            to,
            Kind::Challenge,
            asked.sender,
            &[&asked.sequence.to_le_bytes()[..], &cookie[..]].concat(),
        )
    }

    /// Creates a challenge, unless it would be larger than the datagram that it responds to.
    fn challenge_in_proportion(
        &mut self,
        to: SocketAddr,
        asked: Envelope,
        payload: &[u8],
    ) -> Option<Vec<u8>> {
        (payload.len() >= HELLO_BYTES).then(|| self.challenge(to, asked))
    }

    /// Computes the cookie for an address and boot. Only a node that receives datagrams at `addr`
    /// can learn it.
    fn cookie_for(&self, addr: SocketAddr, boot: BootUid) -> [u8; COOKIE_BYTES] {
        let mut input = [0; 24];
        let ip = match addr.ip() {
            IpAddr::V4(ip) => ip.to_ipv6_mapped().octets(),
            IpAddr::V6(ip) => ip.octets(),
        };
        input[..16].copy_from_slice(&ip);
        input[16..18].copy_from_slice(&addr.port().to_le_bytes());
        input[18..].copy_from_slice(&boot.0.to_le_bytes()[..6]);
        self.cookie_key.keystream(input)
    }

    fn seal_as(
        &mut self,
        to: SocketAddr,
        kind: Kind,
        receiver: BootUid,
        payload: &[u8],
    ) -> Vec<u8> {
        let sequence = self.next_sequence;
        self.next_sequence += 1;
        self.sent.note(sequence, to);
        if let Some(peer) = self.peers.get_mut(&to) {
            peer.sent_last = sequence;
        }
        let mut random = [0; 16];
        (self.entropy)(&mut random);
        seal(
            &self.keyring,
            &self.cluster,
            Envelope {
                kind,
                sender: self.boot,
                receiver,
                sequence,
            },
            random,
            payload,
        )
    }

    /// Evicts the least recently used address, if `newcomer` would exceed the limit.
    fn make_room(&mut self, newcomer: SocketAddr, now: Duration) {
        if self.peers.len() < self.peers_max || self.peers.contains_key(&newcomer) {
            return;
        }
        let oldest = self
            .peers
            .iter()
            .min_by_key(|(addr, peer)| (peer.heard_at.max(peer.used_at).min(now), **addr))
            .map(|(addr, _)| *addr);
        oldest.map(|addr| self.peers.remove(&addr));
    }
}

impl Peer {
    fn unknown(now: Duration) -> Self {
        Self {
            boot: None,
            cookie: None,
            received: None,
            sent_last: 0,
            challenged_last: 0,
            waiting: VecDeque::new(),
            heard_at: now,
            used_at: now,
        }
    }
}

#[cfg(test)]
mod tests;
