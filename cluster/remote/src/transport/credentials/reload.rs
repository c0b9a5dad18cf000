//! Replaces credentials whose files have changed.

use std::{
    io,
    path::{Path, PathBuf},
    sync::Mutex,
};

use treewarden_base::sync::MutexExt;

use super::{Credentials, CredentialsError, read_all};

pub(super) struct Files {
    paths: [PathBuf; 3],
    /// The contents in use. Comparing them also detects a swapped symbolic link, and a copy that
    /// keeps the modification time.
    contents: Mutex<[Vec<u8>; 3]>,
}

impl Files {
    /// Returns `None` if a path cannot be read twice, such as that of a pipe.
    pub(super) fn new(paths: [&Path; 3], contents: [Vec<u8>; 3]) -> Option<Self> {
        let [authority, certificate, key] =
            paths.map(|path| std::path::absolute(path).ok().filter(|path| path.is_file()));
        Some(Self {
            paths: [authority?, certificate?, key?],
            contents: Mutex::new(contents),
        })
    }
}

impl Credentials {
    /// Returns whether the credentials were read from files that can be [reloaded](Self::reload).
    #[must_use]
    pub fn has_files(&self) -> bool {
        self.files.is_some()
    }

    /// Reads the files again, and returns whether they have changed. It blocks the thread.
    ///
    /// New connections use the new credentials, and open connections stay open.
    ///
    /// # Errors
    ///
    /// Fails if the files are invalid or belong to another node. The previous credentials stay in use.
    pub fn reload(&self) -> Result<bool, CredentialsError> {
        let Some(files) = &self.files else {
            return Ok(false);
        };
        let paths = files.paths.each_ref().map(PathBuf::as_path);
        let mut in_use = files.contents.locked();
        let contents = read_all(paths)?;
        if contents == *in_use {
            return Ok(false);
        }
        let new = Self::from_contents(paths, &contents)?;
        if new.identity != self.identity {
            let problem = format!(
                "it was issued for {}, not for {}",
                new.identity, self.identity
            );
            return Err(CredentialsError::Read {
                path: paths[1].into(),
                source: io::Error::new(io::ErrorKind::InvalidData, problem),
            });
        }
        self.replace(&new);
        *in_use = contents;
        Ok(true)
    }

    /// Continues with other credentials of the same node. Not part of the public API.
    #[doc(hidden)]
    pub fn replace(&self, new: &Self) {
        let loaded = new.current();
        loaded.ends.inherit(&self.current().ends);
        *self.current.locked() = loaded;
    }
}
