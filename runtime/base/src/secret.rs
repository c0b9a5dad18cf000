//! The secrets that the library reads from the environment, and how they are kept out of output
//! and of other programs.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use crate::text;

/// What an output shows in the place of a secret.
pub const HIDDEN: &str = "***";

/// Each variable from which the library reads a secret.
pub const VARIABLES: [&str; 11] = [
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "NODE_CONFIG",
    "OTEL_EXPORTER_OTLP_HEADERS",
    "OTEL_EXPORTER_OTLP_METRICS_HEADERS",
    "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
    "PGPASSWORD",
    "TREEWARDEN_TOKEN",
    "TREEWARDEN__CLUSTER_SECRET",
    "TREEWARDEN__DATABASE_URL",
];

/// Returns the name of the variable that names a file with the secret `name`.
#[must_use]
pub fn file_variable(name: &str) -> String {
    format!("{name}_FILE")
}

/// Returns the secret in the variable `name`, or in the file that `NAME_FILE` names. `variable`
/// looks up a variable. The line break at the end of a file is not part of the secret.
///
/// # Errors
///
/// Fails if both variables have a value, or if the secret cannot be read. The message quotes no
/// value, because a secret may be in the wrong variable.
pub fn read(
    name: &str,
    mut variable: impl FnMut(&str) -> Option<OsString>,
) -> Result<Option<String>, String> {
    let file_name = file_variable(name);
    let value = variable(name);

    // A manifest or a compose file passes a missing value as an empty one.
    let Some(file) = variable(&file_name).filter(|file| !file.is_empty()) else {
        let value = value.map(OsString::into_string).transpose();
        return value.map_err(|_| format!("{name} is not valid UTF-8"));
    };
    if value.is_some_and(|value| !value.is_empty()) {
        return Err(format!(
            "both {name} and {file_name} are set; unset one of them"
        ));
    }

    let content = text::read(Path::new(&file))
        .map_err(|error| format!("failed to read the file that {file_name} names: {error}"))?;
    match content.trim_end_matches(['\r', '\n']) {
        "" => Err(format!("the file that {file_name} names is empty")),
        secret => Ok(Some(secret.to_owned())),
    }
}

/// Keeps a program from inheriting the [secrets](VARIABLES), unless its command sets them itself.
pub fn withhold(command: &mut Command) {
    for name in VARIABLES
        .into_iter()
        .flat_map(|name| [name.to_owned(), file_variable(name)])
    {
        if !command.get_envs().any(|(set, _)| *set == *name) {
            command.env_remove(name);
        }
    }
}

/// Returns whether the name of a setting or a parameter says that its value is a secret.
#[must_use]
pub fn is_named_as_secret(name: &str) -> bool {
    let endings = [
        "password",
        "passphrase",
        "secret",
        "token",
        "access_key",
        "api_key",
        "private_key",
        "secret_key",
    ];
    let name = name.to_ascii_lowercase().replace('-', "_");
    let name = name.strip_suffix('s').unwrap_or(&name);
    endings.iter().any(|ending| name.ends_with(ending))
}

/// Hides the password of a URL, and everything from the value of a parameter such as `password=`.
///
/// An unescaped secret can contain any character, so this rather hides too much.
#[must_use]
pub fn hide_in_url(url: &str) -> String {
    let mut parameters = url.match_indices('=').map(|(at, _)| at);
    let secret_at = parameters.find(|at| is_named_as_secret(url[..*at].trim_end()));
    let (start, end) = match secret_at {
        Some(at) => (&url[..=at], HIDDEN),
        None => (url, ""),
    };

    // The password extends to the last `@`, which may be in the part that is hidden already.
    let password_at = start.find("://").and_then(|scheme| {
        let credentials = scheme + "://".len();
        // In an HTTP URL, a user without a password is usually a token.
        if start[..scheme].starts_with("http") {
            return Some(credentials);
        }
        Some(credentials + start[credentials..].find(':')? + 1)
    });
    match (password_at, url.rfind('@')) {
        (Some(from), Some(to)) if from <= to => {
            let rest = start.get(to..).map(|rest| format!("{rest}{end}"));
            format!("{}{HIDDEN}{}", &url[..from], rest.unwrap_or_default())
        }
        _ => format!("{start}{end}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_is_hidden_in_each_form_of_an_address() {
        for (url, shown) in [
            ("postgres://app:s3cret@db/a", "postgres://app:***@db/a"),
            ("redis://:s3@c/r:t@cache:1", "redis://:***@cache:1"),
            ("postgres://app:s3token=cret@db", "postgres://app:***"),
            (
                "postgres://db/a?password=s&3",
                "postgres://db/a?password=***",
            ),
            ("https://u:s3@a/?api-key=cret", "https://***@a/?api-key=***"),
            ("host=db Password = 's 3'", "host=db Password =***"),
            (
                "postgres://app@db:5432/a?b=c",
                "postgres://app@db:5432/a?b=c",
            ),
            ("ann@example.com", "ann@example.com"),
        ] {
            assert_eq!(hide_in_url(url), shown);
        }
    }

    #[test]
    fn secret_comes_from_its_variable_or_its_file() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("secret");
        let read = |value: Option<&str>, content: Option<&str>| {
            let variable = |name: &str| match name {
                "A" => value.map(OsString::from),
                _ => content.map(|_| file.clone().into()),
            };
            std::fs::write(&file, content.unwrap_or_default()).unwrap();
            read("A", variable)
        };

        assert_eq!(read(None, None), Ok(None));
        assert_eq!(read(Some("s3"), None), Ok(Some("s3".into())));
        for content in [" s3", " s3\n", "\u{feff} s3\r\n"] {
            assert_eq!(read(Some(""), Some(content)), Ok(Some(" s3".into())));
        }
        assert!(read(None, Some("\n")).unwrap_err().contains("is empty"));
        assert!(read(Some("s3"), Some("s3")).unwrap_err().contains("both"));
    }

    #[test]
    fn secret_in_the_variable_for_its_file_is_not_quoted() {
        let variable = |name: &str| (name == "A_FILE").then(|| "s3cret".into());
        let error = read("A", variable).unwrap_err();
        assert!(error.contains("A_FILE") && !error.contains("s3cret"));
    }
}
