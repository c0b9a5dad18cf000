//! Reads the file and the environment. No other part of the module does I/O.

use std::{
    ffi::OsString,
    fmt,
    path::{Path, PathBuf},
};

use serde::{Serialize, de::DeserializeOwned};
use treewarden_base::text;

use super::{
    Config,
    document::Document,
    place::{ConfigError, Origin},
    rules, typed,
};

/// The sources of a [configuration](crate::config): a file, environment variables, or both.
///
/// The variables override the file.
#[derive(Clone, Default)]
#[must_use = "nothing is read before `read`"]
pub struct Sources {
    file: Option<File>,
    /// The prefix, and the variables.
    environment: Option<(String, Vec<(OsString, OsString)>)>,
}

#[derive(Clone)]
enum File {
    At(PathBuf),
    Text(String),
}

/// Shows no values, because the text and the variables may contain secrets.
impl fmt::Debug for Sources {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut sources = f.debug_struct("Sources");
        if let Some(File::At(path)) = &self.file {
            sources.field("file", path);
        }
        if let Some((prefix, _)) = &self.environment {
            sources.field("prefix", prefix);
        }
        sources.finish_non_exhaustive()
    }
}

impl Sources {
    /// Creates an empty set of sources, which leaves every setting at its default.
    pub fn new() -> Self {
        Self::default()
    }

    /// Reads a TOML file of at most 4 MiB, in UTF-8 or UTF-16 and with any line endings.
    pub fn file(mut self, path: impl Into<PathBuf>) -> Self {
        self.file = Some(File::At(path.into()));
        self
    }

    /// Reads this TOML text instead of a file.
    pub fn text(mut self, toml: impl Into<String>) -> Self {
        self.file = Some(File::Text(toml.into()));
        self
    }

    /// Reads the environment variables whose names start with `prefix` and two underscores.
    pub fn env(mut self, prefix: impl Into<String>) -> Self {
        self.environment = Some((prefix.into(), std::env::vars_os().collect()));
        self
    }

    /// Reads the given variables instead of the environment. This is useful in tests.
    pub fn variables<N, V>(
        mut self,
        prefix: impl Into<String>,
        variables: impl IntoIterator<Item = (N, V)>,
    ) -> Self
    where
        N: Into<OsString>,
        V: Into<OsString>,
    {
        let variables = variables.into_iter();
        let variables = variables.map(|(name, value)| (name.into(), value.into()));
        self.environment = Some((prefix.into(), variables.collect()));
        self
    }

    /// Reads and validates the configuration. The paths under `tree` are validated when the tree
    /// starts.
    ///
    /// # Errors
    ///
    /// Returns the first invalid setting, or the reason why the file cannot be read.
    pub fn read<T>(self) -> Result<Config<T>, ConfigError>
    where
        T: DeserializeOwned + Serialize,
    {
        let mut document = match self.file {
            None => Document::empty(),
            Some(File::Text(text)) => Document::parse(&text, Path::new(""))?,
            Some(File::At(path)) => {
                let text = text::read(&path).map_err(|error| {
                    let place = Origin::File {
                        path: path.as_path().into(),
                        line: 0,
                    };
                    ConfigError::new(place, "", format!("cannot be read: {error}"))
                })?;
                Document::parse(&text, &path)?
            }
        };
        if let Some((prefix, variables)) = self.environment {
            document.add_variables::<T>(&prefix, readable(&prefix, variables)?)?;
        }
        let rules = rules::take(&mut document)?;
        Ok(Config {
            own: typed::read(&document)?,
            places: document.places(),
            rules: rules.into(),
        })
    }
}

/// Drops the variables that are not UTF-8. Fails if one of them has the prefix.
fn readable(
    prefix: &str,
    variables: Vec<(OsString, OsString)>,
) -> Result<Vec<(String, String)>, ConfigError> {
    let mut readable = Vec::new();
    for (name, value) in variables {
        let Ok(name) = name.into_string() else {
            continue;
        };
        match value.into_string() {
            Ok(value) => readable.push((name, value)),
            Err(_) if name.starts_with(&format!("{prefix}__")) => {
                let place = Origin::Variable(name.into());
                return Err(ConfigError::new(place, "", "the value is not valid UTF-8"));
            }
            Err(_) => {}
        }
    }
    // The environment has no meaningful order. Of two equal names, the later one wins.
    readable.sort_by(|(one, _), (other, _)| one.cmp(other));
    Ok(readable)
}
