//! Keeps a local cluster away from the deployment whose settings are in the shell.

use std::env::var_os;
use std::ffi::OsStr;
use std::fs;

use crate::DevError;

/// Refuses a database that `url`, the value of `--database-url`, does not name. The other settings
/// of that shell, such as the location of backups, would be those of that deployment too.
pub(crate) fn check(url: Option<&OsStr>) -> Result<(), DevError> {
    let sets_url = |line: &str| line.trim_start().starts_with("database_url");
    // The nodes report a file that is unreadable.
    if url.is_none()
        && let Some(file) = var_os("TREEWARDEN_CONFIG")
        && let Ok(text) = fs::read_to_string(&file)
        && text.lines().any(sets_url)
    {
        return Err(DevError::DatabaseInFile(file.into()));
    }
    if var_os("TREEWARDEN__DATABASE_URL_FILE").is_some_and(|file| !file.is_empty()) {
        return Err(DevError::DatabaseInShell);
    }
    match var_os("TREEWARDEN__DATABASE_URL") {
        Some(inherited) if Some(&*inherited) != url => Err(DevError::DatabaseInShell),
        _ => Ok(()),
    }
}
