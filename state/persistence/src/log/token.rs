//! The [token](treewarden_base::lease::Token) of whoever opened the log last: the name of an empty file, `token-<number>`.
//!
//! The epoch can't do this. It rises with each claim, so whoever claims late, with a right that is long over, would be the latest. So the token is
//! compared before the claim, and once more after it, because somebody may have come in between; he is fenced then, and opens the log again, with the same
//! token.

use treewarden_base::lease::Token;

use super::OpenError;
use crate::storage::{FileInfo, FileName, Storage, StorageError};

const TOKEN: &str = "token-";

/// Refuses whoever comes after somebody with a higher token.
pub(crate) fn check(files: &[FileInfo], token: Token) -> Result<(), OpenError> {
    match seen(files).max() {
        Some(seen) if seen > token => Err(OpenError::Fenced { token, seen }),
        _ => Ok(()),
    }
}

/// Leaves a token for whoever comes next. It is durable before anything that is written after it.
pub(crate) async fn leave(
    storage: &mut dyn Storage,
    files: &[FileInfo],
    token: Token,
) -> Result<(), StorageError> {
    if seen(files).eq([token]) {
        return Ok(());
    }
    if !seen(files).any(|seen| seen == token) {
        storage.io().create(&file_of(token)).await?;
        storage.io().truncate(&file_of(token), 0).await?;
        // Before the others go: there is always one.
        storage.io().barrier().await?;
    }
    let lower: Vec<Token> = seen(files).filter(|seen| *seen < token).collect();
    for lower in lower {
        storage.io().remove(&file_of(lower)).await?;
    }
    Ok(())
}

/// Returns the tokens that `files` record.
pub(crate) fn seen(files: &[FileInfo]) -> impl Iterator<Item = Token> {
    files.iter().filter_map(|file| of_file(&file.name))
}

/// Returns the token that `file` records, if it is such a file.
pub(super) fn of_file(file: &FileName) -> Option<Token> {
    let token = Token(file.as_str().strip_prefix(TOKEN)?.parse().ok()?);
    (file_of(token) == *file).then_some(token)
}

fn file_of(token: Token) -> FileName {
    FileName::new(&format!("{TOKEN}{token}")).expect("a good name")
}
