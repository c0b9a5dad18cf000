//! The part of ZooKeeper's protocol that leases use. Numbers are big-endian, and strings and byte
//! arrays are prefixed with their length.

use std::time::Duration;

use bytes::{Buf, BufMut, Bytes};

use crate::provider::Failure;

/// The maximum size of a frame. A server rejects node data above 1 MiB.
pub(super) const FRAME_MAX: usize = 2 << 20;

const ALL_RIGHTS: i32 = 31;
const ANY_VERSION_OF_PROTOCOL: i32 = 0;
const PASSWORD_LENGTH: usize = 16;

/// A request. It does not implement `Debug`, because it can contain a password.
#[derive(Clone, Copy)]
pub(super) enum Operation<'o> {
    Read {
        path: &'o str,
    },
    Create {
        path: &'o str,
        data: &'o [u8],
        /// Whether only the authenticated user of this connection may access the node.
        is_owned: bool,
    },
    Write {
        path: &'o str,
        data: &'o [u8],
        version: i32,
    },
    Ping,
    Login {
        user: &'o str,
        password: &'o str,
    },
}

/// An error code from the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Refusal(i32);

/// The body of a response, after its header.
#[derive(Debug)]
pub(super) struct Reply(pub(super) Bytes);

/// The metadata of a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stat {
    /// The ID of the transaction that last modified the node.
    pub(super) modified: i64,
    pub(super) version: i32,
}

impl Operation<'_> {
    /// Encodes the request as a frame. The server echoes `number` (the `xid` of the protocol) in
    /// its response.
    pub(super) fn encode(&self, number: i32) -> Vec<u8> {
        let mut frame = Vec::new();

        // The protocol reserves fixed request numbers for pings and logins.
        let number = match self {
            Self::Ping => PING,
            Self::Login { .. } => LOGIN,
            Self::Create { .. } | Self::Read { .. } | Self::Write { .. } => number,
        };
        let opcode = match self {
            Self::Create { .. } => 1,
            Self::Read { .. } => 4,
            Self::Write { .. } => 5,
            Self::Ping => 11,
            Self::Login { .. } => 100,
        };
        frame.put_i32(number);
        frame.put_i32(opcode);

        match *self {
            Self::Read { path } => {
                put(&mut frame, path.as_bytes());
                frame.put_u8(0); // No watch.
            }
            Self::Create {
                path,
                data,
                is_owned,
            } => {
                put(&mut frame, path.as_bytes());
                put(&mut frame, data);

                // The access control list has one entry. The scheme `auth` stands for the user who
                // is logged in on this connection, so it needs no ID.
                let (scheme, id) = if is_owned {
                    ("auth", "")
                } else {
                    ("world", "anyone")
                };
                frame.put_i32(1);
                frame.put_i32(ALL_RIGHTS);
                put(&mut frame, scheme.as_bytes());
                put(&mut frame, id.as_bytes());

                frame.put_i32(0); // No flags: the node is persistent.
            }
            Self::Write {
                path,
                data,
                version,
            } => {
                put(&mut frame, path.as_bytes());
                put(&mut frame, data);
                frame.put_i32(version);
            }
            Self::Ping => {}
            Self::Login { user, password } => {
                frame.put_i32(0); // The authentication type, which the server ignores.
                put(&mut frame, b"digest");
                put(&mut frame, format!("{user}:{password}").as_bytes());
            }
        }

        framed(&frame)
    }
}

/// The reserved request numbers for pings and logins.
pub(super) const PING: i32 = -2;
pub(super) const LOGIN: i32 = -4;

/// Encodes the request that opens a session.
pub(super) fn hello(timeout: Duration) -> Vec<u8> {
    let mut frame = Vec::new();
    frame.put_i32(ANY_VERSION_OF_PROTOCOL);
    frame.put_i64(0);
    frame.put_i32(timeout.as_millis() as i32);
    frame.put_i64(0);
    put(&mut frame, &[0; PASSWORD_LENGTH]);
    frame.put_u8(0);
    framed(&frame)
}

/// Decodes the session timeout that the server has chosen.
pub(super) fn welcome(mut frame: Bytes) -> Result<Duration, String> {
    let timeout = (|| {
        frame.try_get_i32().ok()?;
        frame.try_get_i32().ok()
    })();
    match timeout {
        Some(timeout @ 1..) => Ok(Duration::from_millis(timeout as u64)),
        Some(_) => Err("the server refused to open a session".into()),
        None => Err("the server is not ZooKeeper".into()),
    }
}

/// Decodes a response into the number of its request and its result.
pub(super) fn reply(mut frame: Bytes) -> Option<(i32, Result<Reply, Refusal>)> {
    let number = frame.try_get_i32().ok()?;
    frame.try_get_i64().ok()?;
    match frame.try_get_i32().ok()? {
        0 => Some((number, Ok(Reply(frame)))),
        code => Some((number, Err(Refusal(code)))),
    }
}

impl Reply {
    pub(super) fn bytes(&mut self) -> Result<Bytes, Failure> {
        let length = self.0.try_get_i32().map_err(cut)?;
        // A null value has the length -1.
        let length = usize::try_from(length).unwrap_or_default();
        if length <= self.0.len() {
            Ok(self.0.split_to(length))
        } else {
            Err(cut(()))
        }
    }

    pub(super) fn stat(&mut self) -> Result<Stat, Failure> {
        let stat = &mut self.0;
        let _created = stat.try_get_i64().map_err(cut)?;
        let modified = stat.try_get_i64().map_err(cut)?;
        let _created_at = stat.try_get_i64().map_err(cut)?;
        let _modified_at = stat.try_get_i64().map_err(cut)?;
        let version = stat.try_get_i32().map_err(cut)?;
        Ok(Stat { modified, version })
    }
}

fn cut<E>(_: E) -> Failure {
    Failure::passing("the response is truncated")
}

impl Refusal {
    pub(super) const NO_NODE: Self = Self(-101);
    pub(super) const BAD_VERSION: Self = Self(-103);
    pub(super) const NODE_EXISTS: Self = Self(-110);

    /// Converts the code to a failure for the node at `path`.
    pub(super) fn failure(self, path: &str) -> Failure {
        let why = match self.0 {
            -101 => "its parent node does not exist",
            -102 => "access to the node is denied; it belongs to the user who created it",
            -112 | -118 => return Failure::passing("the session has expired"),
            -114 => "the node's ACL was rejected; check that the digest scheme is enabled",
            -115 => "the server rejected the user or the password",
            -125 => "a quota is exceeded",
            // Transient errors, such as a lost connection, a missing leader or a timeout.
            code @ (-99..=-1 | -127) => {
                return Failure::passing(format!("the server failed with code {code}"));
            }
            code => return Failure::Lasting(format!("{path}: refused with code {code}")),
        };
        Failure::Lasting(format!("{path}: {why}"))
    }
}

fn put(frame: &mut Vec<u8>, bytes: &[u8]) {
    frame.put_i32(bytes.len() as i32);
    frame.put_slice(bytes);
}

fn framed(frame: &[u8]) -> Vec<u8> {
    let mut framed = Vec::with_capacity(4 + frame.len());
    put(&mut framed, frame);
    framed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_encoded_as_the_protocol_specifies() {
        let frame = Operation::Read { path: "/a" }.encode(7);
        assert_eq!(frame, b"\0\0\0\x0f\0\0\0\x07\0\0\0\x04\0\0\0\x02/a\0");
        let frame = Operation::Ping.encode(7);
        assert_eq!(frame, b"\0\0\0\x08\xff\xff\xff\xfe\0\0\0\x0b");
    }

    #[test]
    fn truncated_response_is_an_error_and_does_not_panic() {
        let mut data = Vec::new();
        put(&mut data, b"abc");
        for number in [1, 2, 3, 4_i64] {
            data.put_i64(number);
        }
        data.put_i32(9);
        let whole = Reply(data.clone().into());
        let read = |mut reply: Reply| Ok::<_, Failure>((reply.bytes()?, reply.stat()?));
        let (bytes, stat) = read(whole).expect("it is whole");
        assert_eq!((&*bytes, stat.modified, stat.version), (&b"abc"[..], 2, 9));
        for end in 0..data.len() {
            read(Reply(data[..end].to_vec().into())).expect_err("it is cut off");
            assert!(welcome(Bytes::from(vec![0; end % 8])).is_err());
        }
        assert!(reply(Bytes::from_static(b"\0\0")).is_none());
    }
}
