//! Connects the four parts to the app.

use treewarden::app::prelude::*;

use super::appraisal::{Appraisal, ask_expert};
use super::auction::{Auction, Lot, list};
use super::report::Report;

#[derive(Clone)]
pub(crate) struct Market {
    pub(crate) auctions: Entities<Auction>,
    pub(crate) appraisals: Entities<Appraisal>,
    pub(crate) reports: Entities<Report>,
    pub(crate) by_seller: Index<Auction, Lot, String>,
}

pub(crate) fn build(app: &mut App) -> Result<Market, Failure> {
    let auctions = app.entities()?;
    let reports = app.entities::<Report>()?;
    let open = app.view(&auctions, "open", list)?;
    let four_at_once = ActivityOptions::new().cluster_concurrency(4);
    app.activity_with("expert", four_at_once, ask_expert)?;
    let midnight = Schedule::cron("0 0 * * *", "Europe/Berlin")?;
    app.schedule("nightly", &midnight, reports.of("sales").close_day())?;
    Ok(Market {
        auctions,
        appraisals: app.entities()?,
        reports,
        by_seller: app.index(&open, "seller", |lot| lot.seller.clone())?,
    })
}
