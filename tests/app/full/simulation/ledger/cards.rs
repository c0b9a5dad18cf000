//! The bank's cards, whose bulk operations, activities and requests the [duties](super::duties) use.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::prelude::*;
use treewarden::app::{ActivityOptions, Index};
use treewarden::resilience::rate::RateConfig;
use treewarden::runtime::Failure;

use super::SECOND;

/// The rate of the bulk operation `sweep`, which its operations share.
pub(super) const SWEPT_PER_SECOND: u32 = 10;
/// The number of values in a stream.
pub(super) const STREAMED: u32 = 5;
pub(super) const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default, Serialize, Deserialize, Stored)]
#[stored(name = "card", version = 1)]
pub(super) struct Card {
    pub(super) level: u64,
    /// The outcomes of its work.
    pub(super) notes: Vec<String>,
}

#[treewarden::entity(name = "cards", key = String)]
impl Card {
    /// Returns the previous level, which is 0 for a new card.
    pub fn set(&mut self, level: u64) -> u64 {
        std::mem::replace(&mut self.level, level)
    }

    /// It is rejected for a new card.
    pub fn raise(&mut self, cx: &mut Context<Self>) {
        if self.level == 0 {
            cx.periodic_timer("invalid", Duration::ZERO, cx.myself().raise());
        }
        self.level += 1;
    }

    pub fn get(&self) -> Card {
        self.clone()
    }

    pub fn erase(&self, cx: &mut Context<Self>, cards: Selection<Card>) {
        cx.bulk_delete("sweep", cards, CardClient::visited);
    }

    pub fn visit(&self, cx: &mut Context<Self>, name: String, prefix: String, times: u32) {
        for _ in 0..times {
            let cards = Selection::<Self>::prefix(&prefix);
            cx.bulk(name.clone(), cards, CardClient::raise, CardClient::visited);
        }
    }

    pub fn visited(&mut self, outcome: Outcome<BulkCounts>) {
        let handled = outcome.into_result().unwrap().handled;
        self.notes.push(handled.to_string());
    }

    pub fn emboss(&self, cx: &mut Context<Self>, tenant: String, times: u32) {
        cx.set_tenant(&tenant);
        for _ in 0..times {
            cx.activity("emboss", emboss, tenant.clone(), CardClient::ended);
        }
    }

    pub fn stream(&self, cx: &mut Context<Self>) {
        cx.activity("stream", stream, (), CardClient::ended);
    }

    pub fn ended(&mut self, outcome: Outcome<String>) {
        self.notes.push(match outcome {
            Outcome::Done(note) => note,
            other => format!("{other:?}"),
        });
    }

    pub fn shout(&self, cx: &mut Context<Self>, times: u32) {
        for _ in 0..times {
            cx.broadcast(&"x".repeat(65_000));
        }
    }

    /// Requests 60 replies, of which the first is larger than its equal share of the limit.
    pub fn gather(&self, cx: &mut Context<Self>, from: String) {
        let from = cx.of::<Self>(from);
        let describe = |number| from.describe(if number == 0 { 20_000 } else { 0 });
        let calls = (0..60).map(|number| describe(number).timeout(REPLY_TIMEOUT));
        cx.request_all(calls, CardClient::gathered);
    }

    pub fn describe(&mut self, bytes: usize) -> String {
        self.level += 1;
        "x".repeat(bytes)
    }

    pub fn gathered(&mut self, outcome: Outcome<Vec<String>>) {
        let bytes = outcome.into_result().map(|texts| texts.concat().len());
        self.notes.push(format!("{bytes:?}"));
    }
}

/// When this process has started each attempt of [`emboss`].
pub(super) type Embossed = Arc<Mutex<Vec<Instant>>>;

async fn emboss(cx: ActivityContext, tenant: String) -> Result<String, ActivityError> {
    let started = cx.resource::<Embossed>();
    started.lock().unwrap().push(Instant::now());
    Ok(tenant)
}

async fn stream(cx: ActivityContext, (): ()) -> Result<String, ActivityError> {
    for number in 0..STREAMED {
        cx.broadcast(&number).await?;
        cx.save_progress(&number).await?;
        sleep(SECOND).await;
    }
    Ok(format!("attempt {}", cx.attempt()))
}

#[derive(Clone)]
pub(super) struct Cards {
    pub(super) all: Entities<Card>,
    pub(super) by_level: Index<Card, Card, u64>,
    pub(super) embossed: Embossed,
}

pub(super) fn cards(app: &mut App) -> Result<Cards, Failure> {
    let all = app.entities::<Card>()?;
    let view = app.view(&all, "cards", |row, _, card: &Card| {
        *row = Some(card.clone());
    })?;
    let by_level = app.index(&view, "level", |card| card.level)?;
    app.bulk_shared("sweep", SWEPT_PER_SECOND)?;
    app.bulk("backfill", 400)?;
    let rate = Arc::new(RateConfig::new(1, SECOND).burst(1).build()?);
    let options = ActivityOptions::new().retry_forever().rate_limit(rate);
    app.activity_with("emboss", options, emboss)?;
    let options = ActivityOptions::new().heartbeat_timeout(3 * SECOND);
    app.activity_with("stream", options.attempts_max(1), stream)?;
    let embossed = Embossed::default();
    app.provide(embossed.clone());
    Ok(Cards {
        all,
        by_level,
        embossed,
    })
}
