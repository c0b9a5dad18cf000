//! Decides who may run actions, from the headers of a request.
//!
//! It defends against three threats:
//!
//! - A website sends a request through the operator's browser. Actions need a custom header, which
//!   browsers do not send across origins, and `Origin` must be the dashboard itself.
//! - A website's name resolves to this machine (DNS rebinding). See `http::guard`.
//! - A remote client reaches the port or a proxy. Its actions need TLS, which protects the token.
//!
//! `http::guard` has checked the token before, for reads too.

use std::{fmt, sync::Arc};

use axum::http::{HeaderMap, StatusCode, header};

/// The header that every action needs. A cross-origin page would need a CORS preflight to send it.
pub(super) const HEADER: &str = "treewarden-action";

/// The shortest token, in bytes.
pub(crate) const TOKEN_MIN: usize = 16;

/// The bearer token that each request to the API needs.
#[derive(Clone)]
pub(crate) struct Token(Arc<str>);

impl Token {
    pub(crate) fn new(text: &str) -> Self {
        Self(crate::text::trimmed(text).into())
    }

    pub(crate) fn is_short(&self) -> bool {
        self.0.len() < TOKEN_MIN
    }

    pub(crate) fn fits_in_header(&self) -> bool {
        self.0.bytes().all(|byte| matches!(byte, b' '..=b'~'))
    }

    /// Returns whether the request has this token as its bearer token.
    pub(crate) fn authorizes(&self, head: &HeaderMap) -> bool {
        let given = text(head, header::AUTHORIZATION).and_then(|given| given.split_once(' '));
        given.is_some_and(|(scheme, given)| {
            scheme.eq_ignore_ascii_case("bearer") && self.is(given.trim())
        })
    }

    /// Compares the tokens in a time that does not depend on which bytes differ.
    fn is(&self, given: &str) -> bool {
        let pairs = given.bytes().zip(self.0.bytes());
        let difference = pairs.fold(0, |difference, (a, b)| difference | (a ^ b));
        given.len() == self.0.len() && std::hint::black_box(difference) == 0
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token")
    }
}

/// Returns the user of a request, or `None` if the user may not run actions.
type Who = dyn Fn(&HeaderMap) -> Option<String> + Send + Sync;

/// The rule that decides which clients may run actions.
#[derive(Clone)]
pub(crate) enum Access {
    /// Clients on loopback, and those that reach a local proxy over TLS.
    Local,
    /// The port is reachable from the network over TLS.
    Remote,
    /// The port is reachable from the network without TLS, so all actions are rejected.
    Open,
    /// The application that embeds the dashboard authenticates its users.
    Asked(Arc<Who>),
    /// The dashboard allows no actions.
    ReadOnly,
}

/// The reason why a request may not run an action.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Refused {
    pub(super) status: StatusCode,
    pub(super) why: &'static str,
}

fn forbidden(why: &'static str) -> Refused {
    Refused {
        status: StatusCode::FORBIDDEN,
        why,
    }
}

impl Access {
    /// Checks that a request may run actions. Returns the user's name if the application knows it.
    /// Otherwise the client supplies the name.
    pub(super) fn check(&self, head: &HeaderMap) -> Result<Option<String>, Refused> {
        check_origin(head)?;
        match self {
            Self::ReadOnly => Err(forbidden("this dashboard is read-only")),
            Self::Open => Err(forbidden(
                "actions from other machines need TLS; set Listen::tls, or keep the dashboard on loopback and reach it with ssh -L, \
                 kubectl port-forward or a local TLS proxy",
            )),
            Self::Remote => Ok(None),
            Self::Asked(who) => match who(head) {
                Some(name) => Ok(Some(name)),
                None => Err(Refused {
                    status: StatusCode::UNAUTHORIZED,
                    why: "the application does not allow this user to run actions",
                }),
            },
            Self::Local if is_from_here(head) || has_reached_proxy_over_tls(head) => Ok(None),
            Self::Local => Err(forbidden(
                "actions through a proxy need TLS; the proxy must send `X-Forwarded-Proto: https`",
            )),
        }
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Local => "Local",
            Self::Remote => "Remote",
            Self::Open => "Open",
            Self::Asked(_) => "Asked",
            Self::ReadOnly => "ReadOnly",
        })
    }
}

fn text(head: &HeaderMap, name: impl header::AsHeaderName) -> Option<&str> {
    head.get(name).map(|value| value.to_str().unwrap_or("?"))
}

fn check_origin(head: &HeaderMap) -> Result<(), Refused> {
    let host = text(head, header::HOST).unwrap_or("");
    let is_own = |origin: &str| {
        let origin = origin.split_once("://").map(|(_, host)| host);
        origin.is_some_and(|origin| origin.eq_ignore_ascii_case(host))
    };
    let comes_from_here = text(head, header::ORIGIN).is_none_or(is_own)
        && matches!(text(head, "sec-fetch-site"), None | Some("same-origin"));
    if comes_from_here && head.contains_key(HEADER) {
        Ok(())
    } else {
        Err(forbidden(
            "cross-origin actions are not allowed; a program must send the header `Treewarden-Action: 1`",
        ))
    }
}

/// Returns whether the request came directly to loopback, without a proxy.
fn is_from_here(head: &HeaderMap) -> bool {
    let host = text(head, header::HOST).unwrap_or("").to_ascii_lowercase();
    let is_local = ["localhost", "127.0.0.1", "[::1]"].iter().any(|name| {
        let port = host.strip_prefix(name);
        port.is_some_and(|port| port.is_empty() || port.starts_with(':'))
    });
    let proxy = [
        "forwarded",
        "x-forwarded-for",
        "x-forwarded-host",
        "x-forwarded-proto",
        "x-real-ip",
        "via",
    ];
    is_local && !proxy.iter().any(|name| head.contains_key(*name))
}

fn has_reached_proxy_over_tls(head: &HeaderMap) -> bool {
    let forwarded = text(head, "forwarded").unwrap_or("").to_ascii_lowercase();
    text(head, "x-forwarded-proto") == Some("https")
        || forwarded
            .split([';', ','])
            .any(|part| matches!(part.trim(), "proto=https" | "proto=\"https\""))
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderName, HeaderValue};

    use super::*;

    const OWN: [(&str, &str); 2] = [("host", "localhost:9465"), (HEADER, "1")];
    const PROXY: [(&str, &str); 4] = [
        ("host", "ops.example.com"),
        (HEADER, "1"),
        ("x-forwarded-for", "10.0.0.9"),
        ("x-forwarded-proto", "https"),
    ];

    fn head(lines: &[(&'static str, &'static str)]) -> HeaderMap {
        let lines = lines.iter().map(|(name, value)| {
            (
                HeaderName::from_static(name),
                HeaderValue::from_static(value),
            )
        });
        lines.collect()
    }

    fn with(
        lines: &[(&'static str, &'static str)],
        more: (&'static str, &'static str),
    ) -> HeaderMap {
        let mut head = head(lines);
        head.insert(
            HeaderName::from_static(more.0),
            HeaderValue::from_static(more.1),
        );
        head
    }

    #[test]
    fn cross_origin_requests_cannot_run_actions() {
        let access = Access::Local;
        assert_eq!(access.check(&head(&OWN)), Ok(None));
        assert_eq!(
            access.check(&with(&OWN, ("origin", "http://localhost:9465"))),
            Ok(None)
        );
        for foreign in [
            ("origin", "http://evil.example"),
            ("origin", "http://localhost:8080"),
            ("origin", "null"),
            ("sec-fetch-site", "cross-site"),
            ("sec-fetch-site", "same-site"),
        ] {
            assert!(access.check(&with(&OWN, foreign)).is_err(), "{foreign:?}");
        }
        // A form or an image sends no custom header.
        assert!(access.check(&head(&OWN[..1])).is_err());
    }

    #[test]
    fn proxied_actions_need_tls() {
        assert_eq!(Access::Local.check(&head(&PROXY)), Ok(None));
        let unencrypted = with(&PROXY, ("x-forwarded-proto", "http"));
        assert!(Access::Local.check(&unencrypted).is_err());

        // A proxy can keep the loopback host name.
        let disguised = with(&OWN, ("x-forwarded-for", "10.0.0.9"));
        assert!(Access::Local.check(&disguised).is_err());
    }

    #[test]
    fn only_the_whole_token_authorizes_a_request() {
        let token = Token::new("0123456789abcdef");
        let authorizes = |given| token.authorizes(&head(&[("authorization", given)]));

        assert!(authorizes("Bearer 0123456789abcdef"));
        for wrong in [
            "Bearer 0123456789abcdeg",
            "Bearer 0123456789abcde",
            "Bearer ",
            "0123456789abcdef",
        ] {
            assert!(!authorizes(wrong), "{wrong}");
        }
    }

    #[test]
    fn open_port_rejects_actions_and_application_authorizes_users() {
        assert!(Access::Open.check(&head(&OWN)).is_err());
        assert!(Access::ReadOnly.check(&head(&OWN)).is_err());
        let asked = Access::Asked(Arc::new(|head| Some(text(head, "x-user")?.to_owned())));
        assert!(asked.check(&head(&OWN)).is_err());
        let known = asked.check(&with(&OWN, ("x-user", "eve")));
        assert_eq!(known, Ok(Some("eve".into())));
    }
}
