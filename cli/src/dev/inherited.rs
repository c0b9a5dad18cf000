//! Keeps a local cluster away from the deployment whose settings are in the shell.

use std::env::{var_os, vars_os};
use std::ffi::OsStr;
use std::fs;

use super::DevError;

/// The prefixes of the settings that connect a process to a deployment.
const OF_DEPLOYMENT: [&str; 5] = ["DATABASE_", "CLUSTER", "NODE_FILE", "BACKUP_", "RESTORE_"];

/// Returns the variables that the nodes must not inherit. `url` is that of `--database-url`.
pub(super) fn withheld(url: Option<&OsStr>) -> Result<Vec<String>, DevError> {
    let sets_url = |line: &str| line.trim_start().starts_with("database_url");
    // No variable can unset a setting of the file. The nodes report a file that is unreadable.
    if url.is_none()
        && let Some(file) = var_os("TREEWARDEN_CONFIG")
        && let Ok(text) = fs::read_to_string(&file)
        && text.lines().any(sets_url)
    {
        return Err(DevError::DatabaseInFile(file.into()));
    }
    let inherited = var_os("TREEWARDEN__DATABASE_URL");
    if inherited.is_none() || inherited.as_deref() == url {
        return Ok(Vec::new());
    }
    let is_of_deployment = |name: &String| {
        let setting = name.strip_prefix("TREEWARDEN__").unwrap_or_default();
        OF_DEPLOYMENT.iter().any(|start| setting.starts_with(start))
    };
    let names = vars_os().filter_map(|(name, _)| name.into_string().ok());
    Ok(names.filter(is_of_deployment).collect())
}
