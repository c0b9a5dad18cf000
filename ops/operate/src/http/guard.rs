//! Checks the host name and the token of requests to the dashboard.
//!
//! Listening on loopback is not enough. With DNS rebinding, any website could make its name resolve
//! to 127.0.0.1 and read the dashboard through the operator's browser.

use axum::{
    Json,
    extract::{Request, State},
    http::{HeaderName, HeaderValue, StatusCode, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use serde_json::json;

use crate::actions::{Refusals, Token};

/// The Content Security Policy. It allows only resources from this server, and no inline scripts.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
    frame-ancestors 'none'; base-uri 'none'; form-action 'self'";

/// The additional host names under which the dashboard is served, in lower case.
#[derive(Clone, Debug)]
pub(super) struct HostNames(pub(super) std::sync::Arc<[String]>);

impl HostNames {
    fn has(&self, host: &str) -> bool {
        // The port is ignored, because it may belong to a tunnel.
        let name = match host.strip_prefix('[') {
            Some(rest) => rest.split(']').next().unwrap_or(""),
            None => host.split(':').next().unwrap_or(""),
        };
        let name = name.to_ascii_lowercase();
        matches!(&*name, "localhost" | "127.0.0.1" | "::1") || self.0.contains(&name)
    }
}

pub(super) async fn guard(
    State(hosts): State<HostNames>,
    request: Request,
    next: Next,
) -> Response {
    let host = request.headers().get(header::HOST);
    let host = host.and_then(|host| host.to_str().ok()).unwrap_or("");
    let mut response = if hosts.has(host) {
        next.run(request).await
    } else {
        let text = "the dashboard is not served under this host name; use localhost, or allow the name with Listen::host\n";
        (StatusCode::MISDIRECTED_REQUEST, text).into_response()
    };
    let head = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (
            HeaderName::from_static("cross-origin-resource-policy"),
            "same-origin",
        ),
    ] {
        head.insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Middleware that rejects requests without the bearer token.
pub(super) async fn require_token(
    State((token, refusals)): State<(Token, Refusals)>,
    request: Request,
    next: Next,
) -> Response {
    if token.authorizes(request.headers()) {
        return next.run(request).await;
    }
    if !request.method().is_safe() {
        refusals.record("the token is missing or wrong");
    }
    // The dashboard recognizes the realm and prompts for the token.
    let challenge = [(header::WWW_AUTHENTICATE, "Bearer realm=\"treewarden\"")];
    let error = "the token is missing or wrong; send it as `Authorization: Bearer TOKEN`";
    (
        StatusCode::UNAUTHORIZED,
        challenge,
        Json(json!({ "error": error })),
    )
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_and_allowed_host_names_are_served() {
        let hosts = HostNames(["ops.example.com".into()].into());
        for host in [
            "localhost",
            "LOCALHOST:9465",
            "127.0.0.1:1",
            "[::1]:9465",
            "Ops.Example.com:443",
        ] {
            assert!(hosts.has(host), "{host}");
        }
        for host in [
            "",
            "evil.example",
            "localhost.evil.example:9465",
            "127.0.0.1.nip.io",
            "[::2]:1",
            "10.0.0.1",
        ] {
            assert!(!hosts.has(host), "{host}");
        }
    }
}
