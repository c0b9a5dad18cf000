//! Crashes children, once or repeatedly. Their supervisors handle this like any other failure.

use std::{
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use treewarden_runtime::{System, injection::WeakSystem};

use super::{Done, Effect, EffectCounter, Plan, common_path, in_words, targets};
use crate::{
    keeper::Shared,
    order::{Children, Order},
};

pub(super) struct Crashes {
    shared: Weak<Shared>,
    system: WeakSystem,
    order: Order,
    children: Children,
    every: Option<Duration>,
    next: Option<Instant>,
    counter: EffectCounter,
}

impl Crashes {
    pub(super) fn new(
        shared: &Arc<Shared>,
        order: &Order,
        children: Children,
        every: Option<Duration>,
    ) -> Self {
        Self {
            shared: Arc::downgrade(shared),
            system: shared.system.clone(),
            order: order.clone(),
            children,
            every,
            next: None,
            counter: EffectCounter::default(),
        }
    }

    fn targets(&self, system: &System) -> Result<Vec<Arc<str>>, String> {
        let shared = self.shared.upgrade().ok_or("this service is ending")?;
        targets(&shared, system, &self.order, &self.children)
    }

    fn crash(&self, system: &System, paths: &[Arc<str>]) {
        for path in paths {
            if system.kill_at(path) {
                self.counter.note();
            }
        }
    }
}

pub(super) fn plan(system: &System, mut crashes: Crashes) -> Result<Plan, String> {
    let paths = crashes.targets(system)?;
    let text = match crashes.every {
        None => format!("crashes {}", in_words(&paths)),
        Some(_) => format!("crashes {} first", in_words(&paths)),
    };
    let path = common_path(&crashes.children, &paths);
    let system = system.clone();
    Ok(Plan::new(path, text, move |counter| {
        crashes.counter = counter;
        crashes.crash(&system, &paths);
        crashes.next = crashes.every.map(|every| Instant::now() + every);
        Ok(match crashes.every {
            None => Box::new(Done),
            Some(_) => Box::new(crashes) as Box<dyn Effect>,
        })
    }))
}

impl Effect for Crashes {
    fn turn(&mut self, now: Instant) -> Option<Instant> {
        let every = self.every?;
        let next = self.next?;
        if now < next {
            return Some(next);
        }
        // A new seed selects different children. If too few are healthy now, none is crashed.
        self.order.seed = self.order.seed.wrapping_add(1);
        if let Some(system) = self.system.upgrade()
            && let Ok(paths) = self.targets(&system)
        {
            self.crash(&system, &paths);
        }
        self.next = Some(now + every);
        self.next
    }
}
