//! Who may act, and who it is. Pure: a request's head in, a name or a refusal out.
//!
//! Three dangers, and what is against each:
//!
//! | danger | what is against it |
//! |---|---|
//! | a web page that somebody on this machine looks at sends a request here | a header that browsers let no foreign page send; `Origin` has to be the page itself |
//! | its name is made to resolve to this machine | only names of this machine are served: see `http::guard` |
//! | somebody elsewhere reaches the port, or a proxy before it | only over TLS, and with a token |

use std::{fmt, sync::Arc};

use axum::http::{HeaderMap, StatusCode, header};

/// What a request has to have. No page of another origin can send it without being asked for leave first, and nobody gives that.
pub(super) const HEADER: &str = "treewarden-action";

/// The shortest token, in bytes.
pub(crate) const TOKEN_MIN: usize = 16;

/// What somebody has to know to act from elsewhere.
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

    /// Takes as long whatever is wrong.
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

/// Tells who sends a request. `None`: nobody who may act.
type Who = dyn Fn(&HeaderMap) -> Option<String> + Send + Sync;

/// Who may act.
#[derive(Clone)]
pub(crate) enum Access {
    /// Whoever reaches this machine's own address; with a token, whoever comes through a proxy on it as well.
    Local(Option<Token>),
    /// The port can be reached from elsewhere, over TLS alone: whoever has the token.
    Remote(Token),
    /// The port can be reached from elsewhere, in the clear.
    Open,
    /// The application that this is a part of knows its users.
    Asked(Arc<Who>),
    /// It only shows.
    Nobody,
}

/// Why a request may not act.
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
    /// The name of who asks, if the application knows it; otherwise they say it themselves.
    pub(super) fn check(&self, head: &HeaderMap) -> Result<Option<String>, Refused> {
        check_origin(head)?;
        match self {
            Self::Nobody => Err(forbidden("this page only shows; actions are off here")),
            Self::Open => Err(forbidden(
                "actions are not taken in the clear from other machines: keep the page on loopback, and reach it with ssh -L, kubectl \
                 port-forward, or a proxy with TLS on this machine; or give it TLS and a token",
            )),
            Self::Remote(token) => check_bearer(head, token).map(|()| None),
            Self::Asked(who) => match who(head) {
                Some(name) => Ok(Some(name)),
                None => Err(Refused {
                    status: StatusCode::UNAUTHORIZED,
                    why: "the application does not let you act",
                }),
            },
            Self::Local(_) if is_from_here(head) => Ok(None),
            Self::Local(None) => Err(forbidden(
                "whoever comes through a proxy needs a token to act, and none is set: Listen::token",
            )),
            Self::Local(Some(token)) => check_token(head, token).map(|()| None),
        }
    }

    /// Whether somebody who sends this has to give a token.
    pub(super) fn wants_token(&self, head: &HeaderMap) -> bool {
        match self {
            Self::Remote(_) => true,
            Self::Local(token) => token.is_some() && !is_from_here(head),
            Self::Open | Self::Asked(_) | Self::Nobody => false,
        }
    }
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Local(None) => "Local",
            Self::Local(Some(_)) => "Local, or with a token",
            Self::Remote(_) => "With a token",
            Self::Open => "Open",
            Self::Asked(_) => "Asked",
            Self::Nobody => "Nobody",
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
    match comes_from_here && head.contains_key(HEADER) {
        true => Ok(()),
        false => Err(forbidden(
            "another web page may not act here; a program sends the header `Treewarden-Action: 1`",
        )),
    }
}

/// Whether nobody stands between the sender and this machine's own address.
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

fn check_token(head: &HeaderMap, token: &Token) -> Result<(), Refused> {
    let forwarded = text(head, "forwarded").unwrap_or("").to_ascii_lowercase();
    let is_tls = text(head, "x-forwarded-proto") == Some("https")
        || forwarded
            .split([';', ','])
            .any(|part| matches!(part.trim(), "proto=https" | "proto=\"https\""));
    if !is_tls {
        return Err(forbidden(
            "actions are taken through a proxy only over TLS: it has to send `X-Forwarded-Proto: https`",
        ));
    }
    check_bearer(head, token)
}

fn check_bearer(head: &HeaderMap, token: &Token) -> Result<(), Refused> {
    match token.authorizes(head) {
        true => Ok(()),
        false => Err(Refused {
            status: StatusCode::UNAUTHORIZED,
            why: "the token is missing, or is another one",
        }),
    }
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

    fn local(token: Option<&str>) -> Access {
        Access::Local(token.map(Token::new))
    }

    #[test]
    fn a_foreign_page_cannot_act_whatever_it_sends() {
        let access = local(None);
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
        // As a form or an image would.
        assert!(access.check(&head(&OWN[..1])).is_err());
    }

    #[test]
    fn through_a_proxy_only_a_token_over_tls_acts() {
        let status = |access: Access, head: HeaderMap| match access.check(&head) {
            Ok(_) => StatusCode::OK,
            Err(refused) => refused.status,
        };
        let token = || local(Some("0123456789abcdef"));
        let good = ("authorization", "Bearer 0123456789abcdef");
        assert_eq!(status(token(), with(&PROXY, good)), StatusCode::OK);
        assert_eq!(
            status(local(None), with(&PROXY, good)),
            StatusCode::FORBIDDEN
        );
        assert_eq!(status(token(), head(&PROXY)), StatusCode::UNAUTHORIZED);
        for wrong in [
            "Bearer 0123456789abcdeg",
            "Bearer 0123456789abcde",
            "Bearer ",
            "0123456789abcdef",
        ] {
            let head = with(&PROXY, ("authorization", wrong));
            assert_eq!(status(token(), head), StatusCode::UNAUTHORIZED, "{wrong}");
        }
        let mut clear = with(&PROXY, good);
        clear.insert("x-forwarded-proto", HeaderValue::from_static("http"));
        assert_eq!(status(token(), clear), StatusCode::FORBIDDEN);
        // A proxy that keeps the name of this machine.
        assert_eq!(
            status(local(None), with(&OWN, ("x-forwarded-for", "10.0.0.9"))),
            StatusCode::FORBIDDEN
        );
    }

    #[test]
    fn from_other_machines_the_token_acts_whatever_else_is_said() {
        let access = Access::Remote(Token::new("0123456789abcdef"));
        let good = ("authorization", "Bearer 0123456789abcdef");
        assert_eq!(access.check(&with(&OWN, good)), Ok(None));
        assert!(access.wants_token(&head(&OWN)));
        for refused in [head(&OWN), head(&PROXY), head(&[good])] {
            assert!(access.check(&refused).is_err(), "{refused:?}");
        }
    }

    #[test]
    fn nobody_acts_on_an_open_port_and_an_application_says_who_does() {
        assert!(Access::Open.check(&head(&OWN)).is_err());
        assert!(Access::Nobody.check(&head(&OWN)).is_err());
        let asked = Access::Asked(Arc::new(|head| Some(text(head, "x-user")?.to_owned())));
        assert!(asked.check(&head(&OWN)).is_err());
        let known = asked.check(&with(&OWN, ("x-user", "eve")));
        assert_eq!(known, Ok(Some("eve".into())));
    }
}
