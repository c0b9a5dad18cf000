//! Policies that an operator can change at run time. A change lasts until the process exits.

use std::future::ready;
use std::sync::{Arc, Weak};
use std::time::Instant;

use treewarden_resilience::ConfigError;
use treewarden_resilience::breaker::Breaker;
use treewarden_resilience::bulkhead::Bulkhead;
use treewarden_resilience::dependency::Dependency;
use treewarden_resilience::limiter::Limiter;
use treewarden_resilience::rate::Rate;
use treewarden_resilience::status::Watch;
use treewarden_resilience::throttle::Throttle;
use treewarden_runtime::{Action, ActionOrder, Failure, System};

use super::register;

/// A policy that an operator can change at run time.
///
/// An operator can set the concurrency of a bulkhead or limiter, the permits per second of a rate
/// limit, the factor of a throttle, and the failure rate that opens a circuit breaker. A breaker
/// can also be forced open or closed, and released. A dependency offers the changes of its parts.
pub trait Adjust: Watch {
    #[doc(hidden)]
    fn offer(&self, path: Arc<str>) -> Offer;
}

#[doc(hidden)]
pub type Offer = Box<dyn Fn() -> Option<Vec<Action>> + Send + Sync>;

/// Registers a policy like [`register`], and lets an operator change it from the dashboard or the
/// `treewarden` command (feature `operate`).
pub fn register_adjustable(system: &System, name: impl Into<Arc<str>>, policy: &impl Adjust) {
    let name = name.into();
    register(system, name.clone(), policy);
    system.actions().add(policy.offer(name));
}

/// One adjustable setting of a policy. `P` is a weak handle to the policy.
struct Limit<P> {
    path: String,
    verb: &'static str,
    effect: &'static str,
    label: &'static str,
    policy: P,
    /// Returns the current value, or `None` if the policy was dropped.
    now: fn(&P) -> Option<String>,
    set: fn(&P, f64) -> Option<Result<(), ConfigError>>,
}

impl<P: Clone + Send + Sync + 'static> Limit<P> {
    fn action(&self) -> Option<Action> {
        let now = (self.now)(&self.policy)?;
        let policy = self.policy.clone();
        let set = self.set;
        let label = self.label;
        let change = move |order: ActionOrder| {
            let value = order.value.trim();
            let wrong = || Failure::msg(format!("the value is {value:?}; it has to be {label}"));
            let changed = value.parse::<f64>().map_err(|_| wrong()).and_then(|to| {
                let gone = || Failure::msg("the policy no longer exists");
                set(&policy, to).ok_or_else(gone)??;
                Ok(format!("{label}: {to} from now on"))
            });
            ready(changed)
        };
        let action = Action::new(self.path.clone(), self.verb, self.effect, change);
        Some(action.input(self.label, now))
    }

    fn offer(self) -> Offer {
        Box::new(move || Some(vec![self.action()?]))
    }
}

/// Reads tokio's clock, as the async methods of the policies do.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

/// Converts a whole number of calls. A fraction becomes 0, which every policy rejects.
fn calls(value: f64) -> u32 {
    if value.fract() == 0.0 {
        value as u32
    } else {
        0
    }
}

impl Adjust for Arc<Breaker> {
    fn offer(&self, name: Arc<str>) -> Offer {
        struct Switch {
            verb: &'static str,
            effect: &'static str,
            done: &'static str,
            change: fn(&Breaker, Instant),
        }

        let switches = [
            Switch {
                verb: "open",
                effect: "Rejects all calls until an operator releases the breaker.",
                done: "rejects all calls",
                change: Breaker::force_open,
            },
            Switch {
                verb: "close",
                effect: "Allows all calls, even if they fail, until an operator releases the breaker.",
                done: "lets all calls pass",
                change: Breaker::force_closed,
            },
            Switch {
                verb: "release",
                effect: "Closes the breaker and resets its counts. It opens automatically if too many calls fail.",
                done: "opens and closes automatically again",
                change: Breaker::release,
            },
        ];

        // The actions must not keep the breaker alive. They are withdrawn once it is dropped.
        let breaker = Arc::downgrade(self);
        let path = format!("breaker/{name}");
        let threshold = Limit::<Weak<Breaker>> {
            path: path.clone(),
            verb: "threshold",
            effect: "Sets the failure rate that opens the breaker, until the process exits. An open breaker stays open.",
            label: "share of failed calls, from 0.001 to 1",
            policy: breaker.clone(),
            now: |breaker| Some(breaker.upgrade()?.failure_ratio().to_string()),
            set: |breaker, ratio| Some(breaker.upgrade()?.set_failure_ratio(ratio)),
        };

        Box::new(move || {
            // `None` means that the breaker was dropped, which withdraws the switches too.
            let threshold = threshold.action()?;
            let offered = switches.iter().map(|switch| {
                let Switch {
                    verb,
                    effect,
                    done,
                    change,
                } = *switch;
                let breaker = breaker.clone();
                Action::new(path.clone(), verb, effect, move |_| {
                    let changed = breaker.upgrade().map(|breaker| change(&breaker, now()));
                    let gone = || Failure::msg("the breaker no longer exists");
                    ready(changed.map(|()| done.to_owned()).ok_or_else(gone))
                })
            });
            Some(offered.chain([threshold]).collect())
        })
    }
}

impl Adjust for Bulkhead {
    fn offer(&self, name: Arc<str>) -> Offer {
        let limit = Limit {
            path: format!("bulkhead/{name}"),
            verb: "limit",
            effect: "Sets the limit on concurrent calls, until the process exits. Calls in flight continue.",
            label: "calls at once, from 1 to 1000000",
            policy: self.downgrade(),
            now: |bulkhead| Some(bulkhead.upgrade()?.permits().to_string()),
            set: |bulkhead, permits| Some(bulkhead.upgrade()?.set_permits(calls(permits))),
        };
        limit.offer()
    }
}

impl Adjust for Limiter {
    fn offer(&self, name: Arc<str>) -> Offer {
        let limit = Limit {
            path: format!("limiter/{name}"),
            verb: "limit",
            effect: "Sets the maximum of the adaptive limit, until the process exits. Calls in flight continue.",
            label: "calls at once, up to 1000000",
            policy: self.downgrade(),
            now: |limiter| Some(limiter.upgrade()?.highest().to_string()),
            set: |limiter, highest| Some(limiter.upgrade()?.set_highest(calls(highest))),
        };
        limit.offer()
    }
}

impl Adjust for Arc<Rate> {
    fn offer(&self, name: Arc<str>) -> Offer {
        let limit = Limit {
            path: format!("rate/{name}"),
            verb: "limit",
            effect: "Sets the permits per second, until the process exits. Waiting callers keep their order.",
            label: "permits a second, up to 100 times more or less than in the program",
            policy: Arc::downgrade(self),
            now: |rate| Some(rate.upgrade()?.per_second().to_string()),
            set: |rate, to| Some(rate.upgrade()?.set_per_second(to, now())),
        };
        limit.offer()
    }
}

impl Adjust for Arc<Throttle> {
    fn offer(&self, name: Arc<str>) -> Offer {
        let limit = Limit {
            path: format!("throttle/{name}"),
            verb: "limit",
            effect: "Sets how many requests are sent per accepted request before throttling starts, until the process exits.",
            label: "requests for each one accepted, from 1 to 100",
            policy: Arc::downgrade(self),
            now: |throttle| Some(throttle.upgrade()?.k().to_string()),
            set: |throttle, k| Some(throttle.upgrade()?.set_k(k)),
        };
        limit.offer()
    }
}

impl Adjust for Dependency {
    fn offer(&self, name: Arc<str>) -> Offer {
        let mut parts = vec![
            self.breaker().offer(name.clone()),
            self.throttle().offer(name.clone()),
        ];
        parts.extend(self.bulkhead().map(|bulkhead| bulkhead.offer(name.clone())));
        parts.extend(self.rate().map(|rate| rate.offer(name.clone())));
        Box::new(move || {
            let mut actions = Vec::new();
            for part in &parts {
                actions.extend(part()?);
            }
            Some(actions)
        })
    }
}
