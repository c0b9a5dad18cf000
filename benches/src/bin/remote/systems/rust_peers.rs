//! Builds and runs `benches/remote-peers`, the separate package for tonic and ractor_cluster.

use std::error::Error;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use super::program::figures_of;
use crate::load::Figure;

const MANIFEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/remote-peers/Cargo.toml");

/// Builds the package on the first call.
pub(crate) fn prepare() -> Result<(), String> {
    static BUILT: OnceLock<Result<(), String>> = OnceLock::new();
    BUILT.get_or_init(build).clone()
}

fn build() -> Result<(), String> {
    eprintln!("building tonic and ractor_cluster");
    // Even an empty value replaces `--cfg tokio_unstable`, with which ractor would instrument tokio.
    let flags = std::env::var_os("RUSTFLAGS").unwrap_or_default();
    let built = Command::new("cargo")
        .env("RUSTFLAGS", flags)
        .args(["build", "--quiet", "--release", "--manifest-path", MANIFEST])
        .arg("--target-dir")
        .arg(target_dir())
        .status();
    match built {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("cargo build of {MANIFEST} ends with {status}")),
        Err(error) => Err(format!("cargo: {error}")),
    }
}

/// Returns a subdirectory of this program's target directory.
fn target_dir() -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let target = program.ancestors().nth(2).map(PathBuf::from);
    target.unwrap_or_default().join("remote-peers")
}

pub(crate) fn measure(
    system: &str,
    workload: &str,
    bytes: usize,
    time: Duration,
) -> Result<Vec<Figure>, Box<dyn Error>> {
    let bytes = bytes.to_string();
    let millis = time.as_millis().to_string();
    let program = target_dir().join("release/remote-peers");
    figures_of(Command::new(program).args(["measure", system, workload, &bytes, &millis]))
}
