//! The file that `--json` names.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;

use serde::Serialize;

/// A file for results. The default value stands for a missing `--json`, and writes nothing.
#[derive(Clone, Debug, Default)]
pub struct JsonFile(Option<PathBuf>);

impl JsonFile {
    /// Checks that the file can be written. Earlier results stay in it until new ones replace them.
    pub(crate) fn open(path: PathBuf) -> io::Result<Self> {
        File::options().create(true).append(true).open(&path)?;
        Ok(Self(Some(path)))
    }

    /// Replaces the content with a JSON array of the rows.
    pub fn write<T: Serialize>(&self, rows: &[T]) -> io::Result<()> {
        self.replace(serde_json::to_string_pretty(rows)? + "\n")
    }

    /// Replaces the content with one line of JSON for each row.
    pub fn write_lines<T: Serialize>(&self, rows: &[T]) -> io::Result<()> {
        let lines = rows
            .iter()
            .map(|row| Ok(serde_json::to_string(row)? + "\n"));
        self.replace(lines.collect::<io::Result<_>>()?)
    }

    fn replace(&self, text: String) -> io::Result<()> {
        let Some(path) = &self.0 else { return Ok(()) };
        fs::write(path, text).map_err(|error| {
            let message = format!("failed to write {}: {error}", path.display());
            io::Error::new(error.kind(), message)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_results_stay_until_new_ones_are_written() {
        let earlier = tempfile::NamedTempFile::new().unwrap();
        fs::write(&earlier, "earlier").unwrap();
        let file = JsonFile::open(earlier.path().into()).unwrap();
        assert_eq!(fs::read_to_string(&earlier).unwrap(), "earlier");
        file.write_lines(&[1, 2]).unwrap();
        assert_eq!(fs::read_to_string(&earlier).unwrap(), "1\n2\n");
    }
}
