//! Splits what a client of PostgreSQL sends into statements.

use std::collections::HashMap;
use std::io::{self, Read};

use crate::blackbox::protocol::{INBOX_SCHEMA, LIST_EXPORT};

/// The length of the message `Sync`, which ends a statement.
pub(super) const SYNC_BYTES: usize = 5;

/// The part of the app that has sent a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Commit,
    Lease,
    Export,
    Inbox,
    Other,
}

impl Kind {
    fn of(text: &[u8]) -> Self {
        let text = String::from_utf8_lossy(text);
        if text.contains("rows_write(") || text.contains(".store_entry\n") {
            Self::Commit
        } else if text.contains("cluster_exchange") {
            Self::Lease
        } else if text.contains(LIST_EXPORT) {
            Self::Export
        } else if text.contains(INBOX_SCHEMA) {
            Self::Inbox
        } else {
            Self::Other
        }
    }
}

/// The messages up to the next one after which the client waits for the server.
pub(super) struct Statement {
    pub(super) bytes: Vec<u8>,
    pub(super) kind: Kind,
}

/// The statements of one connection, which has neither TLS nor a password.
pub(super) struct Statements<R> {
    client: R,
    /// The kind of each prepared statement, by its name.
    prepared: HashMap<Vec<u8>, Kind>,
}

impl<R: Read> Statements<R> {
    pub(super) fn new(client: R) -> Self {
        Self {
            client,
            prepared: HashMap::new(),
        }
    }

    /// Reads a message without its type. The first message of a connection has none.
    pub(super) fn read_untyped(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        self.client.read_exact(&mut length)?;

        let mut message = length.to_vec();
        message.resize(u32::from_be_bytes(length) as usize, 0);
        self.client.read_exact(&mut message[length.len()..])?;
        Ok(message)
    }

    pub(super) fn read(&mut self) -> io::Result<Statement> {
        let mut bytes = Vec::new();
        let mut kind = Kind::Other;
        loop {
            let mut tag = [0];
            self.client.read_exact(&mut tag)?;
            let message = self.read_untyped()?;
            bytes.extend(tag);
            bytes.extend(&message);

            let mut fields = message[4..].split(|byte| *byte == 0);
            let first = fields.next().unwrap_or_default();
            let second = fields.next().unwrap_or_default();
            match &tag {
                // `Parse` has a name and a text, and `Bind` has a portal and such a name.
                b"P" => drop(self.prepared.insert(first.to_vec(), Kind::of(second))),
                b"B" => kind = self.prepared.get(second).copied().unwrap_or(Kind::Other),
                // `Sync`, `Query` and `Terminate`.
                b"S" | b"Q" | b"X" => return Ok(Statement { bytes, kind }),
                _ => {}
            }
        }
    }
}

/// Returns a statement that fails with this SQLSTATE. The server itself reports the error, so it
/// also aborts the transaction.
pub(super) fn failing_with(code: &str) -> Vec<u8> {
    let text = format!("DO $$ BEGIN RAISE 'injected' USING ERRCODE = '{code}'; END $$\0");
    message(b'Q', text.as_bytes())
}

fn message(tag: u8, body: &[u8]) -> Vec<u8> {
    let length = body.len() as u32 + 4;
    [&[tag][..], &length.to_be_bytes(), body].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prepared_statement_has_its_kind_when_it_runs() {
        let sync = message(b'S', b"");
        let prepare = [message(b'P', b"s1\0SELECT rows_write($1)\0"), sync.clone()].concat();
        let run = [message(b'B', b"\0s1\0"), message(b'E', b"\0"), sync].concat();
        let sent = [&prepare[..], &run].concat();
        let mut statements = Statements::new(&sent[..]);

        let first = statements.read().unwrap();
        assert_eq!((first.bytes, first.kind), (prepare, Kind::Other));
        let second = statements.read().unwrap();
        assert_eq!((second.bytes, second.kind), (run, Kind::Commit));
        assert!(statements.read().is_err());
    }
}
