//! Interprets etcd's responses.

use serde::Deserialize;

use super::messages::{Authenticated, Granted, RangeResponse, Revoked, TxnResponse};
use crate::provider::Failure;
use crate::session::{Answer, Entry, shorter_than};

const INVALID_ARGUMENT: u32 = 3;
const NOT_FOUND: u32 = 5;
const ALREADY_EXISTS: u32 = 6;
const PERMISSION_DENIED: u32 = 7;
const FAILED_PRECONDITION: u32 = 9;
const OUT_OF_RANGE: u32 = 11;
const UNAUTHENTICATED: u32 = 16;

/// A gRPC error status.
#[derive(Debug, Default, Deserialize, PartialEq)]
#[serde(default)]
pub(super) struct Status {
    #[serde(alias = "grpc_code")]
    pub(super) code: u32,
    pub(super) message: String,
}

impl Status {
    /// Returns whether a new login could fix the error. Without a token, etcd identifies the client
    /// by its certificate, which may have fewer permissions than the user.
    pub(super) fn needs_login(&self, had_token: bool) -> bool {
        let causes = ["user name is empty", "revision of auth store is old"];
        self.code == UNAUTHENTICATED
            || self.code == PERMISSION_DENIED && !had_token
            || causes.iter().any(|cause| self.message.contains(cause))
    }
}

impl From<Status> for Failure {
    fn from(Status { code, message }: Status) -> Self {
        let remedy = match code {
            PERMISSION_DENIED => {
                "; grant the user a role that can read and write the key prefix of leases. Without \
                 a password, the user is the common name of the client certificate"
            }
            _ if message.contains("user name is empty") => {
                "; give a user and a password, or a client certificate with a common name"
            }
            _ if code == UNAUTHENTICATED || message.contains("authentication failed") => {
                "; check the user and the password"
            }
            INVALID_ARGUMENT | NOT_FOUND | ALREADY_EXISTS | FAILED_PRECONDITION | OUT_OF_RANGE => {
                ""
            }
            _ => return Self::passing(format!("{message} (gRPC code {code})")),
        };
        Self::Lasting(format!("{message} (gRPC code {code}){remedy}"))
    }
}

pub(super) fn entry(response: Result<RangeResponse, Status>) -> Result<Answer<i64>, Failure> {
    let entry = response?.kvs.into_iter().next().map(|found| Entry {
        owner: String::from_utf8_lossy(&found.value).into_owned(),
        // A key without an etcd lease has the ID 0, and is held until it is deleted.
        session: Some(found.lease),
        revision: found.create_revision,
    });
    Ok(Answer::Entry(entry))
}

pub(super) fn created(response: Result<TxnResponse, Status>) -> Result<Answer<i64>, Failure> {
    match response {
        Ok(TxnResponse {
            succeeded: true,
            header,
        }) => match header {
            Some(header) => Ok(Answer::Created(header.revision)),
            None => Err(Failure::passing("etcd's response has no revision")),
        },
        // `NOT_FOUND` means that the etcd lease expired before it was used.
        Ok(_)
        | Err(Status {
            code: NOT_FOUND, ..
        }) => Ok(Answer::Taken),
        Err(status) => Err(status.into()),
    }
}

/// `seconds` is the requested TTL.
pub(super) fn renewed(
    response: Result<Granted, Status>,
    seconds: u64,
) -> Result<Answer<i64>, Failure> {
    match response.map(|granted| u64::try_from(granted.seconds).unwrap_or(0)) {
        // etcd reports an expired lease with a TTL of zero instead of an error.
        Ok(0)
        | Err(Status {
            code: NOT_FOUND, ..
        }) => Ok(Answer::Lost),
        Ok(granted) if granted < seconds => Err(shorter_than(granted, seconds)),
        Ok(_) => Ok(Answer::Renewed),
        // The status ends a stream, so it does not prove that the lease was not renewed.
        Err(status) => Err(Failure::passing(Failure::from(status).text())),
    }
}

pub(super) fn revoked(response: Result<Revoked, Status>) -> Result<Answer<i64>, Failure> {
    match response {
        Ok(_)
        | Err(Status {
            code: NOT_FOUND, ..
        }) => Ok(Answer::Removed),
        Err(status) => Err(status.into()),
    }
}

/// Returns the token of a login, which is empty if authentication is disabled.
pub(super) fn login(response: Result<Authenticated, Status>) -> Result<String, Failure> {
    match response {
        Err(Status {
            code: FAILED_PRECONDITION,
            ..
        }) => Ok(String::new()),
        response => Ok(response?.token),
    }
}

#[cfg(test)]
mod tests {
    use serde::de::DeserializeOwned;

    use super::super::transport::from_gateway;
    use super::*;
    use crate::http::Reply;

    const HEADER: &str = r#""header":{"cluster_id":"15118495548433857066","member_id":"13668033151171901709","revision":"2","raft_term":"2"}"#;

    fn decode<T: DeserializeOwned>(status: u16, body: &str) -> Result<Result<T, Status>, Failure> {
        let reply = Reply {
            status,
            retry_after: None,
            body: body.replace("HEADER", HEADER).into(),
        };
        from_gateway(
            &reply,
            body.starts_with(r#"{"result""#) || body.contains("grpc_code"),
        )
    }

    fn recorded<T: DeserializeOwned>(status: u16, body: &str) -> Result<T, Status> {
        decode(status, body).expect(body)
    }

    #[test]
    fn existing_key_is_a_held_lease() {
        assert_eq!(entry(recorded(200, "{HEADER}")), Ok(Answer::Entry(None)));
        let found = r#"{HEADER,"kvs":[{"key":"dHJlZXdhcmRlbi9h","create_revision":"2","mod_revision":"2","version":"1","value":"bWU=","lease":"4111120809501617160"}],"count":"1"}"#;
        let expected = Entry {
            owner: "me".into(),
            session: Some(4_111_120_809_501_617_160),
            revision: 2,
        };
        assert_eq!(
            entry(recorded(200, found)),
            Ok(Answer::Entry(Some(expected)))
        );
    }

    #[test]
    fn omitted_field_is_false_or_zero() {
        let yes = r#"{HEADER,"succeeded":true,"responses":[{"response_put":{"header":{"revision":"2"}}}]}"#;
        assert_eq!(created(recorded(200, yes)), Ok(Answer::Created(2)));
        assert_eq!(created(recorded(200, "{HEADER}")), Ok(Answer::Taken));
        let kept = r#"{"result":{HEADER,"ID":"7","TTL":"20"}}"#;
        assert_eq!(renewed(recorded(200, kept), 20), Ok(Answer::Renewed));
        assert!(matches!(
            renewed(recorded(200, kept), 21),
            Err(Failure::Lasting(_))
        ));
        let lost = r#"{"result":{HEADER,"ID":"77"}}"#;
        assert_eq!(renewed(recorded(200, lost), 20), Ok(Answer::Lost));
    }

    #[test]
    fn expired_lease_is_not_an_error() {
        let gone = r#"{"error":"etcdserver: requested lease not found","message":"etcdserver: requested lease not found","code":5}"#;
        assert_eq!(created(recorded(404, gone)), Ok(Answer::Taken));
        assert_eq!(revoked(recorded(404, gone)), Ok(Answer::Removed));
        let streamed = r#"{"error":{"grpc_code":5,"http_code":404,"message":"not found"}}"#;
        assert_eq!(renewed(recorded(200, streamed), 20), Ok(Answer::Lost));
    }

    #[test]
    fn error_has_a_remedy() {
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
            (200, "<html>", "check the address"),
        ] {
            let Err(Failure::Lasting(why)) = decode(status, body).and_then(entry) else {
                panic!("{body} is not a permanent error");
            };
            assert!(why.contains(hint), "{why}");
        }
        let busy = r#"{"code":14, "message":"etcdserver: no leader", "details":[]}"#;
        let expected = Failure::passing("etcdserver: no leader (gRPC code 14)");
        assert_eq!(entry(recorded(503, busy)), Err(expected));
    }

    #[test]
    fn expired_login_is_repeated() {
        let old = r#"{"error":"etcdserver: invalid auth token","message":"etcdserver: invalid auth token","code":16}"#;
        assert!(recorded::<Revoked>(401, old).is_err_and(|status| status.needs_login(true)));
        let unused = r#"{"error":"etcdserver: authentication is not enabled","message":"etcdserver: authentication is not enabled","code":9}"#;
        assert_eq!(login(recorded(412, unused)), Ok(String::new()));
    }
}
