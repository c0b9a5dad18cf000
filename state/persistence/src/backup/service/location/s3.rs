//! An archive in S3-compatible object storage. Its keys are the paths of a directory archive, so
//! other tools can copy backups between the two.

use std::error::Error as _;
use std::ffi::OsString;
use std::ops::Range;
use std::path::Path;
use std::{fmt, io};

use bytes::Bytes;
use futures_util::TryStreamExt;
use object_store::aws::AmazonS3;
use object_store::path::Path as Key;
use object_store::{ObjectStore, ObjectStoreExt};

use super::s3_settings::Settings;
use super::{Location, Pending};
use crate::backup::service::names::{Id, Name};

pub(super) struct Bucket {
    client: AmazonS3,
    prefix: Key,
}

impl Bucket {
    /// `address` is the URL without its scheme.
    pub(super) fn from_env(address: &str) -> Result<Self, String> {
        Self::new(address, std::env::vars_os())
    }

    fn new(
        address: &str,
        variables: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Result<Self, String> {
        let (bucket, prefix) = address.split_once('/').unwrap_or((address, ""));
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || ".-_".contains(c);
        let is_valid =
            !bucket.is_empty() && bucket.chars().all(is_allowed) && !prefix.contains('?');
        let prefix = Key::parse(prefix).ok().filter(|_| is_valid).ok_or(
            "the S3 URL is invalid; write s3://BUCKET/PREFIX, and put the endpoint and the \
             credentials in AWS_* variables",
        )?;
        let client = Settings::read(variables)?.client(bucket)?;
        Ok(Self { client, prefix })
    }

    fn key(&self, file: &Path) -> Key {
        let parts = file.iter().map(|part| part.to_string_lossy().into_owned());
        parts.fold(self.prefix.clone(), Key::join)
    }

    fn name(&self, key: &Key) -> Option<Name> {
        let mut parts = key.prefix_match(&self.prefix)?;
        let (chain, file, None) = (parts.next()?, parts.next()?, parts.next()) else {
            return None;
        };
        Name::parse(Id::parse(chain.as_ref())?, file.as_ref())
    }
}

impl Location for Bucket {
    fn is_remote(&self) -> bool {
        true
    }

    fn list(&self) -> Pending<'_, Vec<Name>> {
        Box::pin(async {
            let mut objects = self.client.list(Some(&self.prefix));
            let mut names = Vec::new();
            while let Some(object) = objects.try_next().await.map_err(to_io)? {
                names.extend(self.name(&object.location));
            }
            Ok(names)
        })
    }

    fn length<'a>(&'a self, file: &'a Path) -> Pending<'a, u64> {
        Box::pin(async { Ok(self.client.head(&self.key(file)).await.map_err(to_io)?.size) })
    }

    fn read<'a>(&'a self, file: &'a Path, range: Range<u64>) -> Pending<'a, Vec<u8>> {
        Box::pin(async move {
            let start = range.start;
            match self.client.get_range(&self.key(file), range).await {
                Ok(bytes) => Ok(bytes.into()),
                Err(error @ object_store::Error::NotFound { .. }) => Err(to_io(error)),
                // S3 rejects a range that starts at or after the end of the object.
                Err(_) if self.length(file).await? <= start => Ok(Vec::new()),
                Err(error) => Err(to_io(error)),
            }
        })
    }

    fn create(&self, _: Id) -> Pending<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn write(&self, name: Name, bytes: Bytes) -> Pending<'_, ()> {
        // Every upload is atomic and durable.
        Box::pin(async move { self.write_note(&name.path(), bytes).await })
    }

    fn write_note<'a>(&'a self, file: &'a Path, bytes: Bytes) -> Pending<'a, ()> {
        Box::pin(async {
            let uploaded = self.client.put(&self.key(file), bytes.into()).await;
            uploaded.map(drop).map_err(to_io)
        })
    }

    fn remove(&self, name: Name) -> Pending<'_, ()> {
        Box::pin(async move {
            match self.client.delete(&self.key(&name.path())).await {
                Err(object_store::Error::NotFound { .. }) => Ok(()),
                deleted => deleted.map_err(to_io),
            }
        })
    }
}

/// Adds the root cause, such as a refused connection, which the client's message leaves out.
pub(super) fn to_io(error: object_store::Error) -> io::Error {
    let mut message = error.to_string();
    let cause = std::iter::successors(error.source(), |cause| (*cause).source()).last();
    if let Some(cause) = cause
        .map(ToString::to_string)
        .filter(|cause| !message.contains(cause))
    {
        message = format!("{message}: {cause}");
    }
    io::Error::new(io::Error::from(error).kind(), message.replace('\n', " "))
}

/// Leaves out the client, which has the credentials.
impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bucket").field(&self.prefix).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bucket(address: &str) -> Result<Bucket, String> {
        let variables = [
            ("AWS_ENDPOINT_URL", "https://127.0.0.1:1"),
            ("AWS_ACCESS_KEY_ID", "id"),
            ("AWS_SECRET_ACCESS_KEY", "hunter2"),
        ];
        Bucket::new(
            address,
            variables.map(|(name, value)| (name.into(), value.into())),
        )
    }

    #[test]
    fn invalid_url_names_the_remedy_and_no_secret() {
        for address in [
            "",
            "id:hunter2@bucket/shop",
            "bucket/shop?key=hunter2",
            "bucket/../shop",
        ] {
            let error = bucket(address).unwrap_err();
            assert!(
                error.contains("s3://BUCKET/PREFIX") && !error.contains("hunter2"),
                "{error}"
            );
        }
    }

    #[test]
    fn only_objects_directly_in_the_prefix_belong_to_the_archive() {
        let id = "000001-20261221T031500.250Z";
        let bucket = bucket("bucket/my shop/").unwrap();
        let key = |prefix| Key::parse(format!("{prefix}/{id}/{id}.manifest")).unwrap();
        let name = bucket.name(&key("my shop")).unwrap();
        assert_eq!(bucket.key(&name.path()), key("my shop"));
        assert_eq!(bucket.name(&key("my shop2")), None);
        assert_eq!(bucket.name(&key("my shop/restored")), None);
    }
}
