//! What the gateway answers.
//!
//! Numbers are strings, and what is zero, false or empty is left out.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::Deserialize;

use crate::http::Reply;
use crate::provider::Failure;
use crate::session::{Answer, Entry};

/// Codes of gRPC.
const NOT_FOUND: u32 = 5;
const FAILED_PRECONDITION: u32 = 9;
const UNAUTHENTICATED: u32 = 16;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Header {
    revision: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Range {
    kvs: Vec<KeyValue>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct KeyValue {
    #[serde(alias = "createRevision")]
    create_revision: String,
    value: String,
    lease: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Transaction {
    header: Header,
    succeeded: bool,
}

/// A grant, and each part of a stream of renewals.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Granted {
    #[serde(rename = "ID")]
    id: String,
    #[serde(rename = "TTL")]
    ttl: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Renewals {
    result: Option<Granted>,
    error: Option<Refusal>,
}

/// An error, as the versions write it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Refusal {
    message: String,
    #[serde(alias = "grpc_code")]
    code: u32,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Login {
    token: String,
}

pub(super) fn entry(reply: &Reply) -> Result<Answer<String>, Failure> {
    let range: Range = success(reply)?;
    let Some(found) = range.kvs.into_iter().next() else {
        return Ok(Answer::Entry(None));
    };
    let owner = BASE64.decode(&found.value).unwrap_or_default();
    let entry = Entry {
        owner: String::from_utf8_lossy(&owner).into_owned(),
        // Whoever wrote the key without a lease has it until it is deleted.
        session: Some(found.lease.unwrap_or_else(|| "0".into())),
        revision: number(&found.create_revision)?,
    };
    Ok(Answer::Entry(Some(entry)))
}

pub(super) fn opened(reply: &Reply) -> Result<Answer<String>, Failure> {
    success(reply).map(|granted: Granted| Answer::Opened(granted.id))
}

pub(super) fn created(reply: &Reply) -> Result<Answer<String>, Failure> {
    if refusal(reply).code == NOT_FOUND {
        // The lease has ended before it was used.
        return Ok(Answer::Taken);
    }
    let transaction: Transaction = success(reply)?;
    match transaction.succeeded {
        true => Ok(Answer::Created(number(&transaction.header.revision)?)),
        false => Ok(Answer::Taken),
    }
}

/// `seconds` are what was asked for.
pub(super) fn renewed(reply: &Reply, seconds: u64) -> Result<Answer<String>, Failure> {
    let renewals: Renewals = success(reply)?;
    if let Some(refusal) = renewals.error {
        return match refusal.code {
            NOT_FOUND => Ok(Answer::Lost),
            _ => Err(Failure::passing(refusal.message)),
        };
    }
    // A lease that is gone has no time left, and no error says so.
    let ttl = renewals.result.and_then(|granted| granted.ttl);
    match ttl.as_deref().map(number).transpose()? {
        None | Some(0) => Ok(Answer::Lost),
        Some(granted) if granted < seconds => Err(Failure::Lasting(format!(
            "this owner took the lease for {granted} s; it can be had for {seconds} s once that is over, or given back"
        ))),
        Some(_) => Ok(Answer::Renewed),
    }
}

pub(super) fn revoked(reply: &Reply) -> Result<Answer<String>, Failure> {
    match refusal(reply).code {
        NOT_FOUND => Ok(Answer::Removed),
        _ => success(reply).map(|_: Header| Answer::Removed),
    }
}

/// The token of a login; empty if the server wants none.
pub(super) fn login(reply: &Reply) -> Result<String, Failure> {
    match refusal(reply).code {
        FAILED_PRECONDITION => Ok(String::new()),
        _ => success(reply).map(|login: Login| login.token),
    }
}

/// Whether the request was refused because its login has run out, or there was none.
pub(super) fn wants_login(reply: &Reply) -> bool {
    let refusal = refusal(reply);
    refusal.code == UNAUTHENTICATED
        || ["user name is empty", "revision of auth store is old"]
            .iter()
            .any(|said| refusal.message.contains(said))
}

fn success<T: serde::de::DeserializeOwned>(reply: &Reply) -> Result<T, Failure> {
    if reply.status == 200 {
        return reply.json();
    }
    let refusal = refusal(reply);
    let said = match &*refusal.message {
        "" => reply.text(),
        message => message.to_owned(),
    };
    let remedy = match reply.status {
        401 => "check the user and the password",
        403 => "let the user's role read and write keys that begin with the prefix of leases",
        404 => "the address has to be one of etcd 3.4 or later, with its gateway",
        _ if said.contains("user name is empty") => "give a user and a password",
        _ if said.contains("authentication failed") => "check the user and the password",
        _ => "",
    };
    Err(reply.failure(&said, remedy))
}

fn refusal(reply: &Reply) -> Refusal {
    match reply.status {
        200 => Refusal::default(),
        _ => serde_json::from_slice(&reply.body).unwrap_or_default(),
    }
}

fn number(text: &str) -> Result<u64, Failure> {
    text.parse()
        .map_err(|_| Failure::Lasting(format!("the answer has {text:?} where a number belongs")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(status: u16, body: &'static str) -> Reply {
        Reply {
            status,
            retry_after: None,
            body: body.into(),
        }
    }

    const HEADER: &str = r#""header":{"cluster_id":"15118495548433857066","member_id":"13668033151171901709","revision":"2","raft_term":"2"}"#;

    fn recorded(body: &str) -> Reply {
        let body = body.replace("HEADER", HEADER);
        Reply {
            body: body.into(),
            ..reply(200, "")
        }
    }

    #[test]
    fn a_key_is_somebodys_lease_and_none_is_nobodys() {
        let none = entry(&recorded("{HEADER}"));
        assert_eq!(none, Ok(Answer::Entry(None)));
        let found = entry(&recorded(
            r#"{HEADER,"kvs":[{"key":"dHJlZXdhcmRlbi9h","create_revision":"2","mod_revision":"2","version":"1","value":"bWU=","lease":"4111120809501617160"}],"count":"1"}"#,
        ));
        let expected = Entry {
            owner: "me".into(),
            session: Some("4111120809501617160".into()),
            revision: 2,
        };
        assert_eq!(found, Ok(Answer::Entry(Some(expected))));
    }

    #[test]
    fn what_is_left_out_means_no() {
        let yes = recorded(
            r#"{HEADER,"succeeded":true,"responses":[{"response_put":{"header":{"revision":"2"}}}]}"#,
        );
        assert_eq!(created(&yes), Ok(Answer::Created(2)));
        assert_eq!(created(&recorded("{HEADER}")), Ok(Answer::Taken));
        let kept = recorded(r#"{"result":{HEADER,"ID":"7","TTL":"20"}}"#);
        assert_eq!(renewed(&kept, 20), Ok(Answer::Renewed));
        assert!(matches!(renewed(&kept, 21), Err(Failure::Lasting(_))));
        let lost = recorded(r#"{"result":{HEADER,"ID":"77"}}"#);
        assert_eq!(renewed(&lost, 20), Ok(Answer::Lost));
    }

    #[test]
    fn a_lease_that_is_gone_is_no_error() {
        let gone = reply(
            404,
            r#"{"error":"etcdserver: requested lease not found","message":"etcdserver: requested lease not found","code":5}"#,
        );
        assert_eq!(created(&gone), Ok(Answer::Taken));
        assert_eq!(revoked(&gone), Ok(Answer::Removed));
    }

    #[test]
    fn an_error_says_what_to_do() {
        for (status, body, hint) in [
            (
                403,
                r#"{"error":"etcdserver: permission denied","message":"etcdserver: permission denied","code":7}"#,
                "role",
            ),
            (
                400,
                r#"{"error":"etcdserver: user name is empty","message":"etcdserver: user name is empty","code":3}"#,
                "give a user",
            ),
            (404, "Not Found\n", "etcd 3.4"),
            (200, "<html>", "is the address right"),
        ] {
            let Err(Failure::Lasting(why)) = entry(&reply(status, body)) else {
                panic!("{body} passes");
            };
            assert!(why.contains(hint), "{why}");
        }
        let busy = r#"{"code":14, "message":"etcdserver: no leader", "details":[]}"#;
        assert_eq!(
            entry(&reply(503, busy)),
            Err(Failure::passing("etcdserver: no leader (503)"))
        );
    }

    #[test]
    fn a_login_is_made_again_when_it_has_run_out() {
        let old = r#"{"error":"etcdserver: invalid auth token","message":"etcdserver: invalid auth token","code":16}"#;
        assert!(wants_login(&reply(401, old)));
        assert!(!wants_login(&recorded("{HEADER}")));
        let unused = r#"{"error":"etcdserver: authentication is not enabled","message":"etcdserver: authentication is not enabled","code":9}"#;
        assert_eq!(login(&reply(412, unused)), Ok(String::new()));
    }
}
