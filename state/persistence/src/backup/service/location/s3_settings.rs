//! Reads the `AWS_*` variables. The client accepts most values unchecked, and fails or panics at
//! its first request, so each value is checked here. An error names the variable, but no secret.

use std::ffi::OsString;
use std::time::Duration;

use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Key};
use object_store::{ClientConfigKey, RetryConfig};
use tokio_rustls::rustls::crypto::ring;

use super::s3::to_io;

/// How long a request is retried. The schedule retries a whole backup later.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Each of these combinations selects a source of credentials. Without one, the client would wait
/// for the EC2 metadata service, and its error would not mention credentials.
const CREDENTIALS: [&[Key]; 5] = [
    &[Key::AccessKeyId, Key::SecretAccessKey],
    &[Key::WebIdentityTokenFile, Key::RoleArn],
    &[Key::ContainerCredentialsRelativeUri],
    &[
        Key::ContainerCredentialsFullUri,
        Key::ContainerAuthorizationTokenFile,
    ],
    &[Key::MetadataEndpoint],
];

struct Variable {
    name: String,
    key: Key,
    value: String,
}

pub(super) struct Settings(Vec<Variable>);

impl Settings {
    /// Trims each value, because one from a file often ends with a line break. An empty variable
    /// counts as not set.
    pub(super) fn read(
        variables: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Result<Self, String> {
        let mut variables: Vec<_> = variables.into_iter().collect();
        for name in [
            "AWS_ACCESS_KEY_ID",
            "AWS_SECRET_ACCESS_KEY",
            "AWS_SESSION_TOKEN",
        ] {
            let secret = treewarden_base::secret::read(name, |name| {
                let taken = variables.extract_if(.., |(other, _)| other == name);
                taken.last().map(|(_, value)| value)
            })?;
            variables.extend(secret.map(|secret| (name.into(), secret.into())));
        }

        let mut read = Vec::new();
        for (name, value) in variables {
            let name = name.to_string_lossy().into_owned();
            // Other AWS tools have further variables.
            let (true, Ok(key)) = (name.starts_with("AWS_"), name.to_ascii_lowercase().parse())
            else {
                continue;
            };
            let value = value.to_str().ok_or(format!("{name} is not valid UTF-8"))?;
            let value = treewarden_base::text::trim(value).to_owned();
            if !value.is_empty() {
                read.push(Variable { name, key, value });
            }
        }
        Ok(Self(read))
    }

    /// Checks the settings and creates the client. It makes no request.
    pub(super) fn client(&self, bucket: &str) -> Result<AmazonS3, String> {
        let is_complete = |keys: &&[Key]| keys.iter().all(|key| self.get(*key).is_some());
        if !CREDENTIALS.iter().any(is_complete) {
            return Err(
                "S3 needs credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
                        AWS_METADATA_ENDPOINT for the role of an EC2 instance"
                    .into(),
            );
        }
        for variable in &self.0 {
            if let Some(remedy) = self.remedy(variable) {
                return Err(format!("{} is invalid; {remedy}", variable.name));
            }
        }
        // The HTTP client panics without a default provider. An error means that there is one.
        #[allow(deprecated, reason = "ring builds far faster than aws-lc")]
        let provider = ring::default_provider();
        drop(provider.install_default());
        let built = builder(bucket, &self.0).build();
        built.map_err(|error| self.explain(bucket, &to_io(error).to_string()))
    }

    fn get(&self, key: Key) -> Option<&str> {
        let variable = self.0.iter().rfind(|variable| variable.key == key);
        variable.map(|variable| &*variable.value)
    }

    /// Returns how to correct a value, or `None` if the client can use it or rejects it at once.
    fn remedy(&self, Variable { key, value, .. }: &Variable) -> Option<&'static str> {
        let has_endpoint = self
            .get(Key::S3Endpoint)
            .or(self.get(Key::Endpoint))
            .is_some();
        let is_word = is_word(value);
        let fits_host_name = value.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');

        match key {
            // A PEM certificate has line breaks, so it is exempt from the check for them below.
            Key::Client(ClientConfigKey::ProxyCaCertificate) => None,
            // These are overridden, and not used.
            Key::DefaultRegion if self.get(Key::Region).is_some() => None,
            Key::Endpoint if self.get(Key::S3Endpoint).is_some() => None,
            _ if value.contains(char::is_control) => {
                Some("remove the line break or control character in it")
            }
            // Only Amazon's host names contain the region. With a custom endpoint, the region need
            // not be valid in a host name.
            Key::Region | Key::DefaultRegion if !(fits_host_name || is_word && has_endpoint) => {
                Some("write a region such as eu-west-1, without quotes")
            }
            Key::AccessKeyId | Key::Token if !is_word => {
                Some("remove the quotes, blanks and special characters")
            }
            Key::Endpoint | Key::S3Endpoint => self.endpoint_remedy(value),
            Key::MetadataEndpoint | Key::StsEndpoint | Key::ContainerCredentialsFullUri
                if !(is_word
                    && (value.starts_with("http://") || value.starts_with("https://"))) =>
            {
                Some("write a URL that starts with http:// or https://")
            }
            _ => None,
        }
    }

    /// Returns how to correct the URL of the S3 endpoint, or `None` if it is usable.
    fn endpoint_remedy(&self, value: &str) -> Option<&'static str> {
        let url = reqwest::Url::parse(value).ok();
        let url =
            url.filter(|url| is_word(value) && url.password().is_none() && url.query().is_none());
        let allows_http = self
            .get(Key::Client(ClientConfigKey::AllowHttp))
            .is_some_and(|value| {
                !["0", "false", "off", "no", "n"].contains(&&*value.to_ascii_lowercase())
            });

        match url.as_ref().map(reqwest::Url::scheme) {
            Some("https") => None,
            Some("http") if allows_http => None,
            Some("http") => {
                Some("the endpoint is not encrypted, so use https or set AWS_ALLOW_HTTP=true")
            }
            _ => Some("write https://HOST:PORT"),
        }
    }

    /// The client's errors name no variable, so this finds the one that causes the error alone.
    fn explain(&self, bucket: &str, error: &str) -> String {
        let fails_with = |variables: &[Variable]| {
            let probe = builder(bucket, variables)
                .with_access_key_id("id")
                .with_secret_access_key("key");
            probe
                .build()
                .is_err_and(|other| to_io(other).to_string() == error)
        };
        if fails_with(&[]) {
            return format!(
                "failed to configure S3: {error}; install the package ca-certificates, or name a \
                 file of CA certificates in SSL_CERT_FILE"
            );
        }
        match self
            .0
            .iter()
            .find(|setting| fails_with(std::slice::from_ref(setting)))
        {
            Some(variable) => format!("{} is invalid: {error}", variable.name),
            None => format!("failed to configure S3: {error}"),
        }
    }
}

/// Returns whether a value has only visible ASCII characters, and no quotes.
fn is_word(value: &str) -> bool {
    value
        .chars()
        .all(|c| c.is_ascii_graphic() && c != '"' && c != '\'')
}

/// Works like [`AmazonS3Builder::from_env`], but sends checksums unless they are turned off.
/// Buckets with Object Lock require them.
fn builder(bucket: &str, variables: &[Variable]) -> AmazonS3Builder {
    let mut builder = AmazonS3Builder::new();
    let mut checksum = "sha256".to_owned();
    for Variable { key, value, .. } in variables {
        match key {
            Key::Checksum => checksum = value.to_ascii_lowercase(),
            key => builder = builder.with_config(*key, value),
        }
    }
    if checksum != "none" {
        builder = builder.with_config(Key::Checksum, checksum);
    }
    let retry = RetryConfig {
        retry_timeout: RETRY_TIMEOUT,
        ..RetryConfig::default()
    };
    builder.with_bucket_name(bucket).with_retry(retry)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns valid settings for a local server, with one variable added or replaced.
    fn settings(name: &str, value: &str) -> Settings {
        let valid = [
            ("AWS_ENDPOINT_URL", "https://127.0.0.1:1"),
            ("AWS_ACCESS_KEY_ID", "id"),
            ("AWS_SECRET_ACCESS_KEY", "hunter2"),
        ];
        let all = valid
            .into_iter()
            .filter(|setting| setting.0 != name)
            .chain([(name, value)]);
        Settings::read(all.map(|(name, value)| (name.into(), value.into()))).unwrap()
    }

    fn passed_on(name: &str, value: &str, key: Key) -> Option<String> {
        let settings = settings(name, value);
        settings.client("bucket").unwrap();
        builder("bucket", &settings.0).get_config_value(&key)
    }

    #[test]
    fn values_are_trimmed_and_empty_ones_are_not_set() {
        assert_eq!(
            passed_on("AWS_REGION", "\u{feff}eu-west-1\r\n", Key::Region).unwrap(),
            "eu-west-1"
        );
        assert_eq!(passed_on("AWS_SESSION_TOKEN", "\n", Key::Token), None);
    }

    #[test]
    fn uploads_have_a_checksum_unless_it_is_turned_off() {
        let checksum = |value| passed_on("AWS_CHECKSUM_ALGORITHM", value, Key::Checksum);
        assert_eq!(checksum("").as_deref(), Some("sha256"));
        assert_eq!(checksum("None"), None);
    }

    #[test]
    fn invalid_variable_is_refused_by_name_and_shows_no_secret() {
        for (name, value, remedy) in [
            ("AWS_ACCESS_KEY_ID", "", "needs credentials"),
            ("AWS_ACCESS_KEY_ID", "\"id\"", "quotes"),
            ("AWS_SECRET_ACCESS_KEY", "hunter2\nx", "line break"),
            ("AWS_SESSION_TOKEN", "hunter2\nx", "line break"),
            ("AWS_REGION", "EU (Ireland)", "eu-west-1"),
            ("AWS_DEFAULT_REGION", "'eu-west-1'", "quotes"),
            ("AWS_ENDPOINT_URL", "http://127.0.0.1:1", "AWS_ALLOW_HTTP"),
            ("AWS_ENDPOINT_URL_S3", "localhost:1", "https://HOST:PORT"),
            (
                "AWS_ENDPOINT_URL",
                "https://id:hunter2@127.0.0.1:1",
                "https://HOST:PORT",
            ),
            ("AWS_METADATA_ENDPOINT", "127.0.0.1:1", "http://"),
            ("AWS_ALLOW_HTTP", "maybe", "boolean"),
            ("AWS_TIMEOUT", "30", "Duration"),
            ("AWS_CHECKSUM_ALGORITHM", "md4", "md4"),
        ] {
            let error = settings(name, value)
                .client("bucket")
                .map(drop)
                .unwrap_err();
            let is_helpful = error.contains(name) && error.contains(remedy);
            assert!(is_helpful && !error.contains("hunter2"), "{name}: {error}");
        }
    }
}
