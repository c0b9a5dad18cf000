//! Selection of the input files, by [`Input::find`].
//!
//! Directories are read recursively, with entries sorted by name. Within a directory, only regular
//! files are counted. Symbolic links, sockets, pipes, devices and hidden entries (whose names start
//! with a dot) are skipped.
//!
//! A path that the user names is included even if it is hidden. Naming a symbolic link, or anything
//! else that is not a file or directory, is an error. A file that is named twice is counted twice.

use std::{
    fmt, fs, io,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
};

/// The files to count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Input {
    /// The files, in the order in which they are read.
    pub files: Vec<PathBuf>,
    /// The sum of their lengths when they were found, in bytes.
    pub bytes: u64,
}

impl Input {
    /// Finds the files below `paths`.
    ///
    /// # Errors
    ///
    /// Fails on the first path that is missing, unreadable, or neither a file nor a directory. Also
    /// fails if no file is found.
    pub fn find(paths: &[PathBuf]) -> Result<Self, InputError> {
        let mut input = Self::default();
        for path in paths {
            input.take_named(path)?;
        }
        if input.files.is_empty() {
            return Err(InputError::NoFiles {
                paths: paths.to_vec(),
            });
        }
        Ok(input)
    }

    /// Returns the default input: the sources and documents of the repository at `root`, excluding
    /// hidden entries and build output.
    ///
    /// # Errors
    ///
    /// If `root` cannot be listed.
    pub fn repository(root: &Path) -> Result<Vec<PathBuf>, InputError> {
        let mut paths = list(root)?;
        paths.retain(|path| {
            !is_hidden(path)
                && path.file_name().is_some_and(|name| name != "target")
                && fs::symlink_metadata(path)
                    .is_ok_and(|metadata| metadata.is_file() || metadata.is_dir())
        });
        Ok(paths)
    }

    fn take_named(&mut self, path: &Path) -> Result<(), InputError> {
        let metadata = fs::symlink_metadata(path).map_err(unreadable(path))?;
        if metadata.is_dir() {
            self.take_folder(path)
        } else if metadata.is_file() {
            self.take_file(path.to_path_buf(), metadata.len())
        } else {
            Err(InputError::NeitherFileNorFolder {
                path: path.to_path_buf(),
                is_link: metadata.is_symlink(),
            })
        }
    }

    fn take_folder(&mut self, folder: &Path) -> Result<(), InputError> {
        for path in list(folder)? {
            if is_hidden(&path) {
                continue;
            }
            let metadata = fs::symlink_metadata(&path).map_err(unreadable(&path))?;
            if metadata.is_dir() {
                self.take_folder(&path)?;
            } else if metadata.is_file() {
                self.take_file(path, metadata.len())?;
            }
        }
        Ok(())
    }

    /// Adds a file. Opens it once, so that an unreadable file is detected before any work starts.
    fn take_file(&mut self, path: PathBuf, length_bytes: u64) -> Result<(), InputError> {
        fs::File::open(&path).map_err(unreadable(&path))?;
        self.files.push(path);
        self.bytes += length_bytes;
        Ok(())
    }
}

fn is_hidden(path: &Path) -> bool {
    path.file_name()
        .is_some_and(|name| name.as_bytes().starts_with(b"."))
}

/// Returns the entries of a directory, sorted by name.
fn list(folder: &Path) -> Result<Vec<PathBuf>, InputError> {
    let mut paths = fs::read_dir(folder)
        .and_then(|entries| {
            entries
                .map(|entry| entry.map(|entry| entry.path()))
                .collect::<io::Result<Vec<_>>>()
        })
        .map_err(unreadable(folder))?;
    paths.sort_unstable();
    Ok(paths)
}

fn unreadable(path: &Path) -> impl Fn(io::Error) -> InputError {
    move |error| InputError::Unreadable {
        path: path.to_path_buf(),
        error,
    }
}

/// Why the input cannot be counted. Nothing was started.
#[derive(Debug)]
#[non_exhaustive]
pub enum InputError {
    /// A file or folder is missing or cannot be read.
    Unreadable {
        /// The unreadable path.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// The user named something that is neither a regular file nor a folder.
    NeitherFileNorFolder {
        /// The path that the user named.
        path: PathBuf,
        /// Whether it is a symbolic link.
        is_link: bool,
    },
    /// The named paths contain no regular file.
    NoFiles {
        /// The paths that the user named.
        paths: Vec<PathBuf>,
    },
}

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable { path, error } => {
                write!(f, "cannot read {}: {error}", path.display())
            }
            Self::NeitherFileNorFolder {
                path,
                is_link: true,
            } => write!(
                f,
                "{} is a symbolic link, and links are not followed: name what it points to",
                path.display()
            ),
            Self::NeitherFileNorFolder { path, .. } => {
                write!(f, "{} is neither a file nor a folder", path.display())
            }
            Self::NoFiles { paths } => {
                f.write_str("nothing to count: there is no regular file in")?;
                for (index, path) in paths.iter().enumerate() {
                    let comma = if index == 0 { "" } else { "," };
                    write!(f, "{comma} {}", path.display())?;
                }
                f.write_str(" that is not hidden")
            }
        }
    }
}

impl std::error::Error for InputError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Unreadable { error, .. } => Some(error),
            Self::NeitherFileNorFolder { .. } | Self::NoFiles { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use treewarden_test_support::{TempDir, temp_dir, write_file};

    fn names(scratch: &TempDir, input: &Input) -> Vec<String> {
        let strip = |path: &PathBuf| path.strip_prefix(scratch.path()).unwrap().to_owned();
        let text = |path: PathBuf| path.to_string_lossy().into_owned();
        input.files.iter().map(strip).map(text).collect()
    }

    #[test]
    fn directory_walk_is_sorted_and_skips_links_and_hidden_entries() {
        let scratch = temp_dir();
        write_file(scratch.path(), "b/two", b"22");
        write_file(scratch.path(), "b/.hidden", b"x");
        write_file(scratch.path(), "b/.git/config", b"x");
        write_file(scratch.path(), "a", b"1");
        std::os::unix::fs::symlink(scratch.path().join("a"), scratch.path().join("link")).unwrap();
        std::os::unix::fs::symlink(scratch.path(), scratch.path().join("b/loop")).unwrap();
        let input = Input::find(&[scratch.path().to_path_buf()]).unwrap();
        assert_eq!(names(&scratch, &input), ["a", "b/two"]);
        assert_eq!(input.bytes, 3);
    }

    #[test]
    fn named_files_are_included_even_if_hidden_or_repeated() {
        let scratch = temp_dir();
        let hidden = write_file(scratch.path(), ".hidden", b"x");
        let input = Input::find(&[hidden.clone(), hidden]).unwrap();
        assert_eq!(names(&scratch, &input), [".hidden", ".hidden"]);
    }

    #[test]
    fn input_errors_name_the_path() {
        let scratch = temp_dir();
        let link = scratch.path().join("link");
        std::os::unix::fs::symlink("nowhere", &link).unwrap();
        std::fs::create_dir(scratch.path().join("empty")).unwrap();
        let check = |name: &str, expected: &str| {
            let error = Input::find(&[scratch.path().join(name)]).unwrap_err();
            assert!(error.to_string().contains(expected), "{error}");
            assert!(error.to_string().contains(name), "{error}");
        };
        check("missing", "No such file");
        check("link", "symbolic link");
        check("empty", "nothing to count");
    }

    #[test]
    fn repository_input_excludes_build_output() {
        let scratch = temp_dir();
        write_file(scratch.path(), "src/lib.rs", b"x");
        write_file(scratch.path(), "target/debug/x", b"x");
        write_file(scratch.path(), ".git/config", b"x");
        write_file(scratch.path(), "README.md", b"x");
        let paths = Input::repository(scratch.path()).unwrap();
        let input = Input::find(&paths).unwrap();
        assert_eq!(names(&scratch, &input), ["README.md", "src/lib.rs"]);
    }
}
