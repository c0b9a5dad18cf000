//! Workers that charge customers at a bank, behind one breaker.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::time::{sleep, timeout};
use treewarden::{
    chaos::Chaos,
    prelude::*,
    protection,
    resilience::breaker::{Breaker, BreakerConfig},
};

/// How many workers there are.
pub(crate) const WORKERS: usize = 4;

/// The latency of the bank.
const BANK_TIME: Duration = Duration::from_millis(5);

/// The timeout of a call. It is generous because this machine may be busy.
const BANK_TIME_MAX_MS: u64 = 2000;

pub(crate) struct Charge(pub(crate) Reply<Result<(), BankAway>>);

/// The customer was not charged.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BankAway;

struct Payments {
    breaker: Arc<Breaker>,
    /// Milliseconds.
    bank_time_max: Arc<AtomicU64>,
}

impl Actor for Payments {
    type Msg = Charge;
    type Error = Failure;

    async fn handle(
        &mut self,
        Charge(reply): Charge,
        _: &mut Context<Self>,
    ) -> Result<(), Failure> {
        let patience = Duration::from_millis(self.bank_time_max.load(Ordering::Relaxed));
        let asked = self.breaker.call(timeout(patience, sleep(BANK_TIME))).await;
        reply.send(asked.map_err(|_| BankAway));
        Ok(())
    }

    fn label(_: &Charge) -> &'static str {
        "Charge"
    }
}

/// Restores a setting when it is dropped.
struct WrongSetting(Arc<AtomicU64>);

impl Drop for WrongSetting {
    fn drop(&mut self) {
        self.0.store(BANK_TIME_MAX_MS, Ordering::Relaxed);
    }
}

pub(crate) fn workers(system: &System, chaos: &Chaos) -> Result<Supervisor, Failure> {
    let breaker = BreakerConfig::default().open_for(Duration::from_secs(1));
    let breaker = Arc::new(breaker.build()?);
    protection::register_adjustable(system, "bank", &breaker);
    let bank_time_max = Arc::new(AtomicU64::new(BANK_TIME_MAX_MS));
    let setting = bank_time_max.clone();
    let effect = "rolls out a configuration with which the bank never answers in time";
    chaos.add("configuration", effect, move || {
        setting.store(0, Ordering::Relaxed);
        WrongSetting(setting.clone())
    });
    let worker = |number: usize| {
        let breaker = breaker.clone();
        let bank_time_max = bank_time_max.clone();
        Child::actor(number.to_string(), move |_| {
            let breaker = breaker.clone();
            let bank_time_max = bank_time_max.clone();
            async {
                Ok(Payments {
                    breaker,
                    bank_time_max,
                })
            }
        })
    };
    Ok(Supervisor::one_for_one("payments")
        .intensity(1000, Duration::from_secs(10))
        .children((1..=WORKERS).map(worker)))
}
