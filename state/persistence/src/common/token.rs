//! Records the fencing [token](treewarden_base::lease::Token) with which the log was last opened,
//! as the name of an empty file `token-<number>`.
//!
//! The epoch cannot serve this purpose. It rises with each claim, so a late claimant with a long
//! expired lease would get the highest epoch. The token is therefore checked before the claim. It
//! is checked again afterwards, because a process with a higher token may have opened the log in
//! between. The claim has then fenced that process, which reopens the log with the same token.

use treewarden_base::lease::Token;

use super::error::OpenError;
use crate::storage::{Epoch, FileInfo, FileName, Storage, StorageError};

const TOKEN: &str = "token-";

/// Refuses `token` if the log has been opened with a higher one.
pub(crate) fn check(files: &[FileInfo], token: Token) -> Result<(), OpenError> {
    match seen(files).max() {
        Some(seen) if seen > token => Err(OpenError::Fenced { token, seen }),
        _ => Ok(()),
    }
}

/// Records `token` for later opens. It becomes durable before any later write.
pub(crate) async fn leave(
    storage: &mut dyn Storage,
    files: &[FileInfo],
    token: Token,
) -> Result<(), StorageError> {
    record(storage, files, token).await?;
    for lower in below(files, token) {
        storage.io().remove(&lower).await?;
    }
    Ok(())
}

/// Like [`leave`], but the caller removes the files [`below`] the token. Only the highest counts.
pub(crate) async fn record(
    storage: &mut dyn Storage,
    files: &[FileInfo],
    token: Token,
) -> Result<(), StorageError> {
    if !seen(files).any(|seen| seen == token) {
        storage.io().create(&file_of(token)).await?;
        storage.io().truncate(&file_of(token), 0).await?;
        // Make the new token durable before removing the others, so that one always exists.
        storage.io().barrier().await?;
    }
    Ok(())
}

/// Returns the files of the lower tokens.
pub(crate) fn below(files: &[FileInfo], token: Token) -> Vec<FileName> {
    let lower = seen(files).filter(|seen| *seen < token);
    lower.map(file_of).collect()
}

/// Returns the tokens that `files` record.
pub(crate) fn seen(files: &[FileInfo]) -> impl Iterator<Item = Token> {
    files.iter().filter_map(|file| of_file(&file.name))
}

/// Returns the token that `file` records, if it is such a file.
pub(crate) fn of_file(file: &FileName) -> Option<Token> {
    let token = Token(file.as_str().strip_prefix(TOKEN)?.parse().ok()?);
    (file_of(token) == *file).then_some(token)
}

fn file_of(token: Token) -> FileName {
    FileName::new(&format!("{TOKEN}{token}")).expect("a valid name")
}

/// The highest epoch that a token can demand. PostgreSQL stores epochs as signed 64-bit integers,
/// and every claim adds one. Fencing compares the tokens themselves, so it is not affected.
const EPOCH_FLOOR_MAX: u64 = (1 << 63) - (1 << 32);

/// Returns the floor of a claim whose epoch is at least the number of the token.
pub(crate) fn epoch_floor(token: Option<Token>) -> Epoch {
    Epoch(
        token
            .map_or(0, |token| token.0.saturating_sub(1))
            .min(EPOCH_FLOOR_MAX),
    )
}
