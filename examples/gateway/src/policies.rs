//! The policies of the gateway. Each of them rejects with a `Rejection`, which is a response.

use std::time::Duration;

use axum::{Router, http::request::Parts};
use treewarden::layers::AdmissionLayer;
use treewarden::resilience::bulkhead::BulkheadConfig;
use treewarden::resilience::dependency::{Dependency, DependencyConfig};
use treewarden::resilience::fallback::{LastGood, LastGoodConfig};
use treewarden::resilience::keyed::{PerKey, PerKeyConfig};
use treewarden::resilience::rate::RateConfig;
use treewarden::{http::RequestLayer, prelude::*, protection};

/// Creates the timeout, retries, breaker, throttle and bulkhead for one upstream.
pub(crate) fn upstream(system: &System, name: &str, time: Duration) -> Result<Dependency, Failure> {
    let bulkhead = BulkheadConfig::new(8).waiting_max(16);
    let dependency = DependencyConfig::new(time).bulkhead(bulkhead).build()?;
    protection::register_adjustable(system, name, &dependency);
    Ok(dependency)
}

/// Keeps the last price of each item for five minutes.
pub(crate) fn last_prices() -> Result<PerKey<u32, LastGood<String>>, Failure> {
    Ok(PerKeyConfig::default().build(LastGoodConfig::new(Duration::from_secs(300)))?)
}

/// Gives each request a deadline, and each tenant 100 requests an hour.
pub(crate) fn protect(routes: Router, timeout: Duration) -> Result<Router, Failure> {
    let rates = PerKeyConfig::default().build(RateConfig::new(100, Duration::from_secs(3600)))?;
    let tenant = |request: &Parts| request.headers.get("tenant").cloned();
    let routes = routes.layer(AdmissionLayer::new().per_key(rates, tenant));
    Ok(routes.layer(RequestLayer::new().timeout(timeout)))
}
