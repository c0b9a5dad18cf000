//! The lifecycle of an outgoing link: connecting, the handshake, reading, and closing.

use std::{convert::Infallible, sync::Arc, time::Duration};

use tokio::{
    task::yield_now,
    time::{Instant, sleep, timeout},
};
use treewarden_membership::swim::NodeId;

use super::{
    Shared,
    directory::Location,
    relay::{
        route::{Route, Via},
        tunnel,
    },
};
use crate::{
    config::LinkConfig,
    connection::{
        alarm::{Alarm, after},
        handshake::{self, Call, Greeted},
        pipe::{self, HasQueue, stopped},
        read_timeouts::ReadTimeouts,
    },
    counters::{LinkCount, Refused},
    error::LinkError,
    frame::{Decoder, FRAME_BYTES_MAX},
    inbound::TURN_MESSAGES,
    outbound::{peer::Peer, ticket::Unsent},
    transport::Reader,
};

/// The number of ping intervals between two checks whether a link is still used.
const PINGS_PER_CHECK: u32 = 10;

/// The interval at which a dial checks whether the address of its node has become known.
const LOCATE_INTERVAL: Duration = Duration::from_millis(20);

/// The interval at which a link sends the releases of deliveries that are due.
const RELEASE_INTERVAL: Duration = Duration::from_secs(10);

/// Dials after `pause`, serves the link until it ends, and then reports the loss to `peer`.
pub(crate) async fn drive(peer: Arc<Peer>, links: Arc<Shared>, mut pause: Duration) {
    let mut stop = peer.stop_receiver();
    let mut route = Route::to(&links, &peer.id);

    // An attempt has one `connect_timeout` to connect and one for the handshake. The third is a
    // margin.
    let limit = links.config.connect_timeout.saturating_mul(3);
    let stale_at = after(limit.saturating_add(pause));

    // A newly found route restarts the attempt without the backoff.
    let dialed = loop {
        let via = route.via.clone();
        tokio::select! {
            dialed = dial(&peer, &links, via, pause) => break dialed,
            why = stopped(&mut stop) => break Err(why),
            () = route.found() => pause = Duration::ZERO,
        }
    };

    let opened = dialed.and_then(|greeted| {
        // This process was paused, so the deadlines in the queued frames are too long.
        if Instant::now() > stale_at {
            return Err(LinkError::Silent);
        }
        peer.opened(&greeted);
        Ok(greeted)
    });

    let why = match opened {
        Err(why) => {
            links.counters.add(LinkCount::DialsFailed, 1);
            why
        }
        Ok(mut greeted) => {
            links.counters.add(LinkCount::LinksDialed, 1);
            let served_peer = peer.clone();

            // Each batch that the writer takes frees queue capacity for waiting senders.
            let on_batch_taken = move || served_peer.serve_waiting_senders();
            let reading = async {
                let receiving = receive(&peer, &mut greeted.reader, greeted.decoder, &links.config);
                tokio::select! {
                    biased;
                    () = route.replaced() => LinkError::Replaced,
                    Err(why) = receiving => why,
                    never = close_when_unused(&peer, &links) => match never {},
                    never = release_deliveries(&peer) => match never {},
                }
            };
            let why = pipe::run(
                &peer,
                greeted.writer,
                &links.config,
                on_batch_taken,
                &mut stop,
                reading,
            )
            .await;

            // A link that was closed as unused has lost nothing, so no operation fails.
            if peer.resume() {
                // Only for `ShutDown` does `linger` wait until the other node has read the last
                // frames.
                return pipe::linger(greeted.reader, &LinkError::ShutDown, &links.config).await;
            }
            note_end(&links, &peer.id, &why);
            pipe::linger(greeted.reader, &why, &links.config).await;
            why
        }
    };

    match why {
        LinkError::Refused(reason) => {
            links.counters.note_refusal(&peer.id, Refused::ByUs(reason));
        }
        LinkError::WasRefused(reason) => {
            links
                .counters
                .note_refusal(&peer.id, Refused::ByThem(reason));
        }
        // A boot that is down never returns, so the peer must not dial it again.
        LinkError::NodeDown => peer.end(Unsent::NodeDown),
        _ => {}
    }
    peer.lost(&why);
}

async fn close_when_unused(peer: &Peer, links: &Shared) -> Infallible {
    loop {
        sleep(links.config.ping_interval.saturating_mul(PINGS_PER_CHECK)).await;
        if links.directory.closes_unused_links() {
            peer.close_if_unused();
        }
    }
}

async fn release_deliveries(peer: &Peer) -> Infallible {
    loop {
        peer.advance_releases();
        sleep(RELEASE_INTERVAL).await;
    }
}

async fn dial(
    peer: &Peer,
    links: &Shared,
    via: Via,
    pause: Duration,
) -> Result<Greeted, LinkError> {
    sleep(pause).await;

    let is_unlocated = || links.directory.locate(&peer.id) == Location::Unknown;
    let connecting = async {
        // Before gossip has brought the address of a node that has just joined, that node can call
        // this one, and a third node can pass on a reference to it.
        while is_unlocated() && (links.is_called_by(&peer.id) || peer.has_first_calls()) {
            sleep(LOCATE_INTERVAL).await;
        }
        tunnel::connect(links, &peer.id, via.as_ref()).await
    };
    let connection = match timeout(links.config.connect_timeout, connecting).await {
        Ok(connected) => connected?,
        Err(_) if is_unlocated() => return Err(LinkError::Unlocated),
        Err(_) => return Err(LinkError::Silent),
    };

    let call = Call {
        lane: peer.lane,
        link: links.next_link(),
    };
    handshake::dial(connection, &links.local(), &peer.id, call).await
}

/// Reads and handles the acceptor's frames. It waits only for the socket.
async fn receive(
    peer: &Peer,
    half: &mut Reader,
    mut decoder: Decoder,
    config: &LinkConfig,
) -> Result<Infallible, LinkError> {
    let mut timeouts = ReadTimeouts::new(config, Instant::now());
    let mut alarm = Alarm::default();
    loop {
        // The frames are handled before the read, because some may have arrived with the handshake.
        let mut handled = 0;
        while let Some(frame) = decoder.next(FRAME_BYTES_MAX)? {
            peer.handle(frame)?;
            handled += 1;

            // Replies can take long to decode. The writer must still send its pings, and must not
            // take that time for the peer's silence.
            if handled % TURN_MESSAGES == 0 {
                peer.signals().note_received();
                yield_now().await;
            }
        }
        let has_whole_frame = handled > 0;
        if has_whole_frame || decoder.has_part() {
            peer.signals().note_received();
        }

        let now = Instant::now();
        timeouts.record_read(now, has_whole_frame, decoder.has_part());
        timeouts.check(now)?;

        match alarm
            .before(|| timeouts.ends_at(), decoder.read_from(half))
            .await
        {
            Some(Ok(0)) => {
                return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into());
            }
            Some(Ok(_)) => {}
            Some(Err(error)) => return Err(error.into()),
            None => return Err(timeouts.end()),
        }
    }
}

/// Counts a link that did not end gracefully, and reports it if its node may have crashed.
pub(crate) fn note_end(links: &Shared, node: &NodeId, why: &LinkError) {
    if let LinkError::Io(_) = why {
        links.directory.note_broken_link(node);
    }

    let counters = &links.counters;
    match why {
        LinkError::Goodbye | LinkError::ShutDown | LinkError::NodeDown | LinkError::Replaced => {}
        LinkError::Frame(_) | LinkError::Rules(_) => {
            tracing::warn!(%why, "a link was closed");
            counters.add(LinkCount::RulesBroken, 1);
            counters.add(LinkCount::LinksLost, 1);
        }
        LinkError::FrameTooSlow => {
            tracing::warn!(%why, "a link was closed");
            counters.add(LinkCount::FramesTooSlow, 1);
            counters.add(LinkCount::LinksLost, 1);
        }
        _ => counters.add(LinkCount::LinksLost, 1),
    }
}
