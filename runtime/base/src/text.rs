//! Reads text files as editors save them: in UTF-8 or UTF-16, with or without a byte order mark,
//! and with any line endings.
//!
//! Configuration, keys, certificates and seed lists are all read here. The text is only decoded,
//! with one exception: if all lines end with a bare carriage return, they get line feeds.

use std::{
    fmt,
    io::{self, Read},
    path::Path,
};

/// The size limit of a text file. Configuration and keys take a few KiB, and a CA bundle a few
/// hundred.
pub const FILE_BYTES_MAX: u64 = 4 << 20;

const BYTE_ORDER_MARK: char = '\u{feff}';

/// Reads a text file of at most [`FILE_BYTES_MAX`] bytes.
///
/// # Errors
///
/// Returns the I/O error, or [`io::ErrorKind::InvalidData`] with a [`TextError`] if the file is not
/// text.
pub fn read(path: &Path) -> io::Result<String> {
    decode(read_bytes(path, FILE_BYTES_MAX)?).map_err(into_io)
}

/// Reads a file of at most `bytes_max` bytes.
///
/// # Errors
///
/// As for [`read`].
pub fn read_bytes(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    crate::env::fs::File::open(path)?
        .take(bytes_max + 1)
        .read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max {
        Err(into_io(TextError::TooLong { bytes_max }))
    } else {
        Ok(bytes)
    }
}

/// Returns a hint to append to a syntax error if the line has a character that only looks like a
/// space or a quote. Word processors and web pages insert such characters.
pub fn look_alike(line: &str) -> String {
    let is_look_alike =
        |c: char| "\u{a0}\u{202f}\u{200b}\u{feff}\u{201c}\u{201d}\u{2018}\u{2019}".contains(c);
    match line.chars().find(|c| is_look_alike(*c)) {
        Some(found) => {
            let code = u32::from(found);
            format!("; the line has U+{code:04X}, which only looks like a plain space or quote")
        }
        None => String::new(),
    }
}

/// The warning for a secret file that [every user can read](is_open_to_all). The file is still
/// used, because some platforms provide secrets that way.
pub const SECRET_IS_OPEN: &str = "a secret can be read by every user of this machine; restrict the file to its owner (chmod 600)";

/// Returns whether every user of this machine can read the file.
#[cfg(unix)]
pub fn is_open_to_all(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    std::fs::metadata(path).is_ok_and(|file| file.permissions().mode() & 0o004 != 0)
}

/// Returns `false`, because the permissions are not known on this platform.
#[cfg(not(unix))]
pub fn is_open_to_all(_path: &Path) -> bool {
    false
}

fn into_io(error: TextError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

/// Decodes the contents of a text file.
///
/// # Errors
///
/// Fails if the bytes are neither UTF-8 nor UTF-16. Other encodings are not guessed.
pub fn decode(bytes: Vec<u8>) -> Result<String, TextError> {
    let text = match Encoding::of(&bytes)? {
        Encoding::Utf8 => String::from_utf8(bytes).map_err(|error| {
            let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
            TextError::NotUtf8 {
                line: valid.iter().filter(|byte| **byte == b'\n').count() + 1,
            }
        })?,
        Encoding::Utf16(unit) => {
            let text = char::decode_utf16(bytes.chunks(2).map(unit))
                .collect::<Result<String, _>>()
                .map_err(|_| TextError::BrokenUtf16)?;
            match bytes.len() % 2 {
                0 => text,
                _ => return Err(TextError::BrokenUtf16),
            }
        }
    };
    Ok(normalize(text))
}

/// Decodes a file of which only the ASCII part matters. Invalid bytes become U+FFFD.
///
/// # Errors
///
/// Fails if the file is in UTF-32.
pub fn decode_ascii(bytes: &[u8]) -> Result<String, TextError> {
    let text = match Encoding::of(bytes)? {
        Encoding::Utf8 => String::from_utf8_lossy(bytes).into_owned(),
        Encoding::Utf16(unit) => char::decode_utf16(bytes.chunks(2).map(unit))
            .map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER))
            .collect(),
    };
    Ok(normalize(text))
}

/// Removes a leading byte order mark, and converts line endings that are bare carriage returns.
pub fn normalize(mut text: String) -> String {
    if text.starts_with(BYTE_ORDER_MARK) {
        text.remove(0);
    }
    if text.contains('\r') && !text.contains('\n') {
        text.replace('\r', "\n")
    } else {
        text
    }
}

/// Removes white space and byte order marks around a key, token or other single value.
///
/// A value that a program has read from a file itself then means the same as that file.
pub fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || c == BYTE_ORDER_MARK)
}

/// Appends the messages of an error's sources to `message`, which describes that error.
///
/// Many errors quote their source, so a source whose message is already there is left out.
pub fn with_sources(mut message: String, error: &dyn std::error::Error) -> String {
    for source in std::iter::successors(error.source(), |&source| source.source()) {
        let text = source.to_string();
        if !message.contains(&text) {
            message += ": ";
            message += &text;
        }
    }
    message
}

enum Encoding {
    Utf8,
    /// Holds the function that joins two bytes into a code unit.
    Utf16(fn(&[u8]) -> u16),
}

impl Encoding {
    /// Detects the encoding from the byte order mark, or else from a zero byte in the first
    /// character, which is ASCII in all of our formats.
    fn of(bytes: &[u8]) -> Result<Self, TextError> {
        let little = |unit: &[u8]| u16::from(unit[0]) | u16::from(*unit.get(1).unwrap_or(&0)) << 8;
        let big = |unit: &[u8]| u16::from(unit[0]) << 8 | u16::from(*unit.get(1).unwrap_or(&0));
        match bytes {
            [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => Err(TextError::Utf32),
            [0xff, 0xfe, ..] => Ok(Self::Utf16(little)),
            [0xfe, 0xff, ..] => Ok(Self::Utf16(big)),
            // Some file systems leave a file of zeros after a crash. That is not UTF-32.
            [0, 0, 0, 0, ..] => Ok(Self::Utf8),
            [_, 0, 0, 0, ..] | [0, 0, 0, _, ..] => Err(TextError::Utf32),
            [0, 0, ..] => Ok(Self::Utf8),
            [_, 0, ..] => Ok(Self::Utf16(little)),
            [0, _, ..] => Ok(Self::Utf16(big)),
            _ => Ok(Self::Utf8),
        }
    }
}

/// The reason why a file is not text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TextError {
    /// The file has bytes that are not UTF-8.
    NotUtf8 {
        /// The line of the first such byte, from 1.
        line: usize,
    },
    /// The file is damaged UTF-16.
    BrokenUtf16,
    /// The file is UTF-32.
    Utf32,
    /// The file exceeds the size limit.
    TooLong {
        /// The limit, in bytes.
        bytes_max: u64,
    },
}

impl fmt::Display for TextError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotUtf8 { line } => write!(
                f,
                "line {line} has a character that is not in UTF-8, but probably in a code page such as Windows-1252; save the file as UTF-8"
            ),
            Self::BrokenUtf16 => {
                f.write_str("it is in UTF-16, but truncated or damaged; save it again as UTF-8")
            }
            Self::Utf32 => f.write_str("it is in UTF-32; save it as UTF-8"),
            Self::TooLong { bytes_max } => {
                write!(f, "it is longer than {} KiB", bytes_max / 1024)
            }
        }
    }
}

impl std::error::Error for TextError {}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "node = \"Zürich 🌲\"\n";

    fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    }

    #[test]
    fn utf_8_and_utf_16_decode_with_or_without_a_bom() {
        let marked = format!("{BYTE_ORDER_MARK}{TEXT}");
        for text in [TEXT, &marked] {
            for bytes in [
                text.as_bytes().to_vec(),
                utf16(text, u16::to_le_bytes),
                utf16(text, u16::to_be_bytes),
            ] {
                assert_eq!(decode(bytes.clone()).as_deref(), Ok(TEXT), "{bytes:x?}");
                assert_eq!(decode_ascii(&bytes).as_deref(), Ok(TEXT), "{bytes:x?}");
            }
        }
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
    }

    #[test]
    fn line_endings_change_only_if_all_are_carriage_returns() {
        for (bytes, expected) in [
            ("a\r\nb\r\n", "a\r\nb\r\n"),
            ("a\rb\r", "a\nb\n"),
            ("a\rb\n", "a\rb\n"),
        ] {
            assert_eq!(decode(bytes.into()).as_deref(), Ok(expected), "{bytes:?}");
        }
    }

    #[test]
    fn unsupported_encoding_is_reported_with_a_remedy() {
        let utf32: Vec<u8> = TEXT
            .chars()
            .flat_map(|c| (c as u32).to_le_bytes())
            .collect();
        let mut cut_off = utf16(TEXT, u16::to_le_bytes);
        cut_off.pop();
        for (bytes, expected) in [
            (
                b"a = 1\nzone = \"Z\xfcrich\"\n".to_vec(),
                TextError::NotUtf8 { line: 2 },
            ),
            (utf32, TextError::Utf32),
            (cut_off, TextError::BrokenUtf16),
        ] {
            assert_eq!(decode(bytes), Err(expected.clone()));
            assert!(expected.to_string().contains("UTF-8"), "{expected}");
        }
    }

    #[test]
    fn look_alike_character_is_reported() {
        let quoted = look_alike("zone = \u{201c}a\u{201d}");
        assert!(quoted.contains("U+201C"), "{quoted}");
        assert_eq!(look_alike("zone = \"Zürich\""), "");
    }

    #[cfg(unix)]
    #[test]
    fn world_readable_secret_is_detected() {
        use std::os::unix::fs::PermissionsExt;
        let path = std::env::temp_dir().join(format!("treewarden-open-{}", std::process::id()));
        std::fs::write(&path, "secret").unwrap();
        let is_open = [0o600, 0o440, 0o644].map(|mode| {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            is_open_to_all(&path)
        });
        std::fs::remove_file(&path).unwrap();
        assert_eq!(is_open, [false, false, true]);
    }

    #[test]
    fn a_file_that_is_too_long_is_not_read() {
        let path = std::env::temp_dir().join(format!("treewarden-text-{}", std::process::id()));
        std::fs::write(&path, "12345").unwrap();
        let read = [5, 4].map(|bytes_max| read_bytes(&path, bytes_max).map_err(|e| e.to_string()));
        std::fs::remove_file(&path).unwrap();
        let [fits, too_long] = read;
        assert_eq!(fits.as_deref(), Ok(&b"12345"[..]));
        assert!(too_long.unwrap_err().contains("longer than"));
    }
}
