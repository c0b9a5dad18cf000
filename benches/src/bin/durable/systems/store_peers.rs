//! Builds `benches/store-peers` on demand. That separate package contains redb, fjall, SQLite and
//! the PostgreSQL client.

use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;

const MANIFEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/store-peers/Cargo.toml");

/// Returns the program's path, and builds it on the first call.
pub(crate) fn program() -> Result<PathBuf, String> {
    static BUILT: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    BUILT.get_or_init(build).clone()
}

fn build() -> Result<PathBuf, String> {
    eprintln!("building redb, fjall, SQLite and a client for PostgreSQL");
    let target = target_dir();
    let built = Command::new("cargo")
        .args(["build", "--quiet", "--release", "--manifest-path", MANIFEST])
        .arg("--target-dir")
        .arg(&target)
        .status();
    match built {
        Ok(status) if status.success() => Ok(target.join("release/store-peers")),
        Ok(status) => Err(format!("cargo build of {MANIFEST} ends with {status}")),
        Err(error) => Err(format!("cargo: {error}")),
    }
}

/// Returns a subdirectory of this program's target directory.
fn target_dir() -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let target = program.ancestors().nth(2).map(PathBuf::from);
    target.unwrap_or_default().join("store-peers")
}
