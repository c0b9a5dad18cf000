//! An auction takes bids until its end, and knows who is watching.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

use super::report::Report;

/// How often each open page reports its viewer.
pub(crate) const HEARTBEAT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "lot", version = 1)]
pub(crate) struct Lot {
    pub(crate) seller: String,
    pub(crate) title: String,
    /// In seconds since 1970.
    pub(crate) ends: u32,
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "auction", version = 1)]
pub(crate) enum Event {
    Opened(Lot),
    Bid { by: String, euros: u32 },
    Closed,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Refused {
    WrongState,
    NotAbove(u32),
}

#[derive(Default)]
pub(crate) enum Auction {
    #[default]
    New,
    Open {
        best: u32,
    },
    Closed,
}

#[treewarden::entity(name = "auctions", key = u64, event = Event)]
impl Auction {
    fn apply(&mut self, event: &Event) {
        *self = match *event {
            Event::Opened(_) => Self::Open { best: 0 },
            Event::Bid { euros, .. } => Self::Open { best: euros },
            Event::Closed => Self::Closed,
        };
    }

    pub fn open(&self, cx: &mut Context<Self>, lot: Lot) -> Result<(), Refused> {
        let Self::New = self else {
            return Err(Refused::WrongState);
        };
        let end = SystemTime::UNIX_EPOCH + Duration::from_secs(lot.ends.into());
        cx.timer_at("end", end, cx.myself().close());
        cx.persist(Event::Opened(lot));
        Ok(())
    }

    pub fn bid(&self, cx: &mut Context<Self>, by: String, euros: u32) -> Result<(), Refused> {
        match *self {
            Self::Open { best } if euros > best => cx.persist(Event::Bid { by, euros }),
            Self::Open { best } => return Err(Refused::NotAbove(best)),
            Self::New | Self::Closed => return Err(Refused::WrongState),
        }
        Ok(())
    }

    pub fn close(&self, cx: &mut Context<Self>) {
        if let Self::Open { best } = *self {
            cx.send(cx.of::<Report>("sales").add(best));
            cx.persist(Event::Closed);
        }
    }

    /// Returns the viewers. They are transient state, so this writes nothing.
    pub fn watch(&self, cx: &mut Context<Self>, user: &str) -> Vec<String> {
        let viewers = cx.transient::<Presence>();
        viewers.touch(user.into(), 3 * HEARTBEAT);
        viewers.members().take(50).cloned().collect()
    }
}

/// Keeps a row for each open auction.
pub(crate) fn list(row: &mut Option<Lot>, _: &u64, event: &Event) {
    match event {
        Event::Opened(lot) => *row = Some(lot.clone()),
        Event::Bid { .. } => {}
        Event::Closed => *row = None,
    }
}
