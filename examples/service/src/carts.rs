//! Shopping carts. An idle cart expires, and each partition holds a limited number of carts.

use std::collections::HashMap;
use std::time::Duration;

use treewarden::prelude::*;
use treewarden::runtime::Timer;
use treewarden::supervisor::PartitionSupervisor;

use super::catalogue::Line;
use super::http::Refused;

const CARTS_MAX: usize = 25_000;
const LINES_MAX: usize = 100;
const LIFE: Duration = Duration::from_secs(30 * 60);

#[derive(Default)]
pub(super) struct Carts(HashMap<u64, (Vec<Line>, Option<Timer>)>);

pub(super) fn partitions() -> PartitionSupervisor {
    PartitionSupervisor::new("carts", 4, |number| {
        Child::actor(number.to_string(), |_| async { Ok(Carts::default()) })
            .mailbox(Mailbox::bounded(1024).overflow(Overflow::Refuse))
    })
    .with(|supervisor| supervisor.intensity(20, Duration::from_secs(10)))
}

#[treewarden::actor]
impl Carts {
    #[ask]
    pub(super) fn add(
        &mut self,
        id: u64,
        line: Line,
        cx: &mut Context<Self>,
    ) -> Result<(), Refused> {
        if self.0.len() >= CARTS_MAX && !self.0.contains_key(&id) {
            return Err(Refused::BUSY);
        }
        let (lines, expiry) = self.0.entry(id).or_default();
        if lines.len() >= LINES_MAX {
            return Err(Refused::CartIsFull);
        }
        lines.push(line);
        if let Some(earlier) = expiry.replace(cx.send_after(LIFE, CartsMsg::Expire(id))) {
            earlier.cancel();
        }
        Ok(())
    }

    #[ask]
    pub(super) fn get(&mut self, id: u64) -> Option<Vec<Line>> {
        self.0.get(&id).map(|(lines, _)| lines.clone())
    }

    /// Empties the cart, for a checkout.
    #[ask]
    pub(super) fn take(&mut self, id: u64) -> Option<Vec<Line>> {
        let (lines, expiry) = self.0.remove(&id)?;
        if let Some(expiry) = expiry {
            expiry.cancel();
        }
        Some(lines)
    }

    /// Restores a cart after a failed checkout. Items are dropped if the customer has refilled the
    /// cart in the meantime.
    #[tell]
    pub(super) fn put_back(&mut self, id: u64, lines: Vec<Line>, cx: &mut Context<Self>) {
        for line in lines {
            let _ = self.add(id, line, cx);
        }
    }

    #[tell]
    pub(super) fn expire(&mut self, id: u64) {
        self.0.remove(&id);
    }
}
