//! A job that asks a slow outside service for an estimate, and waits for the seller's approval.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

use super::auction::Refused;

const APPROVAL_TIMEOUT: Duration = Duration::from_secs(30 * 24 * 3600);

/// Imitates a slow, unreliable service. A real client would send `cx.idempotency_key()`.
pub(crate) async fn ask_expert(cx: ActivityContext, title: String) -> Result<u32, ActivityError> {
    tokio::time::sleep(Duration::from_secs(3)).await;
    match (cx.attempt(), title.len()) {
        (_, 0) => Err(ActivityError::permanent("the item has no title")),
        (1, _) => Err("the expert is busy".into()),
        (_, bytes) => Ok(u32::try_from(10 * bytes)?),
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "appraisal", version = 1)]
pub(crate) enum Appraisal {
    #[default]
    New,
    Asking,
    Proposed(u32),
    Approved(u32),
    Failed(String),
    Cancelled,
}

#[treewarden::entity(name = "appraisals", key = u64)]
impl Appraisal {
    pub fn start(&mut self, cx: &mut Context<Self>, title: String) {
        if *self == Self::New {
            *self = Self::Asking;
            cx.activity("ask", ask_expert, title, AppraisalClient::answered);
        }
    }

    pub fn answered(&mut self, cx: &mut Context<Self>, outcome: Outcome<u32>) {
        if *self == Self::Asking {
            *self = outcome
                .into_result()
                .map_or_else(Self::Failed, Self::Proposed);
        }
        if !self.is_over() {
            cx.timer("approval", APPROVAL_TIMEOUT, cx.myself().cancel());
        }
    }

    pub fn approve(&mut self, cx: &mut Context<Self>) -> Result<(), Refused> {
        let (Self::Proposed(euros) | Self::Approved(euros)) = *self else {
            return Err(Refused::WrongState);
        };
        *self = Self::Approved(euros);
        cx.cancel_timer("approval");
        Ok(())
    }

    pub fn cancel(&mut self, cx: &mut Context<Self>) {
        if !self.is_over() {
            *self = Self::Cancelled;
            cx.cancel_activity("ask");
            cx.cancel_timer("approval");
        }
    }
}

impl Appraisal {
    pub(crate) fn is_over(&self) -> bool {
        matches!(self, Self::Approved(_) | Self::Failed(_) | Self::Cancelled)
    }
}
