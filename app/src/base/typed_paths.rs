//! Refuses paths that a shell would have rewritten, but an environment file has passed on as typed.

use std::path::Path;

use treewarden_base::env::fs;

use super::AppError;

/// Fails if the path would name a new directory by mistake. A directory that is in use is accepted.
pub(crate) fn check(setting: &str, path: &Path, allows_url: bool) -> Result<(), AppError> {
    let text = path.to_string_lossy();
    let remedy = if text.starts_with(['"', '\'']) || text.ends_with(['"', '\'']) {
        "remove the quotes"
    } else if text.contains("://") {
        if allows_url {
            return Ok(());
        } else {
            "it must be a local directory, and only backups can be stored at a URL"
        }
    } else if text.trim() != text {
        "remove the blanks or the line break around it"
    } else if text.starts_with(['~', '$']) || text.contains("${") {
        "write the full path, because ~ and variables are not expanded"
    } else {
        return Ok(());
    };
    if fs::read_dir(path).is_ok_and(|mut all| all.next().is_some()) {
        Ok(())
    } else {
        Err(AppError::Invalid(format!(
            "the setting {setting} is invalid; {remedy}"
        )))
    }
}
