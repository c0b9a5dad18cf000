//! Where an archive keeps its files: in a directory, or in S3-compatible object storage.

pub(super) mod directory;
#[cfg(feature = "s3")]
mod s3;
#[cfg(feature = "s3")]
mod s3_settings;

use std::fmt::Debug;
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;

use super::names::{Id, Name};

pub(super) type Pending<'a, T> = BoxFuture<'a, io::Result<T>>;

/// The I/O of an archive. Paths are relative to the archive, and a missing file is `NotFound`.
pub(super) trait Location: Debug + Send + Sync {
    /// Returns whether each operation is a slow request, so that reading ahead pays.
    fn is_remote(&self) -> bool {
        false
    }

    /// Returns the files that belong to backups.
    fn list(&self) -> Pending<'_, Vec<Name>>;

    fn length<'a>(&'a self, file: &'a Path) -> Pending<'a, u64>;

    /// Returns fewer bytes if the file ends before the range does.
    fn read<'a>(&'a self, file: &'a Path, range: Range<u64>) -> Pending<'a, Vec<u8>>;

    /// Prepares for the files of a chain.
    fn create(&self, chain: Id) -> Pending<'_, ()>;

    /// Writes a file durably. It has its name only once it is complete.
    fn write(&self, name: Name, bytes: Bytes) -> Pending<'_, ()>;

    /// Writes a file that is not part of a backup. It need not be durable or private.
    fn write_note<'a>(&'a self, file: &'a Path, bytes: Bytes) -> Pending<'a, ()>;

    /// Removes a file, if it exists.
    fn remove(&self, name: Name) -> Pending<'_, ()>;
}

/// Returns the scheme and the rest, if `dir` is a URL.
pub(super) fn as_url(dir: &Path) -> Option<(&str, &str)> {
    dir.to_str()?.trim().split_once("://")
}

/// The error does not repeat the URL, which may contain a password.
pub(super) fn parse(dir: &Arc<Path>) -> Result<Arc<dyn Location>, String> {
    match as_url(dir) {
        None => Ok(Arc::new(directory::Directory(dir.clone()))),
        Some((scheme, _)) if !scheme.eq_ignore_ascii_case("s3") => Err(format!(
            "backups cannot be stored at a {scheme}:// URL; use a directory or s3://BUCKET/PREFIX, \
             and put a server's address in AWS_ENDPOINT_URL"
        )),
        #[cfg(feature = "s3")]
        Some((_, rest)) => Ok(Arc::new(s3::Bucket::from_env(rest)?)),
        #[cfg(not(feature = "s3"))]
        Some(_) => Err("backups at an s3:// URL need the Cargo feature `s3`".into()),
    }
}
