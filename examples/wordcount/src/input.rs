//! Finds the files, and cuts them into chunks that end between two words.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::{mem, thread};

use bytes::Bytes;
use tokio::sync::mpsc;

use crate::worker::is_space;

/// The size of a chunk, without the rest of its last word.
pub(crate) const CHUNK_BYTES: usize = 256 * 1024;

/// Returns the size of the input, or fails before any work if a file cannot be read.
pub(crate) fn check(paths: &[PathBuf]) -> io::Result<u64> {
    let mut size = 0;
    for path in paths {
        walk(path, &mut |file| {
            // A named pipe must be opened only once.
            if file.is_file() {
                size += File::open(file)?.metadata()?.len();
            }
            Ok(())
        })?;
    }
    Ok(size)
}

/// Reads the files on a thread, which stays at most two chunks ahead of the receiver.
pub(crate) fn read_chunks(paths: Vec<PathBuf>) -> mpsc::Receiver<io::Result<Bytes>> {
    let (sender, chunks) = mpsc::channel(1);
    thread::spawn(move || {
        let mut chunk = Vec::new();
        let mut read = |file: &Path| {
            // Small files share a chunk, and the last word of one must not run into the next.
            let mut file = BufReader::new(File::open(file)?.chain(&b"\n"[..]));
            while fill(&mut chunk, &mut file)? {
                let full = Bytes::from(mem::take(&mut chunk));
                sender.blocking_send(Ok(full)).map_err(io::Error::other)?;
            }
            Ok(())
        };
        let result = paths.iter().try_for_each(|path| walk(path, &mut read));
        let _ = sender.blocking_send(result.map(|()| Bytes::from(chunk)));
    });
    chunks
}

/// Appends to `chunk` until it is full and ends with a space. Returns false at the end of `file`.
fn fill(chunk: &mut Vec<u8>, file: &mut impl BufRead) -> io::Result<bool> {
    let missing = CHUNK_BYTES.saturating_sub(chunk.len());
    file.take(missing as u64).read_to_end(chunk)?;
    for byte in file.bytes() {
        chunk.push(byte?);
        if chunk.last().is_some_and(is_space) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Visits `path`, or the regular files below it. It skips hidden entries and symbolic links.
fn walk(path: &Path, visit: &mut impl FnMut(&Path) -> io::Result<()>) -> io::Result<()> {
    let with_path = |error| io::Error::other(format!("failed to read {path:?}: {error}"));
    if !fs::metadata(path).map_err(with_path)?.is_dir() {
        return visit(path).map_err(with_path);
    }

    for entry in fs::read_dir(path).map_err(with_path)? {
        let entry = entry.map_err(with_path)?;
        let kind = entry.file_type().map_err(with_path)?;
        let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
        if !is_hidden && (kind.is_file() || kind.is_dir()) {
            walk(&entry.path(), visit)?;
        }
    }
    Ok(())
}
