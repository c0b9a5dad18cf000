//! An archive in S3-compatible object storage. Its keys are the paths of a directory archive, so
//! other tools can copy backups between the two.

use std::error::Error as _;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;
use std::{fmt, io};

use bytes::Bytes;
use futures_util::TryStreamExt;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Setting};
use object_store::path::Path as Key;
use object_store::{ClientConfigKey, ObjectStore, ObjectStoreExt, RetryConfig};
use tokio_rustls::rustls::crypto::ring;

use super::{Location, Pending};
use crate::backup::service::names::{Id, Name};

/// How long a request is retried. The schedule retries a whole backup later.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Each of these combinations selects a source of credentials. Without one, the client would wait
/// for the EC2 metadata service, and its error would not mention credentials.
const CREDENTIALS: [&[Setting]; 5] = [
    &[Setting::AccessKeyId, Setting::SecretAccessKey],
    &[Setting::WebIdentityTokenFile, Setting::RoleArn],
    &[Setting::ContainerCredentialsRelativeUri],
    &[
        Setting::ContainerCredentialsFullUri,
        Setting::ContainerAuthorizationTokenFile,
    ],
    &[Setting::MetadataEndpoint],
];

pub(super) struct Bucket {
    client: AmazonS3,
    prefix: Key,
}

impl Bucket {
    /// `address` is the URL without its scheme.
    pub(super) fn from_env(address: &str) -> Result<Self, String> {
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        Self::new(address, settings_from(variables))
    }

    fn new(address: &str, mut settings: AmazonS3Builder) -> Result<Self, String> {
        let (bucket, prefix) = address.split_once('/').unwrap_or((address, ""));
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || ".-_".contains(c);
        let is_valid =
            !bucket.is_empty() && bucket.chars().all(is_allowed) && !prefix.contains('?');
        let prefix = Key::parse(prefix).ok().filter(|_| is_valid).ok_or(
            "the S3 URL is invalid; write s3://BUCKET/PREFIX, and put the endpoint and the \
             credentials in AWS_* variables",
        )?;
        // A secret that was read from a file often ends with a line break.
        for key in [
            Setting::AccessKeyId,
            Setting::SecretAccessKey,
            Setting::Token,
        ] {
            if let Some(value) = settings.get_config_value(&key) {
                settings = settings.with_config(key, value.trim());
            }
        }
        let value = |key: &Setting| settings.get_config_value(key).filter(|it| !it.is_empty());
        if !CREDENTIALS
            .iter()
            .any(|keys| keys.iter().all(|key| value(key).is_some()))
        {
            return Err(
                "S3 needs credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
                        AWS_METADATA_ENDPOINT for the role of an EC2 instance"
                    .into(),
            );
        }
        if let Some(endpoint) = value(&Setting::S3Endpoint).or(value(&Setting::Endpoint)) {
            let allow_http = value(&Setting::Client(ClientConfigKey::AllowHttp));
            check_endpoint(&endpoint, allow_http.is_some_and(|it| it != "false"))?;
        }
        // The HTTP client panics without a default provider. An error means that there is one.
        drop(ring::default_provider().install_default());
        let retry = RetryConfig {
            retry_timeout: RETRY_TIMEOUT,
            ..RetryConfig::default()
        };
        match settings.with_bucket_name(bucket).with_retry(retry).build() {
            Ok(client) => Ok(Self { client, prefix }),
            Err(error) => Err(format!("failed to configure S3: {}", to_io(error))),
        }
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

/// Works like [`AmazonS3Builder::from_env`], but sends checksums unless they are turned off.
/// Buckets with Object Lock require them.
fn settings_from(variables: impl IntoIterator<Item = (String, String)>) -> AmazonS3Builder {
    let (mut settings, mut checksum) = (AmazonS3Builder::new(), "sha256".to_owned());
    for (name, value) in variables.into_iter().filter(|it| it.0.starts_with("AWS_")) {
        match name.to_ascii_lowercase().parse() {
            Ok(Setting::Checksum) => checksum = value.trim().to_ascii_lowercase(),
            Ok(key) => settings = settings.with_config(key, value),
            // Other AWS tools have further variables.
            Err(_) => {}
        }
    }
    match &*checksum {
        "none" => settings,
        _ => settings.with_config(Setting::Checksum, checksum),
    }
}

fn check_endpoint(endpoint: &str, allows_http: bool) -> Result<(), &'static str> {
    let url = reqwest::Url::parse(endpoint).ok();
    let url = url.filter(|url| url.password().is_none() && !endpoint.contains(char::is_whitespace));
    match url.as_ref().map(reqwest::Url::scheme) {
        Some("https") => Ok(()),
        Some("http") if allows_http => Ok(()),
        Some("http") => {
            Err("the S3 endpoint is not encrypted; use https, or set AWS_ALLOW_HTTP=true")
        }
        _ => Err("the S3 endpoint is invalid; write AWS_ENDPOINT_URL=https://HOST:PORT"),
    }
}

impl Location for Bucket {
    fn is_remote(&self) -> bool {
        true
    }

    fn list(&self) -> Pending<'_, Vec<Name>> {
        Box::pin(async {
            let (mut objects, mut names) = (self.client.list(Some(&self.prefix)), Vec::new());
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
fn to_io(error: object_store::Error) -> io::Error {
    let mut message = error.to_string();
    let cause = std::iter::successors(error.source(), |cause| (*cause).source()).last();
    if let Some(cause) = cause
        .map(ToString::to_string)
        .filter(|it| !message.contains(it))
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

    fn settings(endpoint: &str) -> AmazonS3Builder {
        let settings = AmazonS3Builder::new().with_endpoint(endpoint);
        settings
            .with_access_key_id("id")
            .with_secret_access_key("hunter2")
    }

    #[test]
    fn invalid_settings_name_the_remedy_and_no_secret() {
        let valid = || settings("https://127.0.0.1:1");
        for (address, settings, remedy) in [
            ("", valid(), "s3://BUCKET/PREFIX"),
            ("id:hunter2@bucket/shop", valid(), "s3://BUCKET/PREFIX"),
            ("bucket/shop?key=hunter2", valid(), "s3://BUCKET/PREFIX"),
            ("bucket/../shop", valid(), "s3://BUCKET/PREFIX"),
            (
                "bucket",
                valid().with_access_key_id(""),
                "AWS_ACCESS_KEY_ID",
            ),
            ("bucket", settings("http://127.0.0.1:1"), "AWS_ALLOW_HTTP"),
            ("bucket", settings("localhost:1"), "https://HOST:PORT"),
        ] {
            let error = Bucket::new(address, settings).unwrap_err();
            assert!(
                error.contains(remedy) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }

    #[test]
    fn uploads_have_a_checksum_unless_it_is_turned_off() {
        let checksum = |variable| settings_from(variable).get_config_value(&Setting::Checksum);
        assert_eq!(checksum(None).as_deref(), Some("sha256"));
        assert_eq!(
            checksum(Some(("AWS_CHECKSUM_ALGORITHM".into(), "None".into()))),
            None
        );
    }

    #[test]
    fn only_objects_directly_in_the_prefix_belong_to_the_archive() {
        let id = "000001-20261221T031500.250Z";
        let bucket = Bucket::new("bucket/my shop/", settings("https://127.0.0.1:1")).unwrap();
        let key = |prefix| Key::parse(format!("{prefix}/{id}/{id}.manifest")).unwrap();
        let name = bucket.name(&key("my shop")).unwrap();
        assert_eq!(bucket.key(&name.path()), key("my shop"));
        assert_eq!(bucket.name(&key("my shop2")), None);
        assert_eq!(bucket.name(&key("my shop/restored")), None);
    }
}
