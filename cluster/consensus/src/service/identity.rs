//! The identity file of a voter's directory, which names the voter and therefore its log.
//!
//! A voter id stands for the promises in one log. A node that has lost any part of that log never
//! uses the id again; it continues as a [successor](Identity::successor) with a new id.

use std::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use treewarden_base::env::fs::{self, OpenOptions};
use treewarden_base::text;

use crate::host::{create_private_directory, sync_directory};

/// The name of the file. Replacing it switches to another log atomically.
const FILE: &str = "voter";

/// The content of the identity file. A file of an earlier release can have only `node` and `id`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) node: String,
    pub(crate) id: u64,
    /// Set until the log has been created. The voter answers no request before that.
    pub(crate) is_new: bool,
    /// Set until this voter has replaced a damaged one.
    pub(crate) is_recovering: bool,
    /// The id of that damaged voter, unless it was lost with the identity file.
    pub(crate) replaces: Option<u64>,
}

/// What a voter's directory contains.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Found {
    /// Neither an identity file nor a log.
    Nothing,
    Identity(Identity),
    /// The identity file is unreadable, or missing although there is a log.
    Damaged(String),
}

impl Identity {
    /// Creates the identity of a voter whose log exists.
    pub(crate) fn existing(node: &str, id: u64) -> Self {
        Self {
            node: node.to_owned(),
            id,
            is_new: false,
            is_recovering: false,
            replaces: None,
        }
    }

    /// Creates the identity for an empty directory.
    pub(crate) fn new(node: &str, id: u64) -> Self {
        Self {
            is_new: true,
            ..Self::existing(node, id)
        }
    }

    /// Creates the identity of a voter that is to replace a damaged one.
    pub(crate) fn successor(node: &str, id: u64, damaged: Option<&Self>) -> Self {
        Self {
            is_recovering: true,
            // If a successor is damaged too, the original log is the one worth salvaging.
            replaces: damaged.map(|damaged| damaged.replaces.unwrap_or(damaged.id)),
            ..Self::new(node, id)
        }
    }

    /// Writes the file. After a crash, it has either its old or its new content.
    pub(crate) fn write(&self, dir: &Path) -> io::Result<()> {
        let path = dir.join(FILE);
        let draft = dir.join("voter.new");
        // The checksum comes first, so that a shortened file does not lose it.
        let text = format!("checksum = {}\n{}", self.checksum(), self.fields());
        let write = || {
            create_private_directory(dir)?;
            let mut options = OpenOptions::new();
            options.mode(0o600);
            let options = options.write(true).create(true).truncate(true);
            let mut file = options.open(&draft)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
            drop(file);
            fs::rename(&draft, &path)?;
            sync_directory(dir)
        };
        write().map_err(|error| at(&path, &error))
    }

    fn fields(&self) -> String {
        let mut text = format!("node = {}\nid = {:016x}\n", self.node, self.id);
        if self.is_new {
            text.push_str("new = true\n");
        }
        if self.is_recovering {
            text.push_str("recovering = true\n");
        }
        if let Some(id) = self.replaces {
            text.push_str(&format!("replaces = {id:016x}\n"));
        }
        text
    }

    fn checksum(&self) -> String {
        format!("{:08x}", crc32c::crc32c(self.fields().as_bytes()))
    }

    /// Parses the file. One without a checksum was written by an earlier release or by hand.
    fn parse(text: &str) -> Result<Self, &'static str> {
        let field = |name: &str| {
            let lines = text.lines().filter_map(|line| line.split_once('='));
            let mut found = lines.filter(|(field, _)| field.trim() == name);
            found.next().map(|(_, value)| value.trim())
        };
        let id = |name| field(name).and_then(|id| u64::from_str_radix(id, 16).ok());
        let (Some(node), Some(own)) = (field("node"), id("id")) else {
            return Err("it lacks the line \"node = NAME\" or \"id = NUMBER\"");
        };
        let identity = Self {
            is_new: field("new").is_some(),
            is_recovering: field("recovering").is_some(),
            replaces: id("replaces"),
            ..Self::existing(node, own)
        };
        if field("checksum").is_none_or(|found| found == identity.checksum()) {
            Ok(identity)
        } else {
            Err("its checksum does not match")
        }
    }
}

/// Returns the directory that holds the log of the voter `id`.
pub(crate) fn log_dir(dir: &Path, id: u64) -> PathBuf {
    dir.join(format!("log-{id:016x}"))
}

/// Reads the identity file.
///
/// # Errors
///
/// Fails if the operating system cannot read the file or list the directory.
pub(crate) fn read(dir: &Path) -> io::Result<Found> {
    let path = dir.join(FILE);
    let why = match text::read(&path) {
        Ok(text) => match Identity::parse(&text) {
            Ok(identity) => return Ok(Found::Identity(identity)),
            Err(why) => why,
        },
        Err(error) if error.kind() == io::ErrorKind::InvalidData => "it is not text",
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(at(&path, &error)),
        Err(_) if has_logs(dir)? => "it is missing, although the directory holds a log",
        Err(_) => return Ok(Found::Nothing),
    };
    let path = path.display();
    Ok(Found::Damaged(format!("{path} is damaged: {why}")))
}

/// Like [`read`], but also fails if the directory belongs to another node than `node`.
pub(crate) fn read_own(dir: &Path, node: &str) -> io::Result<Found> {
    match read(dir)? {
        Found::Identity(Identity { node: found, .. }) if found != node => Err(at(
            &dir.join(FILE),
            &format!(
                "this directory belongs to the voter {found}, but this node is {node}; give each \
                 node its own directory"
            ),
        )),
        found => Ok(found),
    }
}

/// Returns the error for a damaged identity file that only an operator can repair.
pub(crate) fn unusable(damage: &str) -> io::Error {
    let remedy = "restore it, or write the two lines \"node = NAME\" and \"id = NUMBER\" into it, \
                  where NUMBER is taken from the name of the newest directory log-NUMBER";
    io::Error::new(io::ErrorKind::InvalidData, format!("{damage}; {remedy}"))
}

/// Returns whether there is a log directory with a file in it.
fn has_logs(dir: &Path) -> io::Result<bool> {
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(at(dir, &error)),
    };
    for entry in entries {
        let log = entry?.path();
        let id = log
            .file_name()
            .and_then(|name| name.to_str()?.strip_prefix("log-"));
        let id = id.and_then(|id| u64::from_str_radix(id, 16).ok());
        if id.is_some_and(|id| log == log_dir(dir, id)) && fs::is_dir(&log) {
            let mut files = fs::read_dir(&log).map_err(|error| at(&log, &error))?;
            if files.next().is_some() {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn at(path: &Path, what: &dyn fmt::Display) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("{}: {what}", path.display()),
    )
}

#[cfg(test)]
mod tests {
    use treewarden_test_support::temp_dir;

    use super::*;

    #[test]
    fn no_flipped_bit_or_lost_end_yields_another_identity() {
        let dir = temp_dir();
        let identity = Identity::successor("a", 8, Some(&Identity::existing("a", 7)));
        identity.write(dir.path()).unwrap();
        assert_eq!(read(dir.path()).unwrap(), Found::Identity(identity.clone()));
        let bytes = fs::read(dir.path().join(FILE)).unwrap();
        let shortened = (0..bytes.len()).map(|length| bytes[..length].to_vec());
        let flipped = (0..bytes.len() * 8).map(|bit| {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            bytes
        });
        for damaged in shortened.chain(flipped) {
            if let Ok(found) = Identity::parse(&String::from_utf8_lossy(&damaged)) {
                assert_eq!(found, identity);
            }
        }
    }

    #[test]
    fn a_file_without_a_checksum_is_read_and_checked_for_its_node() {
        let dir = temp_dir();
        let saved = "\u{feff}node = a\r\nid = 0000000000000007\r\n";
        fs::write(dir.path().join(FILE), saved).unwrap();
        let found = read_own(dir.path(), "a").unwrap();
        assert_eq!(found, Found::Identity(Identity::existing("a", 7)));
        let error = read_own(dir.path(), "b").unwrap_err().to_string();
        assert!(error.contains("belongs to the voter a"), "{error}");
    }

    #[test]
    fn a_log_without_an_identity_file_is_damage() {
        let dir = temp_dir();
        assert_eq!(read(dir.path()).unwrap(), Found::Nothing);
        fs::create_dir_all(log_dir(dir.path(), 7)).unwrap();
        assert_eq!(read(dir.path()).unwrap(), Found::Nothing);
        fs::write(log_dir(dir.path(), 7).join("raft-0000000001"), "x").unwrap();
        assert!(matches!(read(dir.path()).unwrap(), Found::Damaged(_)));
    }
}
