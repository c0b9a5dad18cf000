//! Reports the stores that this node refuses to open, and lets an operator accept their loss.

use treewarden_base::lease::Token;
use treewarden_runtime::{Failure, HealthProblem};

use super::list;
use crate::kind::AnyKind;
use crate::shared::Shared;
use crate::stores::Refusal;
use crate::table::{Range, range_count};

pub(super) fn problem(kind: &dyn AnyKind, component: &str) -> Option<HealthProblem> {
    let refusals = kind.reported_stores()?.refusals();
    let of_all = match &refusals.first()?.1 {
        Refusal::KeyType(_) => Some("the key type does not match the stored data"),
        Refusal::Layout(_) => Some("the entity types use other stores than before"),
        _ => None,
    };
    if let Some(reason) = of_all {
        return Some(HealthProblem::not_ready(component, reason).with_detail(&refusals[0].1));
    }
    let open = kind.open();
    let is_owned = |(range, _): &(Range, Refusal)| open.iter().any(|(open, _)| open == range);
    let (owned, others): (Vec<_>, Vec<_>) = refusals.into_iter().partition(is_owned);
    if !owned.is_empty() {
        let reason = format!(
            "this node refuses the stores of {} of the ranges that it owns",
            owned.len()
        );
        return Some(HealthProblem::not_ready(component, reason).with_detail(describe(&owned)?));
    }
    let detail = describe(&others)?;
    let reason = format!(
        "this node cannot take over {} of the ranges, because it refuses their stores",
        others.len()
    );
    Some(HealthProblem::degraded(component, reason).with_detail(detail))
}

/// Lists the ranges, and explains the first refusal.
fn describe(refusals: &[(Range, Refusal)]) -> Option<String> {
    let (first, refusal) = refusals.first()?;
    let ranges = list(refusals.iter().map(|(range, _)| range));
    Some(format!("ranges {ranges}; range {first}: {refusal}"))
}

/// Accepts the loss of the store of one range, or of all refused ranges that this node owns.
/// Returns the number of ranges.
///
/// `name` is the entity type. The layout records which entity types share their stores. If this
/// node refuses the layout, this function instead gives up the previous stores of that type for all
/// ranges.
pub(crate) async fn accept_store_loss(
    shared: &Shared,
    name: &str,
    only: Option<u16>,
) -> Result<usize, Failure> {
    let kinds = shared.kinds();
    let kind = kinds.iter().find(|kind| kind.name() == name);
    let Some((kind, stores)) = kind.and_then(|kind| Some((kind, kind.stores()?))) else {
        return Err(Failure::msg(format!(
            "there is no entity type {name:?} with stores"
        )));
    };

    // A refused layout affects all ranges, so `only` does not apply to it.
    if shared.catalog.give_up_stores_of(name).await? {
        return Ok(range_count());
    }

    // A node can also refuse the stores of ranges that it does not own. Those are left out, because
    // accepting a loss opens the store, which needs the owner's fencing token.
    let refusals = stores.refusals();
    let mut lost = kind.open();
    lost.retain(|(range, _)| {
        only.is_none_or(|only| only == range.0)
            && refusals.iter().any(|(refused, _)| refused == range)
    });
    if let Some(range) = only.filter(|_| lost.is_empty()) {
        return Err(Failure::msg(format!(
            "failed to accept the loss of range {range} of {name:?}: this node does not own the \
             range, or does not refuse its store; use the node that reports it as not ready"
        )));
    }

    for &(range, token) in &lost {
        stores.accept_loss(range, Token(token)).await?;
        tracing::warn!(kind = name, %range, "the loss of a store was accepted; the range continues with the data that this node has");
    }
    Ok(lost.len())
}
