//! The operator's actions that give up damaged or missing data.

use std::sync::Arc;

use treewarden_entities::admin::STEP_TIMEOUT;
use treewarden_persistence::Store;
use treewarden_runtime::{Action, ActionOrder, Failure};

use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::{ACCEPT_LOSS, DISCARD_DAMAGED};
use crate::tables::Messaging;
use crate::tables::damage::repair;

pub(super) fn install(wiring: &mut Wiring) {
    add_actions(wiring);
    add_range_services(wiring);
}

/// Adds the actions that an operator can run on any node.
fn add_actions(wiring: &Wiring) {
    let weak = Arc::downgrade(&wiring.shared);
    wiring.shared.system.actions().add(move || {
        let shared = weak.upgrade()?;
        let other = weak.upgrade()?;
        let path: Arc<str> = format!("app/{}", shared.name).into();

        let discards = "Permanently gives up the unreadable records of one journal of a range.";
        let accepts = "Continues without the writes whose rows are missing from the database.";
        let discard = move |order: ActionOrder| discard(shared.clone(), order.value);
        Some(vec![
            Action::new(path.clone(), "discard-damaged", discards, discard)
                .destructive()
                .input(
                    "the journal that the error names, such as 17/idempotency",
                    "",
                ),
            Action::new(path, "accept-loss", accepts, move |_| {
                accept_loss(other.clone())
            })
            .destructive(),
        ])
    });
}

/// Adds the services that carry out the actions on the owner of a range.
fn add_range_services(wiring: &mut Wiring) {
    let shared = wiring.shared.clone();
    wiring
        .services
        .add(DISCARD_DAMAGED, move |range, store: Store, name: String| {
            let state = shared.get::<Messaging>().range(range, &store);
            async move { repair(&state, &name, true).await }
        });

    wiring
        .services
        .add(ACCEPT_LOSS, |_, store: Store, (): ()| async move {
            Ok::<_, Failure>(store.accept_loss().await?)
        });
}

async fn discard(shared: Arc<Shared>, input: String) -> Result<String, Failure> {
    let prefix = Range::JOURNAL_PREFIX;
    let journal = format!("{prefix}{}", input.trim_start_matches(prefix));
    let found =
        Range::of_journal(&journal).filter(|parsed| Range::all().any(|range| range == parsed.0));
    let invalid = || {
        Failure::msg(format!(
            "{input:?} is not RANGE/NAME, such as 17/idempotency"
        ))
    };
    let (range, name) = found.ok_or_else(invalid)?;
    let count: usize = shared
        .call_range_within(range, DISCARD_DAMAGED, &name, STEP_TIMEOUT)
        .await?;
    Ok(format!(
        "unreadable records that were repaired or given up: {count}"
    ))
}

async fn accept_loss(shared: Arc<Shared>) -> Result<String, Failure> {
    let mut remaining: Option<String> = None;
    for home in shared.homes()? {
        remaining = remaining.or(shared
            .call_range_within(home, ACCEPT_LOSS, &(), STEP_TIMEOUT)
            .await?);
    }
    Ok(match remaining {
        None => "the reported losses were accepted".into(),
        Some(damage) => format!("the reported losses were accepted, but {damage}"),
    })
}
