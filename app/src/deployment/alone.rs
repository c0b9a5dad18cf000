//! The agreement, the profile and the monitors of a single process.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::Instant;
use treewarden_runtime::{AskError, Failure};

use super::read_lease::ReadLease;
use super::{StartOrder, Wiring};
use crate::base::{Layout, NEWEST, Range};
use crate::node::{Agreement, Disk, Profile, Shared};
use crate::protocol::UPGRADE;

pub(crate) const PROFILE: Profile = Profile {
    layout: Layout::OneStore,
    defers_done: true,
    records_cancelled_calls: false,
    leases_slots: false,
    // Many innocent suspects can share one crash.
    short_turn: Duration::from_secs(1),
    limits_admission: false,
    drains_commands: true,
    repeats_calls: false,
};

#[derive(Default)]
pub(crate) struct Alone {
    /// `None` in a directory, which refuses a second process.
    pub(super) lease: Option<Arc<ReadLease>>,
}

impl Agreement for Alone {
    fn owner(&self, _: Range) -> String {
        "this process".into()
    }

    fn confirm_reply(
        &self,
        arrival: Instant,
        deadline: Instant,
    ) -> Option<BoxFuture<'static, Result<(), AskError>>> {
        self.lease.as_ref()?.confirm(arrival, deadline)
    }

    fn upgrade_formats<'a>(
        &'a self,
        shared: &'a Shared,
        _: &'a [&str],
    ) -> BoxFuture<'a, Result<Option<String>, Failure>> {
        let upgrading = shared.call_range(Range(0), UPGRADE, &());
        Box::pin(async { upgrading.await.map(|()| None) })
    }
}

pub(super) fn install(wiring: &mut Wiring) {
    let formats = wiring.shared.formats.clone();
    wiring.services.add(UPGRADE, move |_, store, (): ()| {
        let formats = formats.clone();
        async move { formats.raise(&store, NEWEST).await }
    });
    // On PostgreSQL, the process does not use its disk.
    if wiring.config.settings.database_url.is_none() {
        let disk = Disk::register(&wiring.shared, &wiring.config, true);
        wiring.add_child(StartOrder::Disk, disk.child(|_| std::future::pending()));
    }
}
