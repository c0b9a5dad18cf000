//! A chat. Its history is in its events, so its state has only the current step.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

use super::model::{Completion, complete, use_tool};
use super::service::Refused;
use super::tenant::Tenant;

const APPROVAL_TIME: Duration = Duration::from_secs(3 * 24 * 3600);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, EntityKey)]
pub(crate) struct ChatKey {
    pub(crate) tenant: String,
    pub(crate) user: u64,
    pub(crate) chat: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "chat-event", version = 1)]
pub(crate) enum Event {
    Opened,
    Asked(String),
    Answered(String),
    ToolWanted(String),
    /// The first release stored no name.
    ToolApproved,
    ToolApprovedBy(String),
    ToolReturned(String),
    Stopped(String),
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "chat", version = 1)]
pub(crate) enum Chat {
    #[default]
    Missing,
    Idle,
    Working,
    Approving(String),
}

#[treewarden::entity(name = "chats", key = ChatKey, event = Event, snapshot_every = 100)]
impl Chat {
    fn apply(&mut self, event: &Event) {
        *self = match event {
            Event::Opened | Event::Answered(_) | Event::Stopped(_) => Self::Idle,
            Event::ToolWanted(call) => Self::Approving(call.clone()),
            _ => Self::Working,
        };
    }

    pub(crate) fn open(&self, cx: &mut Context<Self>) {
        if *self == Self::Missing {
            cx.persist(Event::Opened);
        }
    }

    pub(crate) fn ask(&self, cx: &mut Context<Self>, text: String) -> Result<(), Refused> {
        match self {
            Self::Idle => cx.persist(Event::Asked(text)),
            Self::Missing => return Err(Refused::NotFound),
            _ => return Err(Refused::NotNow),
        }
        let tenant = cx.of::<Tenant>(&cx.key().tenant);
        cx.request(tenant.reserve(cx.key().clone()), ChatClient::reserved);
        Ok(())
    }

    pub(crate) fn reserved(&self, cx: &mut Context<Self>, outcome: Outcome<bool>) {
        match outcome.into_result() {
            Ok(true) => Self::think(cx),
            Ok(false) => self.stop(cx, "the quota is used up"),
            Err(error) => self.stop(cx, &error),
        }
    }

    fn think(cx: &mut Context<Self>) {
        cx.activity("model", complete, cx.key().clone(), ChatClient::completed);
    }

    pub(crate) fn completed(&self, cx: &mut Context<Self>, outcome: Outcome<Completion>) {
        match outcome.into_result() {
            Ok(Completion::Text(text)) => {
                Self::settle(cx, text.split_whitespace().count() as u64);
                cx.persist(Event::Answered(text));
            }
            Ok(Completion::ToolCall(call)) => {
                cx.persist(Event::ToolWanted(call));
                cx.timer("approval", APPROVAL_TIME, cx.myself().stop("not approved"));
            }
            Err(error) => self.stop(cx, &error),
        }
    }

    pub(crate) fn approve(&self, cx: &mut Context<Self>, by: String) -> Result<(), Refused> {
        let Self::Approving(call) = self else {
            return Err(Refused::NotNow);
        };
        cx.cancel_timer("approval");
        cx.persist(Event::ToolApprovedBy(by));
        cx.activity("tool", use_tool, call.clone(), ChatClient::tool_returned);
        Ok(())
    }

    pub(crate) fn tool_returned(&self, cx: &mut Context<Self>, outcome: Outcome<String>) {
        let (Ok(text) | Err(text)) = outcome.into_result();
        cx.persist(Event::ToolReturned(text));
        Self::think(cx);
    }

    /// Ends the turn, unless a tool is running.
    pub(crate) fn cancel(&self, cx: &mut Context<Self>) {
        cx.cancel_activity("reserve");
        cx.cancel_activity("model");
        if let Self::Approving(_) = self {
            cx.cancel_timer("approval");
            self.stop(cx, "denied");
        }
    }

    pub(crate) fn stop(&self, cx: &mut Context<Self>, reason: &str) {
        Self::settle(cx, 0);
        cx.persist(Event::Stopped(reason.into()));
    }

    pub(crate) fn erase(&self, cx: &mut Context<Self>) {
        Self::settle(cx, 0);
        cx.delete();
    }

    fn settle(cx: &mut Context<Self>, tokens: u64) {
        let tenant = cx.of::<Tenant>(&cx.key().tenant);
        cx.send(tenant.settle(cx.key().clone(), tokens));
    }
}
