//! `Lease` objects, and the API server's responses.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::Deserialize;
use serde_json::{Value, json};
use treewarden_base::lease::Token;

use crate::http::Reply;
use crate::provider::{Failure, seconds};
use crate::record::{Answer, Record, Stored};

const TOKEN: &str = "treewarden/token";
const NAME: &str = "treewarden/lease";
/// The TTL of a lease without `leaseDurationSeconds`.
const TTL_UNSAID: Duration = Duration::from_secs(15);

/// An object as it is stored on the server. Fields that other programs have written are preserved.
#[derive(Clone, Debug)]
pub(super) struct Object {
    version: String,
    value: Arc<Value>,
}

impl PartialEq for Object {
    fn eq(&self, other: &Self) -> bool {
        self.version == other.version
    }
}

/// The body of an error response.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Status {
    message: String,
    details: Details,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Details {
    kind: String,
    retry_after_seconds: u64,
}

pub(super) fn read(reply: &Reply) -> Result<Answer<Object>, Failure> {
    match reply.status {
        404 => {
            // An unknown path also returns 404, but its details do not name `leases`.
            match status(reply).details.kind.as_str() {
                "leases" => Ok(Answer::Stored(None)),
                _ => Err(refused(reply)),
            }
        }
        200 => Ok(Answer::Stored(Some(Object::of(reply)?.stored()?))),
        _ => Err(refused(reply)),
    }
}

pub(super) fn created(reply: &Reply) -> Result<Answer<Object>, Failure> {
    match reply.status {
        // The object exists now, whichever client has created it.
        200 | 201 | 409 => Ok(Answer::Created),
        _ => Err(refused(reply)),
    }
}

pub(super) fn written(reply: &Reply) -> Result<Answer<Object>, Failure> {
    match reply.status {
        200 | 201 => Ok(Answer::Written(Object::of(reply)?)),
        404 | 409 => Ok(Answer::Changed),
        _ => Err(refused(reply)),
    }
}

/// Returns an object without a holder.
pub(super) fn free(object: &str, namespace: &str, name: &str) -> Value {
    json!({
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": { "name": object, "namespace": namespace, "annotations": { NAME: name } },
        "spec": {},
    })
}

impl Object {
    fn of(reply: &Reply) -> Result<Self, Failure> {
        let mut value: Value = reply.json()?;
        if let Some(metadata) = value["metadata"].as_object_mut() {
            // This field is long, and the server keeps it if an update omits it.
            metadata.remove("managedFields");
        }
        let version = value["metadata"]["resourceVersion"].as_str();
        let version = version.unwrap_or_default().to_owned();
        let value = Arc::new(value);
        Ok(Self { version, value })
    }

    fn stored(self) -> Result<Stored<Self>, Failure> {
        let revision = self.version.parse().map_err(|_| {
            let version = &self.version;
            Failure::Lasting(format!(
                "the resourceVersion of the object is {version:?}; fencing tokens need numeric versions"
            ))
        })?;
        let metadata = &self.value["metadata"];
        let spec = &self.value["spec"];
        let owner = spec["holderIdentity"].as_str();
        let token = metadata["annotations"][TOKEN].as_str();
        let record = Record {
            owner: owner.filter(|owner| !owner.is_empty()).map(str::to_owned),
            token: Token(
                token
                    .and_then(|token| token.parse().ok())
                    .unwrap_or_default(),
            ),
            ttl: match spec["leaseDurationSeconds"].as_u64() {
                Some(seconds) => Duration::from_secs(seconds),
                None => TTL_UNSAID,
            },
        };
        Ok(Stored {
            record,
            version: self,
            revision,
        })
    }

    /// Returns a copy of the object that contains `record`.
    pub(super) fn with(&self, record: &Record, name: &str, now: SystemTime) -> Value {
        let mut value = Value::clone(&self.value);
        let annotations = &mut value["metadata"]["annotations"];
        let token = record.token.to_string();
        let is_taken = annotations[TOKEN] != token.as_str();
        annotations[TOKEN] = token.into();
        annotations[NAME] = name.into();
        let spec = &mut value["spec"];
        let now = timestamp(now);
        if is_taken {
            spec["acquireTime"] = now.clone().into();
            let transitions = spec["leaseTransitions"].as_i64().unwrap_or_default();
            spec["leaseTransitions"] = transitions.saturating_add(1).min(i32::MAX.into()).into();
        }
        spec["renewTime"] = now.into();
        spec["holderIdentity"] = record.owner.clone().unwrap_or_default().into();
        spec["leaseDurationSeconds"] = seconds(record.ttl, 1).into();
        value
    }
}

fn status(reply: &Reply) -> Status {
    serde_json::from_slice(&reply.body).unwrap_or_default()
}

fn refused(reply: &Reply) -> Failure {
    let status = status(reply);
    let said = match &*status.message {
        "" => reply.text(),
        message => message.to_owned(),
    };
    let remedy = match reply.status {
        401 => "the cluster does not accept the token or the client certificate",
        403 => "the role needs get, create and update on leases in coordination.k8s.io",
        404 => "check the address, and that the namespace exists",
        _ => "",
    };
    match reply.failure(&said, remedy) {
        Failure::Passing { why, after } => {
            let told = Duration::from_secs(status.details.retry_after_seconds);
            let after = after.max(told);
            Failure::Passing { why, after }
        }
        failure => failure,
    }
}

/// Formats a time for a `Lease` object: in UTC, with microseconds.
fn timestamp(time: SystemTime) -> String {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    let days = since.as_secs() / 86_400;
    let second = since.as_secs() % 86_400;
    let (year, month, day) = date(days);
    let hour = second / 3600;
    let minute = second / 60 % 60;
    let second = second % 60;
    let micros = since.subsec_micros();
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{micros:06}Z")
}

/// Converts days since 1970 to a year, a month and a day.
fn date(mut days: u64) -> (u64, usize, u64) {
    let is_leap = |year: u64| {
        year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400))
    };
    let mut year = 1970;
    while days >= 365 + u64::from(is_leap(year)) {
        days -= 365 + u64::from(is_leap(year));
        year += 1;
    }
    let february = 28 + u64::from(is_leap(year));
    let months = [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
    let mut month = 0;
    while days >= months[month] {
        days -= months[month];
        month += 1;
    }
    (year, month + 1, days + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(status: u16, body: &str) -> Reply {
        Reply {
            status,
            retry_after: None,
            body: body.to_owned().into(),
        }
    }

    const FOREIGN: &str = r#"{"kind":"Lease","apiVersion":"coordination.k8s.io/v1",
        "metadata":{"name":"a","resourceVersion":"41","labels":{"team":"b"},"managedFields":[{"manager":"x"}]},
        "spec":{"holderIdentity":"pod-1","leaseDurationSeconds":30,"leaseTransitions":3}}"#;

    #[test]
    fn foreign_lease_is_read_and_its_fields_are_preserved() {
        let Ok(Answer::Stored(Some(stored))) = read(&reply(200, FOREIGN)) else {
            panic!("it is there");
        };
        let expected = Record {
            owner: Some("pod-1".into()),
            token: Token(0),
            ttl: Duration::from_secs(30),
        };
        assert_eq!((&stored.record, stored.revision), (&expected, 41));
        let record = Record {
            owner: Some("me".into()),
            token: Token(9),
            ttl: Duration::from_millis(1500),
        };
        let now = UNIX_EPOCH + Duration::from_micros(1_767_225_600_000_001);
        let written = stored.version.with(&record, "a/b", now);
        let expected = json!({
            "kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
            "metadata": {
                "name": "a", "resourceVersion": "41", "labels": { "team": "b" },
                "annotations": { "treewarden/token": "9", "treewarden/lease": "a/b" },
            },
            "spec": {
                "holderIdentity": "me", "leaseDurationSeconds": 2, "leaseTransitions": 4,
                "acquireTime": "2026-01-01T00:00:00.000001Z", "renewTime": "2026-01-01T00:00:00.000001Z",
            },
        });
        assert_eq!(written, expected);
    }

    #[test]
    fn a_missing_lease_differs_from_a_missing_namespace_or_server() {
        let missing = r#"{"kind":"Status","status":"Failure","message":"leases.coordination.k8s.io \"a\" not found","reason":"NotFound","details":{"name":"a","group":"coordination.k8s.io","kind":"leases"},"code":404}"#;
        assert_eq!(read(&reply(404, missing)), Ok(Answer::Stored(None)));
        let elsewhere = read(&reply(404, "404 page not found"));
        assert!(
            matches!(elsewhere, Err(Failure::Lasting(_))),
            "{elsewhere:?}"
        );
    }

    #[test]
    fn retry_delay_of_a_busy_server_is_honored() {
        let busy = r#"{"kind":"Status","message":"too many requests","details":{"retryAfterSeconds":3},"code":429}"#;
        let Err(Failure::Passing { after, .. }) = written(&reply(429, busy)) else {
            panic!("it may not pass");
        };
        assert_eq!(after, Duration::from_secs(3));
    }

    #[test]
    fn dates_match_the_calendar() {
        for (days, expected) in [
            (0, (1970, 1, 1)),
            (59, (1970, 3, 1)),
            (11_016, (2000, 2, 29)),
            (20_819, (2027, 1, 1)),
        ] {
            assert_eq!(date(days), expected, "{days}");
        }
    }
}
