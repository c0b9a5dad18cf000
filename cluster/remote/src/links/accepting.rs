//! Accepts connections, admits their dialers, and serves the newest link of each.

use std::{
    io,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use tokio::{
    sync::{OwnedSemaphorePermit, watch},
    time::{Instant, sleep, timeout},
};
use treewarden_base::sync::MutexExt;

use super::{Shared, dialing::note_end, directory::Location, relay::tunnel};
use crate::{
    connection::{
        handshake::{self, Caller, Greeted, Local},
        pipe::{StopSender, stopped},
    },
    counters::{LinkCount, WARNING_INTERVAL},
    error::LinkError,
    frame::{self, Frame, Refusal},
    inbound::{self, LinkEnvironment},
    transport::{Arriving, Transport},
};

/// The delay after `accept` fails, for example for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// A connection waits for a running handshake to end for the `connect_timeout` divided by this.
const PERMIT_WAIT_DIVISOR: u32 = 5;

/// A link that is being served.
pub(super) struct Served {
    link: u64,
    pub(super) stop: StopSender,
    /// Closed when all tasks of the link have stopped.
    pub(super) ended: watch::Receiver<()>,
}

impl Shared {
    fn is_tunnel(&self, caller: &Caller) -> bool {
        caller.call.link == tunnel::NOT_A_LINK && self.directory.has_relays()
    }

    /// Decides whether to admit a dialer that has proven the key.
    fn judge(&self, caller: &Caller) -> Result<(), Refusal> {
        if self.closed.load(Ordering::SeqCst) {
            return Err(Refusal::Busy);
        }
        if self.directory.locate(&caller.id) == Location::Down {
            return Err(Refusal::DialerDown);
        }
        // The dialer retries, because it may only have registered a moment ago.
        if !self.directory.admits(&caller.id) {
            return Err(Refusal::Busy);
        }
        match self.callers.locked().get(&caller.key()) {
            _ if self.is_tunnel(caller) => Ok(()),
            Some(served) if served.link >= caller.call.link => Err(Refusal::Outdated),
            _ => Ok(()),
        }
    }

    /// Registers a link as the current one of its dialer. Stops the previous link, if any, and
    /// returns a receiver that is closed when that link has ended.
    fn take_over(
        &self,
        caller: &Caller,
        local: &Local,
        stop: StopSender,
        ended: watch::Receiver<()>,
    ) -> Result<Option<watch::Receiver<()>>, Refusal> {
        self.judge(caller)?;
        let mut callers = self.callers.locked();
        // `close` takes the same lock, so it stops every link that is registered here.
        if self.closed.load(Ordering::SeqCst) {
            return Err(Refusal::Busy);
        }
        // `begin_boot` stops only the registered links, so it has missed a running handshake.
        if self.id() != local.id {
            return Err(Refusal::WrongNode);
        }
        match callers.get(&caller.key()) {
            Some(older) if older.link >= caller.call.link => return Err(Refusal::Outdated),
            _ => {}
        }
        let served = Served {
            link: caller.call.link,
            stop,
            ended,
        };
        let older = callers.insert(caller.key(), served);
        Ok(older.map(|older| {
            older.stop.send_replace(Some(LinkError::Replaced));
            older.ended
        }))
    }
}

/// Logs the failures of `accept` at most once in an interval, because their cause usually lasts.
#[derive(Default)]
struct AcceptFailures {
    warned_at: Option<Instant>,
    /// The number of failures since the last warning.
    count: u64,
}

impl AcceptFailures {
    fn note(&mut self, error: &io::Error) {
        self.count += 1;
        if self
            .warned_at
            .is_none_or(|at| at.elapsed() >= WARNING_INTERVAL)
        {
            tracing::warn!(%error, failures = self.count, "a link could not be accepted");
            self.warned_at = Some(Instant::now());
            self.count = 0;
        }
    }
}

/// Accepts connections until the node shuts down.
pub(super) async fn accept(shared: Arc<Shared>, transport: Arc<dyn Transport>) {
    let mut stop = shared.stop.subscribe();
    let mut is_stalled = false;
    let mut failures = AcceptFailures::default();
    loop {
        let accepted = tokio::select! {
            accepted = transport.accept() => accepted,
            _ = stopped(&mut stop) => return,
        };
        let arriving = match accepted {
            Ok(arriving) => arriving,
            Err(error) => {
                failures.note(&error);
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };

        // The peer is not authenticated yet, so the number of handshakes must be bounded.
        let permit = tokio::select! {
            biased;
            permit = handshake_permit(&shared, is_stalled) => permit,
            _ = stopped(&mut stop) => None,
        };
        is_stalled = permit.is_none();
        let Some(permit) = permit else {
            turn_away(&shared, arriving);
            continue;
        };

        let links = shared.clone();
        shared.spawn(async move {
            let local = links.local();
            let greeted = greet(&links, arriving, &local).await;

            // The limit applies to handshakes, not to established links.
            drop(permit);
            match greeted {
                // A tunnel is not registered in `callers`, through which `close` stops the links,
                // so its task must watch for the shutdown.
                Ok((greeted, caller)) if links.is_tunnel(&caller) => {
                    links.spawn_until_closed(relay(links.clone(), greeted));
                }
                Ok((greeted, caller)) => serve(&links, greeted, caller, &local).await,
                Err(LinkError::Refused(why)) => {
                    tracing::debug!(%why, "a link was refused");
                    links.counters.note_refused(why);
                }
                Err(LinkError::WasRefused(why)) => links.counters.note_was_refused(why),
                Err(why) => {
                    tracing::debug!(%why, "an incoming connection closed during the handshake");
                    links.counters.add(LinkCount::CallsLost, 1);
                }
            }
        });
    }
}

/// Waits until another handshake may start, because a refusal would lose the dialer's messages.
///
/// `is_stalled` means that the last wait has timed out. Further connections then do not wait, or
/// each would add its timeout to that of the next.
async fn handshake_permit(shared: &Shared, is_stalled: bool) -> Option<OwnedSemaphorePermit> {
    let handshakes = shared.handshakes.clone();
    if is_stalled {
        return handshakes.try_acquire_owned().ok();
    }
    let limit = shared.config.connect_timeout / PERMIT_WAIT_DIVISOR;
    timeout(limit, handshakes.acquire_owned()).await.ok()?.ok()
}

/// Establishes an incoming connection and runs the handshake.
async fn greet(
    links: &Shared,
    arriving: Box<dyn Arriving>,
    local: &Local,
) -> Result<(Greeted, Caller), LinkError> {
    let mut stop = links.stop.subscribe();
    let connection = tokio::select! {
        biased;
        established = timeout(links.config.connect_timeout, arriving.establish()) => {
            established.map_err(|_| LinkError::Refused(Refusal::TooSlow))??
        }
        _ = stopped(&mut stop) => return Err(LinkError::Refused(Refusal::Busy)),
    };
    handshake::accept(connection, local, &mut stop, |caller| links.judge(caller)).await
}

/// Refuses a connection as `Busy`, without waiting.
fn turn_away(shared: &Shared, arriving: Box<dyn Arriving>) {
    shared.counters.note_refused(Refusal::Busy);
    let mut bytes = Vec::new();
    frame::encode(
        &mut bytes,
        &Frame::Refuse {
            reason: Refusal::Busy,
        },
    );
    arriving.turn_away(&bytes);
}

/// Serves an incoming tunnel after its handshake.
async fn relay(shared: Arc<Shared>, greeted: Greeted) {
    let Ok(_permit) = shared.tunnels.try_acquire() else {
        return shared.counters.note_refused(Refusal::Busy);
    };
    if let Err(why) = tunnel::serve(&shared, greeted).await {
        tracing::debug!(%why, "a tunnel or a probe ended");
    }
}

/// Serves an incoming link after its handshake.
async fn serve(shared: &Arc<Shared>, greeted: Greeted, caller: Caller, local: &Local) {
    let stop = StopSender::new(None);
    let mut told_to_stop = stop.subscribe();

    // Nothing is sent on this channel. Dropping `at_work` signals that this link has ended.
    let (at_work, ended) = watch::channel(());
    let older = match shared.take_over(&caller, local, stop, ended) {
        Ok(older) => older,
        Err(reason) => {
            shared.counters.note_refused(reason);
            handshake::refuse(greeted.writer, reason).await;
            return;
        }
    };

    // Messages keep their order only if the older link has ended before this one is read.
    if let Some(mut older) = older {
        // This returns an error once the older link has ended and dropped the sender.
        let _ = older.changed().await;
    }

    shared.counters.add(LinkCount::LinksAccepted, 1);
    let why = inbound::serve(
        greeted,
        &LinkEnvironment {
            site: shared.site,
            exposures: &shared.exposures,
            config: &shared.config,
            counters: &shared.counters,
            deliveries: &shared.deliveries,
        },
        &caller.id,
        &mut told_to_stop,
    )
    .await;

    // This lets a newer link from the same caller start to read.
    drop(at_work);
    note_end(shared, &caller.id, &why);
    tracing::debug!(node = %caller.id, %why, "an accepted link ended");

    // A newer link may have taken the entry in the meantime.
    let mut callers = shared.callers.locked();
    if callers
        .get(&caller.key())
        .is_some_and(|served| served.link == caller.call.link)
    {
        callers.remove(&caller.key());
    }
}
