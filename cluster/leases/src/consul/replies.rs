//! Interprets Consul's responses.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::Deserialize;

use crate::http::Reply;
use crate::provider::Failure;
use crate::session::{Answer, Entry, shorter_than};

/// The response to a transaction that was committed (200) or rolled back (409).
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Transaction {
    results: Option<Vec<Outcome>>,
    errors: Option<Vec<Refusal>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Refusal {
    what: String,
}

#[derive(Debug, Deserialize)]
struct Outcome {
    #[serde(rename = "KV")]
    key: Key,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Key {
    value: Option<String>,
    session: Option<String>,
    modify_index: u64,
}

#[derive(Debug, Deserialize)]
struct Opened {
    #[serde(rename = "ID")]
    id: String,
}

#[derive(Debug, Deserialize)]
struct Session {
    #[serde(rename = "TTL")]
    ttl: String,
}

pub(super) fn entry(reply: &Reply) -> Result<Answer<String>, Failure> {
    let Some(key) = transaction(reply)? else {
        return Ok(Answer::Entry(None));
    };
    let owner = BASE64.decode(key.value.unwrap_or_default());
    let entry = Entry {
        owner: String::from_utf8_lossy(&owner.unwrap_or_default()).into_owned(),
        session: key.session.filter(|session| !session.is_empty()),
        revision: key.modify_index,
    };
    Ok(Answer::Entry(Some(entry)))
}

pub(super) fn opened(reply: &Reply) -> Result<Answer<String>, Failure> {
    check(reply)?;
    reply.json().map(|opened: Opened| Answer::Opened(opened.id))
}

pub(super) fn created(reply: &Reply) -> Result<Answer<String>, Failure> {
    match transaction(reply)? {
        Some(key) => Ok(Answer::Created(key.modify_index)),
        // The key is locked or in its lock delay, or the session has expired.
        None => Ok(Answer::Taken),
    }
}

/// Interprets the response to a renewal. `seconds` is the requested TTL.
pub(super) fn renewed(reply: &Reply, seconds: u64) -> Result<Answer<String>, Failure> {
    if reply.status == 404 {
        return Ok(Answer::Lost);
    }
    check(reply)?;
    let sessions: Vec<Session> = reply.json()?;
    let ttl = sessions
        .first()
        .map(|session| session.ttl.trim_end_matches('s'));
    match ttl.map(str::parse::<u64>) {
        None => Ok(Answer::Lost),
        Some(Ok(granted)) if granted < seconds => Err(shorter_than(granted, seconds)),
        Some(_) => Ok(Answer::Renewed),
    }
}

/// Succeeds if the key was deleted, or has been replaced in the meantime.
pub(super) fn removed(reply: &Reply) -> Result<(), Failure> {
    transaction(reply).map(drop)
}

pub(super) fn closed(reply: &Reply) -> Result<Answer<String>, Failure> {
    check(reply).map(|()| Answer::Removed)
}

/// Returns the transaction's key, or `None` if it was rolled back or the key does not exist.
fn transaction(reply: &Reply) -> Result<Option<Key>, Failure> {
    if reply.status != 409 {
        check(reply)?;
    }
    let Transaction { results, errors } = reply.json()?;
    let errors = errors.unwrap_or_default();
    let denied = errors
        .iter()
        .find(|error| error.what.contains("ermission denied"));
    if let Some(denied) = denied {
        return Err(reply.failure(&denied.what, DENIED));
    }
    let key = results.unwrap_or_default().into_iter().next();
    Ok(key.filter(|_| errors.is_empty()).map(|outcome| outcome.key))
}

const DENIED: &str = "the ACL token needs write access to sessions and to the key prefix of leases";

fn check(reply: &Reply) -> Result<(), Failure> {
    let remedy = match reply.status {
        200 => return Ok(()),
        401 | 403 => DENIED,
        404 => "the server must be Consul 1.7 or later",
        _ => "",
    };
    Err(reply.failure(&reply.text(), remedy))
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

    #[test]
    fn key_without_a_session_is_not_held() {
        let locked = reply(
            200,
            r#"{"Results":[{"KV":{"LockIndex":1,"Key":"a","Flags":0,"Value":"bWU=","Session":"adf4238a","CreateIndex":5,"ModifyIndex":7}}],"Errors":null}"#,
        );
        let free = reply(
            200,
            r#"{"Results":[{"KV":{"LockIndex":1,"Key":"a","Flags":0,"Value":null,"CreateIndex":5,"ModifyIndex":8}}],"Errors":null}"#,
        );
        let expected = |owner: &str, session: Option<&str>, revision| {
            Ok(Answer::Entry(Some(Entry {
                owner: owner.into(),
                session: session.map(Into::into),
                revision,
            })))
        };
        assert_eq!(entry(&locked), expected("me", Some("adf4238a"), 7));
        assert_eq!(entry(&free), expected("", None, 8));
    }

    #[test]
    fn rolled_back_transaction_reports_the_reason() {
        let missing =
            r#"{"Results":null,"Errors":[{"OpIndex":0,"What":"key \"a\" doesn't exist"}]}"#;
        assert_eq!(entry(&reply(409, missing)), Ok(Answer::Entry(None)));
        let held = r#"{"Results":null,"Errors":[{"OpIndex":0,"What":"failed to lock key \"a\", lock is already held"}]}"#;
        assert_eq!(created(&reply(409, held)), Ok(Answer::Taken));
        let denied = r#"{"Results":null,"Errors":[{"OpIndex":0,"What":"Permission denied"}]}"#;
        let Err(Failure::Lasting(why)) = created(&reply(409, denied)) else {
            panic!("it passes");
        };
        assert!(why.contains("needs write"), "{why}");
    }

    #[test]
    fn expired_session_is_lost_and_a_shorter_ttl_is_rejected() {
        let gone = reply(404, "Session id 'adf4238a' not found");
        assert_eq!(renewed(&gone, 10), Ok(Answer::Lost));
        let there = reply(200, r#"[{"ID":"adf4238a","TTL":"10s","NodeChecks":null}]"#);
        assert_eq!(renewed(&there, 10), Ok(Answer::Renewed));
        assert!(matches!(renewed(&there, 11), Err(Failure::Lasting(_))));
    }

    #[test]
    fn missing_leader_is_a_transient_failure() {
        let failure = entry(&reply(500, "No cluster leader"));
        assert_eq!(failure, Err(Failure::passing("No cluster leader (500)")));
    }
}
