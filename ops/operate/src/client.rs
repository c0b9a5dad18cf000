//! The HTTP client for what leaves the process by itself: spans to a collector, alerts to a webhook. It blocks, and runs on threads of its own.

use std::{sync::Arc, time::Duration};

use ureq::{Agent, tls::TlsConfig};

/// A client whose requests end after `timeout`, answered or not. Answers of any status are answers; redirects are not followed, because what is
/// sent is for the address that was given.
pub(crate) fn client(timeout: Duration) -> Agent {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let tls = TlsConfig::builder().unversioned_rustls_crypto_provider(provider);
    let config = Agent::config_builder()
        .timeout_global(Some(timeout))
        .http_status_as_error(false)
        .max_redirects(0)
        .max_redirects_will_error(false)
        .tls_config(tls.build())
        .build();
    config.new_agent()
}
