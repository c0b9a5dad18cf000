//! A lenient PEM parser. It accepts blocks with or without line breaks between them, and any text
//! that other tools write around them.
//!
//! This module finds the blocks, and `rustls_pki_types` decodes their content. A damaged block is
//! an error with a line number, and an unsupported block of certificates is logged, so that no
//! certificate is silently skipped.

use rustls_pki_types::{
    CertificateDer, PrivateKeyDer,
    pem::{PemObject, SectionKind},
};

use treewarden_base::text::{self, TextError};

const BEGIN: &str = "-----BEGIN ";
const DASHES: &str = "-----";
/// Longer than the labels that tools write, and shorter than any key in base64.
const LABEL_BYTES_MAX: usize = 60;
/// The length of a full line of base64 in a block.
const LINE_BYTES: usize = 64;

/// Returns all certificates in order, and logs a warning for each block that has certificates in an
/// unsupported format.
///
/// # Errors
///
/// Fails if there are no certificates, or if the text is damaged.
pub fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, PemProblem> {
    let (blocks, end) = blocks(pem);
    end?;
    let found = some(&blocks)?;

    // Such a block is no error, because the other certificates may suffice. It is not loaded
    // either, because the trust settings of a `TRUSTED CERTIFICATE` can forbid its use.
    for Block { line, label, .. } in blocks.iter().filter(|block| block.has_unread_certificate()) {
        tracing::warn!(
            line,
            label,
            "skipped a PEM block of certificates in an unsupported format; `openssl x509` converts \
             a TRUSTED CERTIFICATE, and `openssl pkcs7 -print_certs` a PKCS7 block"
        );
    }
    Ok(found)
}

/// Returns all private keys in order. Damage after a valid key is ignored.
///
/// # Errors
///
/// Fails if there is no usable key, and reports damage or an encrypted key as the cause.
pub fn private_keys(pem: &[u8]) -> Result<Vec<PrivateKeyDer<'static>>, PemProblem> {
    let (blocks, end) = blocks(pem);
    some(&blocks).or_else(|missing| {
        end?;
        match blocks.iter().find(|block| block.is_encrypted) {
            Some(Block { line, .. }) => Err(PemProblem::Encrypted { line: *line }),
            None => Err(missing),
        }
    })
}

fn some<T: PemObject>(blocks: &[Block]) -> Result<Vec<T>, PemProblem> {
    let decoded = blocks.iter().filter_map(|block| block.decoded.clone());
    let found: Vec<T> = decoded
        .filter_map(|(kind, der)| T::from_pem(kind, der))
        .collect();
    if found.is_empty() {
        Err(PemProblem::Missing {
            labels: blocks.iter().map(|block| block.label.clone()).collect(),
        })
    } else {
        Ok(found)
    }
}

/// One block of a text.
#[derive(Debug, PartialEq)]
struct Block {
    /// The first line of the block, starting at 1.
    line: usize,
    /// The label in the `BEGIN` line.
    label: String,
    is_encrypted: bool,
    /// `None` if the block is encrypted, or of a type that TLS does not use.
    decoded: Option<(SectionKind, Vec<u8>)>,
}

impl Block {
    fn has_unread_certificate(&self) -> bool {
        let label = self.label.trim();
        self.decoded.is_none() && (label.ends_with("CERTIFICATE") || label == "PKCS7")
    }
}

/// All blocks in their order, up to the first that is damaged.
fn blocks(pem: &[u8]) -> (Vec<Block>, Result<(), PemProblem>) {
    let text = match text::decode_ascii(pem) {
        Ok(text) => text,
        Err(error) => return (Vec::new(), Err(PemProblem::Encoding(error))),
    };
    let mut cursor = Cursor {
        text: &text,
        at: 0,
        line: 1,
    };
    let mut found = Vec::new();
    loop {
        match cursor.next_block() {
            Ok(Some(block)) => found.push(block),
            Ok(None) if found.is_empty() => return (found, no_blocks(pem, &text)),
            Ok(None) => return (found, Ok(())),
            Err(problem) => return (found, Err(problem)),
        }
    }
}

/// Diagnoses a text without blocks as binary data or a malformed `BEGIN` line, if possible.
fn no_blocks(bytes: &[u8], text: &str) -> Result<(), PemProblem> {
    // DER certificates and keys start with a SEQUENCE tag and a multi-byte length.
    if matches!(bytes, [0x30, length, ..] if *length >= 0x80) {
        return Err(PemProblem::Binary);
    }
    match text.lines().position(|line| line.contains("BEGIN ")) {
        Some(before) => Err(PemProblem::Dashes { line: before + 1 }),
        None => Ok(()),
    }
}

struct Cursor<'t> {
    text: &'t str,
    /// The read position in bytes.
    at: usize,
    /// The line of the read position, starting at 1.
    line: usize,
}

impl<'t> Cursor<'t> {
    fn advance(&mut self, bytes: usize) -> &'t str {
        let passed = &self.text[self.at..self.at + bytes];
        self.line += passed.matches('\n').count();
        self.at += bytes;
        passed
    }

    fn next_block(&mut self) -> Result<Option<Block>, PemProblem> {
        while let Some(before) = self.text[self.at..].find(BEGIN) {
            self.check_gap(before)?;
            let passed = self.advance(before);
            // Skip a marker that does not start its line, because a comment may mention one.
            let mut line = passed.chars().rev().take_while(|c| !"\r\n".contains(*c));
            if line.all(is_blank) {
                return self.block().map(Some);
            }
            self.advance(BEGIN.len());
        }
        self.check_gap(self.text.len() - self.at)?;
        Ok(None)
    }

    /// Checks that the next `bytes`, which belong to no block, are not a certificate or a key whose
    /// first line is damaged or missing.
    fn check_gap(&self, bytes: usize) -> Result<(), PemProblem> {
        let gap = &self.text[self.at..self.at + bytes];
        let mut damaged_begin = None;
        for (text, line) in gap.split('\n').zip(self.line..) {
            // A comment may mention a marker, or disable a whole block.
            let names_a_type = text.contains("CERTIFICATE") || text.contains("PRIVATE KEY");
            let is_marker = names_a_type && !text.trim_start_matches(is_blank).starts_with('#');
            if is_marker && text.contains("BEGIN") {
                damaged_begin = Some(line);
            }

            // Editors replace hyphens by other dashes, so any punctuation may precede the word.
            let words =
                text.trim_start_matches(|c: char| !c.is_ascii_alphanumeric() && !"/;>".contains(c));

            // A block may have lost its line breaks. Its content distinguishes it from prose.
            let is_content = |word: &str| word.len() >= LINE_BYTES;
            let is_whole_block = !words.starts_with(['/', ';', '>'])
                && words.contains("END ")
                && words.split(|c| !is_base64(c)).any(is_content);
            if is_marker && (words.starts_with("END ") || is_whole_block) {
                return Err(match damaged_begin {
                    Some(line) => PemProblem::Dashes { line },
                    None => PemProblem::Unopened { line },
                });
            }
        }
        Ok(())
    }

    /// Parses the block at the read position.
    fn block(&mut self) -> Result<Block, PemProblem> {
        let line = self.line;
        let label = match self.text[self.at + BEGIN.len()..].split_once(DASHES) {
            // Errors quote the label, so it must not run on into the key.
            Some((label, _)) if !label.contains('\n') && label.trim().len() <= LABEL_BYTES_MAX => {
                label
            }
            _ => return Err(PemProblem::Dashes { line }),
        };

        let unfinished = || PemProblem::Unfinished {
            line,
            label: label.to_owned(),
        };
        self.advance(BEGIN.len() + label.len() + DASHES.len());
        let end = format!("{DASHES}END {label}{DASHES}");
        let length = self.text[self.at..].find(&end).ok_or_else(unfinished)?;
        let body = self.advance(length);

        // If another block starts inside the body, this block has no `END` line of its own.
        if body.contains(BEGIN) {
            return Err(unfinished());
        }
        self.advance(end.len());

        // Legacy keys mark encryption in a header line, which cannot be valid base64.
        let is_encrypted = label.starts_with("ENCRYPTED") || body.contains(",ENCRYPTED");
        Ok(Block {
            line,
            label: label.to_owned(),
            is_encrypted,
            decoded: if is_encrypted {
                None
            } else {
                decode(label, body, line)?
            },
        })
    }
}

fn is_base64(c: char) -> bool {
    c.is_ascii_alphanumeric() || "+/=".contains(c)
}

fn is_blank(c: char) -> bool {
    c.is_whitespace() || c == '\u{feff}'
}

/// Decodes the body of the block that starts in `line`.
fn decode(
    label: &str,
    body: &str,
    line: usize,
) -> Result<Option<(SectionKind, Vec<u8>)>, PemProblem> {
    let label = match label.trim() {
        // A legacy label for the same content.
        "X509 CERTIFICATE" => "CERTIFICATE",
        label => label,
    };
    if SectionKind::try_from(label.as_bytes()).is_err() {
        return Ok(None);
    }
    for (after, text) in body.split('\n').enumerate() {
        if let Some(found) = text.chars().find(|c| !is_base64(*c) && !is_blank(*c)) {
            return Err(PemProblem::Character {
                line: line + after,
                found,
            });
        }
    }
    let base64: String = body.chars().filter(|c| !is_blank(*c)).collect();
    let clean = format!("{BEGIN}{label}{DASHES}\n{base64}\n{DASHES}END {label}{DASHES}\n");
    PemObject::from_pem_slice(clean.as_bytes())
        .map(Some)
        .map_err(|_| PemProblem::Incomplete { line })
}

/// A problem with a text that should contain PEM certificates or a PEM private key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PemProblem {
    /// The text has no block of the required type.
    #[error("it has {}", only(labels))]
    Missing {
        /// The labels of the blocks that it has.
        labels: Vec<String>,
    },
    /// The text has an unsupported character encoding.
    #[error("{0}")]
    Encoding(TextError),
    /// The data is DER-encoded, or a PKCS#12 file.
    #[error(
        "it is not PEM but binary; `openssl x509 -inform der` converts a certificate, `openssl pkey -inform der` a key, and `openssl pkcs12 -nodes` a file with both"
    )]
    Binary,
    /// The private key is encrypted.
    #[error(
        "the key in line {line} is encrypted, which is not supported; `openssl pkey -in FILE -out NEW` decrypts it"
    )]
    Encrypted {
        /// The first line of the key, starting at 1.
        line: usize,
    },
    /// The first line of a block does not have five hyphens on each side of its label.
    #[error(
        "line {line} should begin a block with five hyphens on each side, as -----BEGIN CERTIFICATE-----"
    )]
    Dashes {
        /// The number of the line, starting at 1.
        line: usize,
    },
    /// A block has no `END` line before the next block or the end of the text.
    #[error(
        "the block that begins in line {line} is cut off: there is no -----END {label}----- for it"
    )]
    Unfinished {
        /// The first line of the block, starting at 1.
        line: usize,
        /// The label of the block.
        label: String,
    },
    /// An `END` line has no `BEGIN` line.
    #[error(
        "line {line} ends a block whose -----BEGIN line is missing, or follows other text such as a quotation mark; copy the file again"
    )]
    Unopened {
        /// The number of the `END` line, starting at 1.
        line: usize,
    },
    /// A block contains a character that is not base64.
    #[error("line {line} has {found:?}, which is not base64; copy the file again")]
    Character {
        /// The number of the line, starting at 1.
        line: usize,
        /// The invalid character.
        found: char,
    },
    /// A part of a block is missing.
    #[error("a part of the block that begins in line {line} is missing; copy the file again")]
    Incomplete {
        /// The first line of the block, starting at 1.
        line: usize,
    },
}

fn only(labels: &[String]) -> String {
    match labels {
        [] => "no PEM block".into(),
        labels => format!("only {}", labels.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "-----BEGIN CERTIFICATE-----\nAAEC\nAwQF\n-----END CERTIFICATE-----\n";
    const TWO: &str = "-----BEGIN CERTIFICATE-----\nBgcI\n-----END CERTIFICATE-----\n";
    const KEY: &str = "-----BEGIN PRIVATE KEY-----\nCQoL\n-----END PRIVATE KEY-----\n";

    #[test]
    fn blocks_are_found_with_any_separators_and_line_endings() {
        let expected = [
            CertificateDer::from(vec![0, 1, 2, 3, 4, 5]),
            CertificateDer::from(vec![6, 7, 8]),
        ];
        let joined = format!("{}{}", ONE.trim_end(), TWO.trim_end());
        let marked = format!("\u{feff}{ONE}\u{feff}{TWO}");
        let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let around =
            format!("subject=O = Z\u{fc}rich\n\n{ONE}\nBag Attributes: <none>\n{KEY}{TWO}bye");
        let mut latin = b"# the one of Z\xfcrich, up to -----BEGIN NOTHING\n".to_vec();
        latin.extend_from_slice(&[ONE, TWO].concat().into_bytes());
        let indented = [ONE, TWO].concat().replace('\n', " \t\n  ");
        let cases: Vec<Vec<u8>> = vec![
            [ONE, TWO].concat().into(),
            joined.into(),
            [ONE, TWO].concat().replace('\n', "\r\n").into(),
            [ONE, TWO].concat().replace('\n', "\r").into(),
            [ONE, TWO].concat().replace('\n', " ").into(),
            [ONE, TWO].concat().replace("CERT", "X509 CERT").into(),
            marked.into(),
            utf16,
            around.into(),
            latin,
            format!("{ONE}# {}\n{TWO}", TWO.replace('\n', "\n# ")).into(),
            indented.into(),
        ];
        for pem in cases {
            let found = certificates(&pem);
            let text = String::from_utf8_lossy(&pem);
            assert_eq!(found.as_deref(), Ok(&expected[..]), "{text}");
        }
    }

    #[test]
    fn damage_is_reported_with_its_line() {
        let after = |text: &str| [ONE, text].concat().into_bytes();
        let labels = |labels: &[&str]| labels.iter().map(|label| (*label).to_owned()).collect();
        for (pem, expected) in [
            (
                Vec::new(),
                PemProblem::Missing {
                    labels: labels(&[]),
                },
            ),
            (
                b"nothing".to_vec(),
                PemProblem::Missing {
                    labels: labels(&[]),
                },
            ),
            (
                KEY.into(),
                PemProblem::Missing {
                    labels: labels(&["PRIVATE KEY"]),
                },
            ),
            (vec![0x30, 0x82, 1, 0], PemProblem::Binary),
            (
                ONE.replace("-----B", "----B").into(),
                PemProblem::Dashes { line: 1 },
            ),
            (
                [&ONE[1..], TWO].concat().into(),
                PemProblem::Dashes { line: 1 },
            ),
            (after(&TWO[1..]), PemProblem::Dashes { line: 5 }),
            (
                after(&TWO.replace(DASHES, "\u{2014}\u{2013}")),
                PemProblem::Dashes { line: 5 },
            ),
            (
                after("BgcI\n-----END CERTIFICATE-----\n"),
                PemProblem::Unopened { line: 6 },
            ),
            (after(&format!("x{TWO}")), PemProblem::Unopened { line: 7 }),
            (
                after("-----BEGIN CERTIFICATE\nAAEC"),
                PemProblem::Dashes { line: 5 },
            ),
            (
                after("\n-----BEGIN CERTIFICATE-----\nAAEC"),
                PemProblem::Unfinished {
                    line: 6,
                    label: "CERTIFICATE".to_owned(),
                },
            ),
            (
                after(&format!("-----BEGIN CERTIFICATE-----\nAAEC\n{TWO}")),
                PemProblem::Unfinished {
                    line: 5,
                    label: "CERTIFICATE".to_owned(),
                },
            ),
            (
                after(&TWO.replace("BgcI", "Bg?I")),
                PemProblem::Character {
                    line: 6,
                    found: '?',
                },
            ),
            (
                after(&TWO.replace("BgcI", "BgcIA")),
                PemProblem::Incomplete { line: 5 },
            ),
        ] {
            let text = String::from_utf8_lossy(&pem).into_owned();
            assert_eq!(certificates(&pem), Err(expected), "{text}");
        }
    }

    #[test]
    fn encrypted_key_is_reported_and_certificates_still_parse() {
        let older = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nCQoL\n-----END RSA PRIVATE KEY-----\n";
        for key in [
            KEY.replace("PRIVATE", "ENCRYPTED PRIVATE"),
            older.to_owned(),
        ] {
            let pem = [ONE, &key].concat().into_bytes();
            assert_eq!(private_keys(&pem), Err(PemProblem::Encrypted { line: 5 }));
            assert_eq!(certificates(&pem).map(|found| found.len()), Ok(1));
        }
    }
}
