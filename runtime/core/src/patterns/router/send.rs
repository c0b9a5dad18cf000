//! Tell, ask and broadcast through a router, for any type of target.

use std::{
    fmt,
    future::{Future, IntoFuture},
    marker::PhantomData,
    pin::Pin,
    thread,
    time::Duration,
};

use tokio::time::Instant;

use super::{
    Router,
    balancer::{Routes, Tier, note},
    fan_out::ends_slice,
    gather::{Gathered, Need, TooFew, collect},
    target::{AskTerms, InFlight, Outcome, Refusal, RefusalOf, Target},
    targets::{Iter, Targets},
    wait::Wait,
};
use crate::{
    actor::cell::poll_budget::YieldNow,
    message::{coop, envelope::MessageContext, reply::Reply},
};

/// The number of targets that the policy selects for one message before any target with capacity is
/// accepted.
const CHOICES: usize = 4;

/// The reason why a router did not deliver a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unrouted<M, E> {
    /// No target is currently eligible.
    NobodyEligible(M),
    /// The eligible targets are full.
    Full(M),
    /// The message was rejected for a reason that applies to every target.
    Failed(E),
}

/// The error for an undelivered message to targets of type `T`.
pub type UnroutedOf<T> = Unrouted<<T as Target>::Message, <T as Target>::TellError>;

type MessageOf<R> = <<R as Routes>::Target as Target>::Message;

/// The result of an attempt to queue a message without waiting.
pub(super) enum Tried<T: Target> {
    Queued,
    /// The targets are full. Contains the index of the first choice.
    Full(usize, T::Message),
    Failed(UnroutedOf<T>),
}

/// Sends `message` to the next target, or to the owner of `key`, if that target has capacity. Never
/// waits.
///
/// # Errors
///
/// See [`Unrouted`]; the message is returned.
pub fn try_tell<R: Routes>(
    router: &R,
    key: Option<u64>,
    message: MessageOf<R>,
) -> Result<(), UnroutedOf<R::Target>> {
    match queue(router, key, &router.targets(), &mut Vec::new(), message) {
        Tried::Queued => Ok(()),
        Tried::Full(_, message) => Err(Unrouted::Full(message)),
        Tried::Failed(error) => Err(error),
    }
}

/// Like [`try_tell`], but waits at the first choice if all targets are full. If that target ends
/// during the wait, or is down while another one runs, selects again.
///
/// # Errors
///
/// See [`Unrouted`]; the message is returned.
pub async fn tell<R: Routes>(
    router: &R,
    key: Option<u64>,
    mut message: MessageOf<R>,
) -> Result<(), UnroutedOf<R::Target>> {
    coop::cooperate(1).await;
    let mut wait = Wait::new(router, key);
    loop {
        let targets = router.targets();
        let first_choice = match queue(router, key, &targets, &mut wait.unreachable, message) {
            Tried::Queued => return Ok(()),
            Tried::Failed(error) => return Err(error),
            Tried::Full(first_choice, unsent) if targets[first_choice].sheds_load() => {
                return Err(Unrouted::Full(unsent));
            }
            Tried::Full(first_choice, unsent) => {
                message = unsent;
                &targets[first_choice]
            }
        };

        let replaced = wait.until_replaced(first_choice);
        match first_choice.tell_until(message, replaced).await {
            Ok(()) => return Ok(()),
            // The target ended or was replaced while the message waited. Try another one.
            Err(Refusal::Ended(unsent)) => message = unsent,
            Err(Refusal::Unreachable(unsent)) => {
                wait.unreachable.push(first_choice.identity());
                message = unsent;
            }
            Err(Refusal::Full(message)) => return Err(Unrouted::Full(message)),
            Err(Refusal::Final(error)) => return Err(Unrouted::Failed(error)),
        }
    }
}

/// Queues the message at the first selected target that has capacity. A keyed message moves to
/// another target only if its owner has ended or is unreachable. Targets whose identity is in
/// `unreachable` are skipped.
///
/// A target that turns out to be unreachable is added to `unreachable`, so that a caller that tries
/// again does not select it. This never waits.
pub(super) fn queue<R: Routes>(
    router: &R,
    key: Option<u64>,
    targets: &Targets<R::Target>,
    unreachable: &mut Vec<u64>,
    mut message: MessageOf<R>,
) -> Tried<R::Target> {
    let balancer = router.balancer();
    let mut passed_over = Vec::new();
    let mut first_full = None;
    let mut too_small = None;
    let mut largest_exceeded = None;

    // After `CHOICES` attempts, try the remaining targets in sequence, because running the policy
    // gets slower with each full target. A router that prefers near targets scans twice: first the
    // near ones, then the others.
    let rounds = 1 + usize::from(balancer.stays_near);
    let mut scan_offsets = 0..rounds * targets.len();
    let mut scan_tier = None;

    loop {
        let is_unreachable = |target: &R::Target| unreachable.contains(&target.identity());
        // A keyed message always uses the policy, so that all senders select the same substitute
        // for its owner.
        let next = if key.is_some() || passed_over.len() < CHOICES {
            // If no target runs, the message waits in the mailbox of one that will run again.
            let last_resort = if passed_over.is_empty() {
                Tier::Restarting
            } else {
                Tier::Eligible
            };
            balancer.choose(key, targets, Tier::of, last_resort, |index, target| {
                passed_over.contains(&index) || is_unreachable(target)
            })
        } else {
            let tier = *scan_tier.get_or_insert_with(|| Tier::of(targets));
            scan_offsets.find_map(|offset| {
                // The scan starts at the policy's last choice, so that senders do not all overflow
                // to the first target.
                let index = (passed_over[CHOICES - 1] + offset) % targets.len();
                let target = &targets[index];
                let is_its_round = rounds == 1 || target.is_near() == (offset < targets.len());
                let is_next = is_its_round
                    && tier.admits(target)
                    && !passed_over[..CHOICES].contains(&index)
                    && !is_unreachable(target);
                is_next.then_some(index)
            })
        };
        let Some(index) = next else {
            break;
        };

        // A key stays with a full owner, because its messages would otherwise be reordered.
        match targets[index].probe(message) {
            Ok(()) => return Tried::Queued,
            Err(Refusal::Full(unsent)) => {
                message = unsent;
                // A worker that sends through its own router cannot wait for itself.
                let can_wait_at = |first: &usize| !targets[*first].is_current();
                first_full = first_full.filter(can_wait_at).or(Some(index));
                if key.is_some() {
                    break;
                }
            }
            Err(Refusal::Ended(unsent)) => message = unsent,
            Err(Refusal::Unreachable(unsent)) => {
                unreachable.push(targets[index].identity());
                message = unsent;
            }
            Err(Refusal::Final(error)) if key.is_some() => {
                return Tried::Failed(Unrouted::Failed(error));
            }
            Err(Refusal::Final(error)) => {
                message = match R::Target::reclaim(error) {
                    Ok(unsent) => unsent,
                    Err(error) => return Tried::Failed(Unrouted::Failed(error)),
                };
                too_small = Some(index);
                largest_exceeded = largest_exceeded.max(targets[index].weight_bytes_max());
            }
        }
        // The scan visits each target once, so only the choices of the policy are recorded.
        if key.is_some() || passed_over.len() < CHOICES {
            passed_over.push(index);
        }
    }

    // A larger target may take the message once it is eligible again, so that error is not final.
    let is_larger = |target: &R::Target| target.weight_bytes_max() > largest_exceeded;
    if first_full.is_none() && too_small.is_some() && targets.iter().any(is_larger) {
        return Tried::Failed(Unrouted::NobodyEligible(message));
    }

    // The caller may wait at a full target. Without one, no target can take the message.
    let index = match (first_full, too_small) {
        (Some(index), _) if !targets[index].sheds_load() => return Tried::Full(index, message),
        (Some(index), _) | (None, Some(index)) => index,
        (None, None) => return Tried::Failed(Unrouted::NobodyEligible(message)),
    };

    // One last offer lets a target that sheds load displace other messages, or count this one,
    // which a probe does not. A target that is too small returns its error again.
    match targets[index].try_tell(message) {
        Ok(()) => Tried::Queued,
        Err(Refusal::Full(unsent) | Refusal::Ended(unsent) | Refusal::Unreachable(unsent)) => {
            Tried::Full(index, unsent)
        }
        Err(Refusal::Final(error)) => Tried::Failed(Unrouted::Failed(error)),
    }
}

/// Asks the next target, or the owner of `key`. An actor that asks through its own router is never
/// selected.
///
/// # Errors
///
/// Fails if no target is eligible or the ask fails.
pub async fn ask<R, T, F>(
    router: &R,
    key: Option<u64>,
    terms: AskTerms,
    question: F,
) -> Result<T, R::AskError>
where
    R: Routes,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> MessageOf<R> + Send + Unpin,
{
    let targets = router.targets();
    let balancer = router.balancer();
    match balancer.choose_for_ask(key, &targets) {
        Some(index) => ask_target(router, &targets[index], terms, question).await,
        None => {
            coop::cooperate(1).await;
            Err(R::ask_error(None))
        }
    }
}

/// Asks a specific target, and records the latency and outcome.
pub(super) async fn ask_target<R, T, F>(
    router: &R,
    target: &R::Target,
    terms: AskTerms,
    question: F,
) -> Result<T, R::AskError>
where
    R: Routes,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> MessageOf<R> + Send + Unpin,
{
    let mut in_flight = InFlight::new(target.measured(), router.balancer().decay());
    let impatient_deadline = router.balancer().impatient_deadline(&terms);
    let answer = target.ask(terms, question).await;
    in_flight.outcome = match &answer {
        Ok(_) => Outcome::Answered,
        Err(_) if impatient_deadline.is_some_and(|at| at <= Instant::now()) => Outcome::Dropped,
        Err(error) => R::Target::outcome(error),
    };
    note(router, target, in_flight.outcome);
    answer.map_err(|error| R::ask_error(Some(error)))
}

/// Sends a clone of `message` to every target that is eligible, and waits
/// concurrently for those that are full.
pub async fn broadcast<R>(router: &R, message: MessageOf<R>) -> Broadcast
where
    R: Routes,
    MessageOf<R>: Clone,
{
    let targets = router.targets();
    let mut counts = Broadcast::default();
    let mut full = Vec::new();
    let mut pass = Pass {
        unvisited: Iter::new(&targets),
        tier: Tier::of(&targets),
        message,
    };
    coop::cooperate(1).await;
    while let Some(target) = pass.unvisited.next() {
        match pass.offer(target) {
            Some(Ok(())) => counts.told += 1,
            Some(Err(Refusal::Full(unsent))) if !target.sheds_load() => {
                full.push(((), target.tell(unsent)));
            }
            Some(Err(_)) | None => counts.missed += 1,
        }
        if ends_slice(targets.len() - pass.unvisited.len(), targets.len()) {
            YieldNow::default().await;
        }
    }

    let (Ok(gathered) | Err(TooFew { gathered, .. })) =
        collect(Need::All, Gathered::default(), full).await;
    counts.told += gathered.answers.len();
    counts.missed += gathered.failures.len();
    counts
}

/// The first pass of a broadcast. Dropping it completes the pass, so that a cancelled broadcast
/// skips only the targets that are full.
struct Pass<'a, T: Target<Message: Clone>> {
    unvisited: Iter<'a, T>,
    tier: Tier,
    message: T::Message,
}

impl<T: Target<Message: Clone>> Pass<'_, T> {
    /// Tells a target without waiting. Returns `None` if it is not eligible.
    fn offer(&self, target: &T) -> Option<Result<(), RefusalOf<T>>> {
        let is_eligible = self.tier.admits(target);
        is_eligible.then(|| target.try_tell(self.message.clone()))
    }
}

impl<T: Target<Message: Clone>> Drop for Pass<'_, T> {
    fn drop(&mut self) {
        // A `clone` that has panicked could do so again, which would abort the process.
        if thread::panicking() {
            return;
        }
        while let Some(target) = self.unvisited.next() {
            self.offer(target);
        }
    }
}

/// The result of a [`broadcast`](Router::broadcast).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Broadcast {
    /// The number of workers that accepted the message.
    pub told: usize,
    /// The number of workers that were ineligible, stopped in the meantime, or rejected the
    /// message.
    pub missed: usize,
}

/// An ask through a router. Await it; nothing is chosen or sent before.
///
/// Without a timeout or deadline it waits until there is an answer or until there can be none. A
/// failed ask is not retried on another worker. Use
/// [`is_safe_to_retry`](crate::RoutedAskError::is_safe_to_retry) to decide whether to retry it.
#[must_use = "the request is sent only when it is awaited"]
pub struct RoutedAsk<'a, M, T, F, R = Router<M>> {
    router: &'a R,
    key: Option<u64>,
    question: F,
    terms: AskTerms,
    answer: PhantomData<fn(M) -> T>,
}

impl<'a, M, T, F, R> RoutedAsk<'a, M, T, F, R> {
    /// Creates an ask through this router. With a key, the ask goes to the key's owner.
    #[doc(hidden)]
    pub fn new(router: &'a R, key: Option<u64>, question: F) -> Self {
        Self {
            router,
            key,
            question,
            terms: AskTerms::default(),
            answer: PhantomData,
        }
    }

    /// Gives up after `timeout` from now.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.terms.timeout(timeout);
        self
    }

    /// Gives up at `deadline`.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.terms.deadline = Some(deadline);
        self
    }

    /// Sends `context` along, as [`Ask::context`](crate::Ask::context) does.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.terms.context = Some(context);
        self
    }
}

impl<'a, M, T, F, R> IntoFuture for RoutedAsk<'a, M, T, F, R>
where
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M + Unpin + Send + 'a,
    R: Routes<Target: Target<Message = M>>,
{
    type Output = Result<T, R::AskError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(ask(self.router, self.key, self.terms, self.question))
    }
}

impl<M, T, F, R: fmt::Debug> fmt::Debug for RoutedAsk<'_, M, T, F, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RoutedAsk")
            .field("router", self.router)
            .field("deadline", &self.terms.deadline)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    };

    use super::*;
    use crate::{
        AskError, Ejection, PeakEwma, Routing,
        base::hash::mix,
        patterns::router::{balancer::Balancer, target::Measured},
    };

    /// What a peer does with a message.
    #[derive(Clone, Copy, PartialEq, Eq)]
    enum Mood {
        Takes,
        IsFull,
        /// Unreachable, although it reports itself as available.
        IsLost,
        IsUnavailable,
    }

    #[derive(Clone)]
    pub(crate) struct Peer {
        number: u64,
        mood: Mood,
        is_near: bool,
        tried: Arc<AtomicUsize>,
        checked: Arc<AtomicUsize>,
        measured: Arc<Measured>,
    }

    impl Peer {
        pub(crate) fn numbered(number: u64) -> Self {
            Self {
                number,
                mood: Mood::Takes,
                is_near: true,
                tried: Arc::default(),
                checked: Arc::default(),
                measured: Arc::default(),
            }
        }
    }

    impl Target for Peer {
        type Message = &'static str;
        type Name = u64;
        type TellError = ();
        type AskError = AskError;

        fn name(&self) -> u64 {
            self.number
        }
        fn identity(&self) -> u64 {
            self.number
        }
        fn measured(&self) -> &Measured {
            &self.measured
        }
        fn is_available(&self) -> bool {
            self.checked.fetch_add(1, Ordering::Relaxed);
            self.mood != Mood::IsUnavailable
        }
        fn is_current(&self) -> bool {
            false
        }
        fn is_near(&self) -> bool {
            self.is_near
        }
        fn queued(&self) -> Option<usize> {
            None
        }
        fn try_tell(&self, message: &'static str) -> Result<(), RefusalOf<Self>> {
            self.tried.fetch_add(1, Ordering::Relaxed);
            match self.mood {
                Mood::Takes => Ok(()),
                Mood::IsFull => Err(Refusal::Full(message)),
                Mood::IsLost | Mood::IsUnavailable => Err(Refusal::Unreachable(message)),
            }
        }
        /// A peer becomes unreachable while a sender waits for it.
        async fn tell(&self, message: &'static str) -> Result<(), RefusalOf<Self>> {
            Err(Refusal::Unreachable(message))
        }
        async fn ask<T, F>(&self, _: AskTerms, _: F) -> Result<T, AskError>
        where
            T: Send + 'static,
            F: FnOnce(Reply<T>) -> &'static str + Send + Unpin,
        {
            Err(AskError::Disconnected)
        }
        fn outcome(error: &AskError) -> Outcome {
            Outcome::of(error)
        }
    }

    struct Peers {
        balancer: Balancer,
        peers: Targets<Peer>,
    }

    impl Peers {
        /// Creates peers, of which the first `near` are near.
        fn new(routing: Routing, near: usize, moods: &[Mood]) -> Self {
            let peer = |(number, &mood): (usize, &Mood)| Peer {
                mood,
                is_near: number < near,
                ..Peer::numbered(number as u64)
            };
            Self {
                balancer: Balancer::new(routing, None, Some(7)).stay_near(true),
                peers: moods.iter().enumerate().map(peer).collect(),
            }
        }

        fn tried(&self) -> Vec<usize> {
            let tried = |peer: &Peer| peer.tried.swap(0, Ordering::Relaxed);
            self.peers.iter().map(tried).collect()
        }
    }

    impl Routes for Peers {
        type Target = Peer;
        type AskError = Option<AskError>;

        fn balancer(&self) -> &Balancer {
            &self.balancer
        }
        fn targets(&self) -> Targets<Peer> {
            self.peers.clone()
        }
        fn ask_error(error: Option<AskError>) -> Option<AskError> {
            error
        }
        fn ejected(&self, _: &Peer) {}
    }

    const ALL: [Routing; 4] = [
        Routing::RoundRobin,
        Routing::LeastLoaded,
        Routing::PowerOfTwo(PeakEwma {
            decay: Duration::from_secs(10),
        }),
        Routing::Rendezvous,
    ];

    #[tokio::test]
    async fn unreachable_target_is_tried_once_per_message() {
        for routing in ALL {
            for key in [None, Some(1), Some(2)] {
                let peers = Peers::new(routing, 0, &[Mood::IsLost, Mood::Takes, Mood::IsLost]);
                assert_eq!(tell(&peers, key, "one").await, Ok(()));
                let tried = peers.tried();
                assert!(tried[0] <= 1 && tried[1] == 1 && tried[2] <= 1, "{tried:?}");

                let lost = Peers::new(routing, 0, &[Mood::IsLost, Mood::IsFull]);
                let unrouted = tell(&lost, key, "two").await;
                assert_eq!(unrouted, Err(Unrouted::NobodyEligible("two")));
            }
        }
    }

    #[test]
    fn scan_of_full_targets_checks_each_target_only_a_few_times() {
        let mut moods = [Mood::IsFull; 1000];
        moods[..500].fill(Mood::IsUnavailable);
        let peers = Peers::new(Routing::RoundRobin, 1000, &moods);
        assert_eq!(try_tell(&peers, None, "one"), Err(Unrouted::Full("one")));
        let checked = peers.peers[0].checked.load(Ordering::Relaxed);
        assert!(checked < 20, "{checked}");
    }

    #[test]
    fn every_policy_checks_few_targets_for_a_message() {
        let mut moods = [Mood::Takes; 1000];
        moods[..500].fill(Mood::IsUnavailable);
        for routing in ALL {
            let peers = Peers::new(routing, 1000, &moods);
            for number in 0..100 {
                assert_eq!(try_tell(&peers, None, "one"), Ok(()));
                assert_eq!(try_tell(&peers, Some(number), "two"), Ok(()));
            }
            let checked = |peer: &Peer| peer.checked.load(Ordering::Relaxed);
            let checked: usize = peers.peers.iter().map(checked).sum();
            assert!(checked < 200 * 10, "{routing:?}: {checked}");
        }
    }

    #[test]
    fn key_goes_to_the_highest_hash_in_a_list_of_many_pages() {
        let mut moods = [Mood::Takes; 203];
        moods[20..90].fill(Mood::IsUnavailable);
        let peers = Peers::new(Routing::RoundRobin, 0, &moods);
        for key in 0..500 {
            assert_eq!(try_tell(&peers, Some(key), "one"), Ok(()));
            let owner = (0..20)
                .chain(90..203)
                .max_by_key(|&peer| mix(key ^ mix(peer as u64)));
            assert_eq!(peers.tried().iter().position(|&tried| tried > 0), owner);
        }
    }

    #[test]
    fn ejections_are_counted_through_changes_of_the_list() {
        let mut random = treewarden_base::random::Random::new(1);
        let ejection = Ejection::after(1).lasting(Duration::from_hours(1), Duration::ZERO);
        let mut router = Peers {
            balancer: Balancer::new(Routing::RoundRobin, Some(ejection), None),
            peers: Targets::default(),
        };
        for number in 0..2000 {
            let Peers { balancer, peers } = &mut router;
            balancer.insert(peers, random.below(peers.len()), Peer::numbered(number));
            let chosen = peers[random.below(peers.len())].clone();
            match random.below(4) {
                0 => balancer.eject(&chosen.measured, None),
                1 => balancer.readmit(&chosen.measured),
                _ => {}
            }
            if peers.len() > 10 {
                balancer.remove(peers, random.below(peers.len()));
            }

            let is_ejected = |peer: &&Peer| peer.measured.is_ejected();
            let has_room = ejection.has_room(peers.iter().filter(is_ejected).count(), peers.len());
            let failing = peers[random.below(peers.len())].clone();
            let expected = failing.measured.is_ejected() || has_room;
            note(&router, &failing, Outcome::Failed);
            assert_eq!(failing.measured.is_ejected(), expected, "step {number}");
        }
    }

    #[test]
    fn message_leaves_the_zone_only_if_all_near_targets_are_full() {
        for routing in ALL {
            // More near peers are full than the policy selects (`CHOICES`).
            let mut moods = [Mood::IsFull; 12];
            moods[11] = Mood::Takes;
            for last_near in [Mood::Takes, Mood::IsFull] {
                moods[8] = last_near;
                let peers = Peers::new(routing, 9, &moods);
                assert_eq!(try_tell(&peers, None, "one"), Ok(()));
                let has_left = peers.tried()[9..].iter().sum::<usize>() > 0;
                assert_eq!(has_left, last_near == Mood::IsFull, "{routing:?}");
            }
        }
    }
}
