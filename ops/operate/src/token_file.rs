//! Internal API: the file with the token of a dashboard that was given none.
//!
//! Each user has a private directory, with one file for each port. The path depends on no variable,
//! so a command finds the token of a service that was started in another environment. A token
//! outlives its process, so a browser stays signed in across a restart. A command that is pointed at
//! the port of another user's program reveals no token for any other port.

use std::{
    fs::{self, DirBuilder, OpenOptions},
    io::{self, Read, Seek, Write},
    path::{Path, PathBuf},
};

use crate::actions::TOKEN_MIN;

/// Returns the path of the token for the dashboard at this port.
#[must_use]
pub fn path(port: u16) -> PathBuf {
    directory().join(format!("{port}.token"))
}

/// Returns the token that a service of this user has written for this port, if there is one.
#[must_use]
pub fn read(port: u16) -> Option<String> {
    check_private(&directory()).ok()?;
    fs::read_to_string(path(port)).ok()
}

/// Returns the token in `file`. If it has none, this writes the result of `new` to it.
pub(crate) fn read_or_write(
    file: &Path,
    new: impl FnOnce() -> io::Result<String>,
) -> io::Result<String> {
    let mut directories = DirBuilder::new();
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    {
        std::os::unix::fs::DirBuilderExt::mode(&mut directories, 0o700);
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }

    let directory = file.parent().expect("the file is in a directory");
    directories.recursive(true).create(directory)?;
    check_private(directory)?;

    // Processes in different network namespaces can have the same port.
    let options = options.read(true).write(true).create(true).truncate(false);
    let mut file = options.open(file)?;
    file.lock()?;
    let mut token = String::new();
    file.read_to_string(&mut token)?;

    if token.len() < TOKEN_MIN {
        token = new()?;
        file.rewind()?;
        file.write_all(token.as_bytes())?;
    }
    Ok(token)
}

/// Returns a token with 256 random bits.
pub(crate) fn generate() -> io::Result<String> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

#[cfg(unix)]
fn directory() -> PathBuf {
    // Shared memory is writable even in a container with a read-only file system.
    let parent = if cfg!(target_os = "linux") {
        "/dev/shm"
    } else {
        "/tmp"
    };
    let user = rustix::process::geteuid().as_raw();
    Path::new(parent).join(format!("treewarden-{user}"))
}

/// Each user has a separate temporary directory on these systems.
#[cfg(not(unix))]
fn directory() -> PathBuf {
    std::env::temp_dir().join("treewarden")
}

/// Another user could have created the directory first, to choose the token or to read it.
#[cfg(unix)]
fn check_private(directory: &Path) -> io::Result<()> {
    use std::os::unix::fs::MetadataExt;

    let found = fs::symlink_metadata(directory)?;
    let is_own = found.uid() == rustix::process::geteuid().as_raw();
    if found.is_dir() && is_own && found.mode() & 0o077 == 0 {
        Ok(())
    } else {
        Err(io::Error::other(
            "its directory is not private to this user",
        ))
    }
}

#[cfg(not(unix))]
fn check_private(_: &Path) -> io::Result<()> {
    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use treewarden_test_support::temp_dir;

    use super::*;

    #[test]
    fn token_is_private_and_survives_a_restart() {
        let root = temp_dir();
        let file = root.path().join("tokens/1.token");

        let token = read_or_write(&file, generate).unwrap();
        assert_eq!(read_or_write(&file, generate).unwrap(), token);
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o077, 0);

        // A crash can leave a part of a token.
        fs::write(&file, "abc").unwrap();
        let replaced = read_or_write(&file, generate).unwrap();
        assert_ne!(replaced, token);
        assert_eq!(fs::read_to_string(&file).unwrap(), replaced);
    }

    #[test]
    fn directory_that_another_user_could_control_is_refused() {
        let root = temp_dir();
        let [open, private, link] = ["open", "private", "link"].map(|name| root.path().join(name));
        for (directory, mode) in [(&open, 0o755), (&private, 0o700)] {
            fs::create_dir(directory).unwrap();
            fs::set_permissions(directory, fs::Permissions::from_mode(mode)).unwrap();
        }
        symlink(&private, &link).unwrap();

        for directory in [open, link] {
            let file = directory.join("1.token");
            let error = read_or_write(&file, generate).unwrap_err();
            assert!(error.to_string().contains("not private") && !file.exists());
        }
    }
}
