//! How an order gets from the coordinator to a host.
//!
//! No vacant bucket is assigned until each host has reported. A broken link between two nodes takes
//! neither of them down, so the order then goes through a third host. The revision of an order makes
//! it safe to send it both ways.

use std::{sync::Arc, time::Duration};

use treewarden_base::task;
use treewarden_cluster::{
    internal::Server,
    membership::NodeId,
    remote::{Lane, OpenRefusal, RemoteAskError},
};

use super::{
    Settings,
    protocol::{Forward, Order, Outcome, Request, forward_target, host_on},
};
use crate::{log_limit::log_limited, succession::candidates};

/// How long a host has to answer an order before it gets no further buckets.
const ORDER_TIMEOUT: Duration = Duration::from_secs(2);

/// Sends an order to a host. If there is no link to it, the host on `detour` forwards the order.
pub(super) async fn send(
    settings: &Settings,
    there: &NodeId,
    order: Order,
    detour: Option<NodeId>,
) -> Outcome {
    let Settings { name, node, .. } = settings;
    let outcome = send_directly(settings, there, Some(order.clone())).await;
    let lacks_link =
        matches!(outcome, Outcome::Unknown) && !host_on(node, there, name).is_connected();
    let Some(detour) = detour.filter(|_| lacks_link) else {
        return outcome;
    };

    let to = there.clone();
    let forwarder = node
        .remote(&detour, &forward_target(name))
        .on(Lane::Control);
    let asking = forwarder.ask(|reply| Forward { to, order, reply });
    asking.timeout(ORDER_TIMEOUT).await.unwrap_or_else(|error| {
        tracing::debug!(keyed = &**name, %there, %detour, %error, "a host did not forward an order");
        Outcome::Unknown
    })
}

/// Returns the server that forwards the orders of a coordinator.
pub(super) fn forwarder(settings: Arc<Settings>) -> Server<Forward> {
    Server::new(move |Forward { to, order, reply }| {
        let settings = settings.clone();
        task::detach(async move { reply.send(send_directly(&settings, &to, Some(order)).await) });
    })
}

/// Logs it if the oldest other host has another version of this protocol. Its coordinator would give
/// this host no keys.
pub(super) async fn check_version(settings: &Settings) {
    let Settings { name, node, .. } = settings;
    if let Some(oldest) = candidates(node, name, settings.config.role.as_ref()).first() {
        send_directly(settings, oldest, None).await;
    }
}

async fn send_directly(settings: &Settings, there: &NodeId, order: Option<Order>) -> Outcome {
    let host = host_on(&settings.node, there, &settings.name);
    let asking = host.ask(|reply| Request(order, reply));
    match asking.timeout(ORDER_TIMEOUT).await {
        Ok(report) => Outcome::Reported(report),
        Err(RemoteAskError::NotOpened(OpenRefusal::WrongVersion { .. })) => {
            log_limited!(
                settings.provider,
                warn,
                "a host runs another release of Treewarden, so keys move only among the hosts of the \
                 coordinator's release; finish the upgrade of all nodes",
                keyed = &*settings.name,
                %there
            );
            Outcome::Unknown
        }
        Err(error) => {
            tracing::debug!(keyed = &*settings.name, %there, %error, "a host did not report its buckets");
            Outcome::Unknown
        }
    }
}
