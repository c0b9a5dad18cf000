//! Graceful degradation, which disables optional features level by level as pressure rises, and
//! enables them again after it falls.
//!
//! **Source.** Klein et al., "Brownout: Building More Robust Cloud Applications" (ICSE 2014);
//! graceful degradation in the SRE book ("Addressing Cascading Failures").
//!
//! **Rules.**
//! - Pressure is a number that you report, where 1 is the service's full capacity. It can be
//!   utilization, queue depth divided by capacity, or calls in flight divided by the
//!   [`limiter`](crate::limiter)'s limit.
//! - A level is entered when pressure has been at `enter` or above for `hold_up`, and left when it
//!   has been below `leave` for `hold_down`. Between the two thresholds, the level stays. This
//!   hysteresis is needed because disabling features lowers the pressure.
//! - The level can rise by several steps at once. It falls one step at a time, each after its own
//!   hold time.
//! - A core feature is never switched off by pressure. An operator can switch anything, and fix the
//!   level.
//! - Without observations the level stays.
//!
//! **Defaults.** Level 1 is entered at 0.8 and left below 0.6. Level 2 is entered at 0.95 and left
//! below 0.8. The hold times are 1 s up and 10 s down.
//!
//! **When not to use it.** If all features are core, shed requests instead. Do not use it for a
//! feature that costs more to switch than to run.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::degradation::{DegradationConfig, Importance};
//!
//! let degradation = DegradationConfig::default()
//!     .feature("checkout", Importance::Core)
//!     .feature("recommendations", Importance::NonCore { off_at: 1 })
//!     .build()?;
//! let recommendations = degradation.feature("recommendations")?;
//! let now = Instant::now();
//! degradation.observe(0.9, now);
//! assert!(recommendations.is_on());
//! degradation.observe(0.9, now + Duration::from_secs(1));
//! assert!(!recommendations.is_on() && degradation.feature("checkout")?.is_on());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod config;
mod feature;
mod machine;
#[cfg(test)]
mod tests;

pub use config::DegradationConfig;
pub use feature::{Feature, Importance, Switch, UnknownFeature};
pub use machine::{Degradation, LevelChange};
