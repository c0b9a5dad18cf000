//! [`StoredSamples`].

use std::fmt::{Debug, Write as _};
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::{env, fs};

use treewarden_persistence::actor::Stored;

const RECORD: &str = "TREEWARDEN_RECORD_SAMPLES";

const HEADER: &str = "# Stored samples: label, name, version and bytes. Commit this file.\n";

/// A test that the bytes which earlier releases stored still decode to the right values.
///
/// Give each sample a label and its value in the current type. A text file in your repository keeps
/// the encoding of each sample in every version. Use one file for each type, and at least one sample
/// for each variant.
///
/// ```no_run
/// # use treewarden::persistence::actor::Stored;
/// use treewarden::testkit::StoredSamples;
///
/// # fn test<T: Stored + PartialEq + std::fmt::Debug>(paid: T, shipped: T) {
/// StoredSamples::new("tests/samples/order.txt")
///     .sample("paid", paid)
///     .sample("shipped", shipped)
///     .check();
/// # }
/// ```
///
/// After you add a sample or a version, run the test once with `TREEWARDEN_RECORD_SAMPLES=1` and
/// commit the file. Recording only appends lines, so it cannot hide a change. The variable is
/// ignored if `CI` is set.
#[derive(Debug)]
#[must_use = "the samples are not compared until `check` is called"]
pub struct StoredSamples<T> {
    path: PathBuf,
    samples: Vec<(String, T)>,
}

impl<T: Stored + PartialEq + Debug> StoredSamples<T> {
    /// Creates a test with no samples. Under `cargo test`, a relative path starts at the package's
    /// directory.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self {
            path: path.into(),
            samples: Vec::new(),
        }
    }

    /// Adds a sample. Every recorded version of this label must decode to `value`.
    ///
    /// # Panics
    ///
    /// Panics if the label is taken, or if it has characters other than letters, digits, `_` and `-`.
    #[track_caller]
    pub fn sample(mut self, label: &str, value: T) -> Self {
        let is_allowed = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
        assert!(
            !label.is_empty() && label.chars().all(is_allowed),
            "invalid label {label:?}: use letters, digits, _ and -"
        );
        assert!(
            self.value(label).is_none(),
            "two samples have the label {label:?}"
        );
        self.samples.push((label.to_owned(), value));
        self
    }

    /// Compares the samples with the file.
    ///
    /// # Panics
    ///
    /// Panics with a list of these problems:
    ///
    /// - A line of the file does not decode, decodes to another value, or has no sample.
    /// - The file is missing, or it lacks a sample in the version that the type writes now.
    /// - A sample changes when it is encoded and decoded, or there are no samples.
    #[track_caller]
    pub fn check(self) {
        let is_set = |name| {
            env::var_os(name)
                .is_some_and(|value| !matches!(value.to_str(), Some("" | "0" | "false")))
        };
        let problems = self.problems(is_set(RECORD) && !is_set("CI"));
        let problems =
            problems.unwrap_or_else(|error| vec![format!("failed to access it: {error}")]);
        assert!(
            problems.is_empty(),
            "the stored samples in {} have problems:\n- {}",
            self.path.display(),
            problems.join("\n- ")
        );
    }

    fn value(&self, label: &str) -> Option<&T> {
        let sample = self.samples.iter().find(|(other, _)| other == label);
        sample.map(|(_, value)| value)
    }

    /// Returns a description of each problem. With `is_recording`, a sample that the file lacks is
    /// no problem, and is appended to the file.
    fn problems(&self, is_recording: bool) -> io::Result<Vec<String>> {
        if self.samples.is_empty() {
            return Ok(vec![
                "the test has no samples; add one with `sample`".into(),
            ]);
        }

        // If the file is missing, each sample is reported as not recorded.
        let text = match fs::read_to_string(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            text => text?,
        };

        // The current code must still read everything that earlier versions have recorded.
        let mut problems = Vec::new();
        let mut recorded = Vec::new();

        // An editor may have added a byte order mark.
        for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim))
        {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let Some(line) = Line::parse(line) else {
                problems.push(format!(
                    "line {number}: expected `label name version 0xBYTES`"
                ));
                continue;
            };
            if let Err(cause) = self.verify(&line) {
                problems.push(format!("line {number}: {cause}"));
            }
            recorded.push((line.label, line.name, line.version));
        }

        // The current format must be recorded too, so that later versions are checked against it.
        let mut new_lines = String::new();
        for (label, value) in &self.samples {
            let (name, version) = value.format();
            match self.encode(label, value) {
                Err(cause) => problems.push(cause),
                Ok(_) if recorded.contains(&(label, name, version)) => {}
                Ok(line) if is_recording => new_lines += &line,
                Ok(_) => problems.push(format!(
                    "{label:?} is not recorded as {name:?} version {version}; run the test outside \
                     CI with {RECORD}=1, and commit the file"
                )),
            }
        }

        // A failing run records nothing, because its bytes may be wrong.
        if problems.is_empty() && !new_lines.is_empty() {
            self.append(&text, &new_lines)?;
        }
        Ok(problems)
    }

    fn verify(&self, line: &Line<'_>) -> Result<(), String> {
        let Line {
            label,
            name,
            version,
            bytes,
        } = line;
        let sample = format!("{label:?}, stored as {name:?} version {version},");
        let decoded = T::decode(name, *version, bytes)
            .map_err(|cause| format!("{sample} does not decode: {cause}"))?;
        match self.value(label) {
            Some(value) if *value == decoded => Ok(()),
            Some(value) => Err(format!(
                "{sample} decodes to {decoded:?} instead of {value:?}"
            )),
            None => Err(format!(
                "{sample} is not in the test; it decodes to {decoded:?}"
            )),
        }
    }

    /// Returns the line of a sample in the current version.
    fn encode(&self, label: &str, value: &T) -> Result<String, String> {
        let (name, version) = value.format();
        let mut bytes = Vec::new();
        let encoded = value.encode(&mut bytes);
        encoded.map_err(|cause| format!("{label:?} does not encode: {cause}"))?;
        let mut text = format!("{label} {name} {version} 0x");
        for byte in &bytes {
            let _ = write!(text, "{byte:02x}");
        }
        self.verify(&Line {
            label,
            name,
            version,
            bytes,
        })?;
        Ok(text + "\n")
    }

    fn append(&self, text: &str, lines: &str) -> io::Result<()> {
        let before = match text.chars().next_back() {
            None => HEADER,
            Some('\n') => "",
            Some(_) => "\n",
        };
        if let Some(directory) = self.path.parent() {
            fs::create_dir_all(directory)?;
        }
        let mut file = fs::File::options()
            .create(true)
            .append(true)
            .open(&self.path)?;
        file.write_all([before, lines].concat().as_bytes())
    }
}

/// One version of one sample.
struct Line<'a> {
    label: &'a str,
    name: &'a str,
    version: u32,
    bytes: Vec<u8>,
}

impl<'a> Line<'a> {
    /// The name is parsed last, because it can contain spaces.
    fn parse(line: &'a str) -> Option<Self> {
        let (label, rest) = line.split_once(char::is_whitespace)?;
        let (rest, hex) = rest.rsplit_once(char::is_whitespace)?;
        let (name, version) = rest.trim_end().rsplit_once(char::is_whitespace)?;
        let digit = |digit: &u8| char::from(*digit).to_digit(16);
        let bytes = hex
            .strip_prefix("0x")?
            .as_bytes()
            .chunks(2)
            .map(|pair| match pair {
                [high, low] => u8::try_from(digit(high)? << 4 | digit(low)?).ok(),
                _ => None,
            });
        Some(Self {
            label,
            name: name.trim(),
            version: version.parse().ok()?,
            bytes: bytes.collect::<Option<_>>()?,
        })
    }
}
