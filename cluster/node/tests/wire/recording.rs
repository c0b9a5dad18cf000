//! Named byte recordings, stored one per line as `NAME HEX`.

use std::{collections::BTreeMap, env, fmt::Write, fs, path::PathBuf};

/// A file of recordings. If `TREEWARDEN_RECORD` is set, the file is rewritten instead of read. Use
/// that only to add recordings.
pub(crate) struct Recording {
    path: PathBuf,
    said: BTreeMap<String, Vec<u8>>,
    writes: bool,
}

impl Recording {
    pub(crate) fn of(name: &str) -> Self {
        let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/wire/recorded");
        let path = folder.join(name);
        let writes = env::var_os("TREEWARDEN_RECORD").is_some();
        let text = if writes {
            String::new()
        } else {
            fs::read_to_string(&path).unwrap()
        };
        let said = text.lines().map(|line| {
            let (name, hex) = line.rsplit_once(' ').expect("a name and its bytes");
            let digits = hex
                .as_bytes()
                .chunks(2)
                .map(|pair| str::from_utf8(pair).unwrap());
            let bytes = digits.map(|pair| u8::from_str_radix(pair, 16).unwrap());
            (name.to_owned(), bytes.collect())
        });
        Self {
            said: said.collect(),
            path,
            writes,
        }
    }

    /// Asserts that `written` equals the recording called `name`, and returns the recorded bytes.
    pub(crate) fn expect(&mut self, name: &str, written: &[u8]) -> Vec<u8> {
        if self.writes {
            self.said.insert(name.to_owned(), written.to_vec());
        }
        let recorded = self
            .said
            .get(name)
            .unwrap_or_else(|| panic!("{name} is not recorded"));
        assert_eq!(hex(written), hex(recorded), "{name} is written otherwise");
        recorded.clone()
    }
}

impl Drop for Recording {
    fn drop(&mut self) {
        if self.writes && !std::thread::panicking() {
            let lines = self
                .said
                .iter()
                .map(|(name, bytes)| format!("{name} {}\n", hex(bytes)));
            fs::write(&self.path, lines.collect::<String>()).unwrap();
        }
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}
