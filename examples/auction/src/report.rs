//! The sales of each day, in euros.

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "report", version = 1)]
pub(crate) struct Report {
    today: u64,
    days: Vec<u64>,
}

#[treewarden::entity(name = "reports", key = String)]
impl Report {
    pub fn add(&mut self, euros: u32) {
        self.today += u64::from(euros);
    }

    pub fn close_day(&mut self) {
        self.days.insert(0, std::mem::take(&mut self.today));
        self.days.truncate(30);
    }

    /// Returns the last 30 days, the latest first.
    pub fn days(&self) -> &[u64] {
        &self.days
    }
}
