//! Reads the file and the environment. Nothing else here does.

use std::{
    ffi::OsString,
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

/// Where settings come from: a file, the environment, or both, which then counts before the file. See [the module](crate::config).
#[derive(Clone, Debug, Default)]
#[must_use = "nothing is read before `read`"]
pub struct Sources {
    file: Option<File>,
    /// The prefix, and the variables.
    environment: Option<(String, Vec<(OsString, OsString)>)>,
}

#[derive(Clone, Debug)]
enum File {
    At(PathBuf),
    Text(String),
}

impl Sources {
    /// None: everything is as the program has it.
    pub fn new() -> Self {
        Self::default()
    }

    /// A TOML file, in any encoding and with any line ends that editors save.
    pub fn file(mut self, path: impl Into<PathBuf>) -> Self {
        self.file = Some(File::At(path.into()));
        self
    }

    /// The text of such a file.
    pub fn text(mut self, toml: impl Into<String>) -> Self {
        self.file = Some(File::Text(toml.into()));
        self
    }

    /// The variables of this process that begin with `prefix` and two underscores.
    pub fn env(mut self, prefix: impl Into<String>) -> Self {
        self.environment = Some((prefix.into(), std::env::vars_os().collect()));
        self
    }

    /// The same with variables that are given, for tests.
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

    /// Reads and checks all settings but those of the tree that depend on the tree: these are checked when it is started.
    ///
    /// # Errors
    ///
    /// The first thing that is wrong.
    pub fn read<T>(self) -> Result<Config<T>, ConfigError>
    where
        T: DeserializeOwned + Serialize,
    {
        let mut document = match self.file {
            None => Document::default(),
            Some(File::Text(text)) => Document::of_text(&text, Path::new(""))?,
            Some(File::At(path)) => {
                let text = text::read(&path).map_err(|error| {
                    let place = Origin::File {
                        path: path.as_path().into(),
                        line: 0,
                    };
                    ConfigError::new(place, "", format!("cannot be read: {error}"))
                })?;
                Document::of_text(&text, &path)?
            }
        };
        if let Some((prefix, variables)) = self.environment {
            document.add_variables(&prefix, readable(&prefix, variables)?)?;
        }
        let rules = rules::take(&mut document)?;
        Ok(Config {
            own: typed::read(&mut document)?,
            places: document.places,
            rules: rules.into(),
        })
    }
}

/// Variables that are no text are of no interest, unless they are ours.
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
            Err(_) if name.starts_with(prefix) => {
                let place = Origin::Variable(name.into());
                return Err(ConfigError::new(place, "", "it is no text in UTF-8"));
            }
            Err(_) => {}
        }
    }
    // The order of the environment is nobody's choice. Of two with the same name, the last counts.
    readable.sort_by(|(one, _), (other, _)| one.cmp(other));
    Ok(readable)
}
