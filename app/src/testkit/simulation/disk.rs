//! [`Disk`]: the file system of a simulated machine.
//!
//! A file's bytes are durable after its sync. Changes of names reach the disk in order, as in a
//! journaling file system, and the sync of any directory makes all earlier ones durable.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Waker;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::env::fs::{FileSystem, Metadata, OpenFile, OpenOptions, TryLockError};
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;

use super::content::Content;
use super::thread::{self, Threads};
use super::trace::Trace;

/// The start of all simulated paths. Code that bypasses the environment cannot create it.
const ROOT: &str = "/dev/null/simulated";
const CAPACITY: u64 = 64 << 30;
/// The longest sync of a healthy disk, in milliseconds.
const SYNC_MS_MAX: u64 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    Healthy,
    /// Each sync takes this long.
    Slow(Duration),
    /// No operation returns.
    Hanging,
    /// Each change and each sync fails.
    Failing,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Read,
    Change,
    Sync,
}

struct Inode {
    number: u64,
    is_dir: bool,
    content: Mutex<Content>,
}

/// A path, and the inode that it names, if any.
type Link = (String, Option<Arc<Inode>>);

pub(crate) struct Disk {
    /// The directory for the node's data.
    pub(crate) home: PathBuf,
    state: Mutex<State>,
    trace: Arc<Trace>,
}

struct State {
    names: BTreeMap<String, Arc<Inode>>,
    /// For each change of names that is not yet durable, the links that it has replaced.
    undo: Vec<Vec<Link>>,
    /// The last number of an inode or of an open file.
    numbered: u64,
    /// The open file that holds the lock of each inode.
    locks: BTreeMap<u64, u64>,
    /// The bytes that the files may have, while another program fills the rest of the disk.
    limit: Option<u64>,
    /// The size of a small disk. The space of a large one is not enforced.
    size: Option<u64>,
    condition: Condition,
    hanging: Vec<Waker>,
    random: Random,
}

impl Disk {
    pub(super) fn new(machine: &str, seed: u64, trace: Arc<Trace>) -> Self {
        let mut state = State {
            names: BTreeMap::new(),
            undo: Vec::new(),
            numbered: 0,
            locks: BTreeMap::new(),
            limit: None,
            size: None,
            condition: Condition::Healthy,
            hanging: Vec::new(),
            random: Random::new(seed),
        };
        let root = state.new_inode(true);
        state.names.insert(ROOT.into(), root);
        Self {
            home: Path::new(ROOT).join(machine),
            state: Mutex::new(state),
            trace,
        }
    }

    pub(super) fn is_simulated(path: &Path) -> bool {
        path.as_os_str()
            .as_encoded_bytes()
            .starts_with(ROOT.as_bytes())
    }

    pub(crate) fn set_condition(&self, condition: Condition) {
        let mut state = self.state.locked();
        state.condition = condition;
        state.hanging.drain(..).for_each(Waker::wake);
    }

    pub(crate) fn set_size(&self, bytes: Option<u64>) {
        self.state.locked().size = bytes;
    }

    /// Takes all the space that is free now, or gives it back.
    pub(crate) fn set_full(&self, is_full: bool) {
        let mut state = self.state.locked();
        state.limit = is_full.then(|| state.used());
    }

    pub(super) fn release_locks(&self) {
        self.state.locked().locks.clear();
    }

    pub(crate) fn lose_power(&self) {
        let state = &mut *self.state.locked();
        let kept = state.random.below(state.undo.len() + 1);
        for links in state.undo.split_off(kept).into_iter().rev() {
            state.relink(links.into_iter().rev().collect());
        }
        state.undo.clear();
        for inode in state.names.values() {
            inode.content.locked().lose_power(&mut state.random);
        }
    }

    /// Flips a bit in a file of a subdirectory, and returns its path and the offset.
    pub(crate) fn corrupt(&self) -> Option<(String, u64)> {
        let State { names, random, .. } = &mut *self.state.locked();
        let mut files: Vec<_> = names.iter().collect();
        files.retain(|(path, _)| Path::new(parent(path)) != self.home);
        random.shuffle(&mut files);
        files.into_iter().find_map(|(path, inode)| {
            let offset = inode.content.locked().corrupt(random)?;
            Some((path[ROOT.len() + 1..].to_owned(), offset))
        })
    }
}

fn key(path: &Path) -> String {
    let path = path.to_string_lossy();
    let path = path.trim_end_matches("/.").trim_end_matches('/');
    if cfg!(windows) {
        path.replace('\\', "/")
    } else {
        path.to_owned()
    }
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

impl Inode {
    fn metadata(&self) -> Metadata {
        Metadata::Simulated {
            inode: self.number,
            len: self.content.locked().len(),
            is_dir: self.is_dir,
        }
    }
}

impl State {
    fn new_inode(&mut self, is_dir: bool) -> Arc<Inode> {
        self.numbered += 1;
        Arc::new(Inode {
            number: self.numbered,
            is_dir,
            content: Mutex::default(),
        })
    }

    fn find(&self, path: &str) -> io::Result<Arc<Inode>> {
        Ok(self.names.get(path).ok_or(ErrorKind::NotFound)?.clone())
    }

    fn descendants(&self, dir: &str) -> impl Iterator<Item = &String> + use<'_> {
        // `0` is the character after `/`.
        let paths = self.names.range(format!("{dir}/")..format!("{dir}0"));
        paths.map(|(path, _)| path)
    }

    /// Changes these names atomically.
    fn relink(&mut self, mut links: Vec<Link>) {
        for (path, inode) in &mut links {
            *inode = match inode.take() {
                Some(inode) => self.names.insert(path.clone(), inode),
                None => self.names.remove(path),
            };
        }
        // Only on Unix does the production code sync directories.
        if cfg!(unix) {
            self.undo.push(links);
        }
    }

    fn create(&mut self, path: &str, is_dir: bool) -> io::Result<Arc<Inode>> {
        if self.names.contains_key(path) {
            return Err(ErrorKind::AlreadyExists.into());
        }
        self.find(parent(path))?;
        let inode = self.new_inode(is_dir);
        self.relink(vec![(path.to_owned(), Some(inode.clone()))]);
        Ok(inode)
    }

    fn create_all(&mut self, dir: &str) -> io::Result<()> {
        if dir.is_empty() || self.names.contains_key(dir) {
            return Ok(());
        }
        self.create_all(parent(dir))?;
        self.create(dir, true).map(drop)
    }

    fn used(&self) -> u64 {
        self.names
            .values()
            .map(|inode| inode.content.locked().len())
            .sum()
    }

    /// Returns the length to which a file can grow.
    fn len_max(&self, inode: &Inode) -> u64 {
        let free = self
            .limit
            .or(self.size)
            .map_or(CAPACITY, |limit| limit.saturating_sub(self.used()));
        inode.content.locked().len() + free
    }
}

/// A disk as one process sees it.
#[derive(Clone)]
pub(super) struct Mount {
    disk: Arc<Disk>,
    threads: Arc<Threads>,
}

impl Mount {
    pub(super) fn new(disk: Arc<Disk>, threads: Arc<Threads>) -> Self {
        Self { disk, threads }
    }

    /// Blocks for as long as the operation takes. The caller then applies it.
    fn access(&self, operation: Operation) -> io::Result<MutexGuard<'_, State>> {
        let mut state = self.disk.state.locked();
        let done_at = (operation == Operation::Sync).then(|| match state.condition {
            Condition::Slow(latency) => Instant::now() + latency,
            _ => Instant::now() + Duration::from_millis(state.random.up_to(SYNC_MS_MAX)),
        });
        while !self.threads.is_killed() {
            let deadline = match (thread::delayable(), state.condition) {
                (Some(waker), Condition::Hanging) => {
                    state.hanging.push(waker);
                    None
                }
                (Some(_), _) if done_at.is_some_and(|at| Instant::now() < at) => done_at,
                (_, Condition::Failing) if operation != Operation::Read => {
                    return Err(io::Error::other("simulated input/output error"));
                }
                _ => return Ok(state),
            };
            drop(state);
            self.threads.suspend(deadline);
            state = self.disk.state.locked();
        }
        Err(io::Error::other("the process was killed"))
    }
}

impl FileSystem for Mount {
    fn open(&self, path: &Path, options: &OpenOptions) -> io::Result<Box<dyn OpenFile>> {
        let mut state = self.access(if options.write {
            Operation::Change
        } else {
            Operation::Read
        })?;
        let path = key(path);
        let inode = match state.find(&path) {
            found if options.create_new || options.create && found.is_err() => {
                state.create(&path, false)?
            }
            found => found?,
        };
        if options.truncate {
            inode.content.locked().set_len(0);
        }
        state.numbered += 1;
        Ok(Box::new(File {
            mount: self.clone(),
            number: state.numbered,
            inode,
        }))
    }

    fn metadata(&self, path: &Path) -> io::Result<Metadata> {
        Ok(self.access(Operation::Read)?.find(&key(path))?.metadata())
    }

    fn read_dir(&self, path: &Path) -> io::Result<Vec<PathBuf>> {
        let state = self.access(Operation::Read)?;
        let dir = key(path);
        if !state.find(&dir)?.is_dir {
            return Err(ErrorKind::NotADirectory.into());
        }
        let children = state.descendants(&dir).filter(|path| parent(path) == dir);
        Ok(children.map(PathBuf::from).collect())
    }

    fn create_dir(&self, path: &Path, is_recursive: bool) -> io::Result<()> {
        let mut state = self.access(Operation::Change)?;
        if is_recursive {
            state.create_all(&key(path))
        } else {
            state.create(&key(path), true).map(drop)
        }
    }

    fn remove(&self, path: &Path, is_recursive: bool) -> io::Result<()> {
        let mut state = self.access(Operation::Change)?;
        let path = key(path);
        state.find(&path)?;
        let inside: Vec<String> = state.descendants(&path).cloned().collect();
        if !is_recursive && !inside.is_empty() {
            return Err(ErrorKind::DirectoryNotEmpty.into());
        }
        for path in inside.into_iter().rev().chain([path]) {
            state.relink(vec![(path, None)]);
        }
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.access(Operation::Change)?;
        let from = key(from);
        let to = key(to);
        state.find(parent(&to))?;
        if state.descendants(&to).next().is_some() {
            return Err(ErrorKind::DirectoryNotEmpty.into());
        }
        let mut links = Vec::new();
        for path in state.descendants(&from).chain([&from]) {
            let renamed = format!("{to}{}", &path[from.len()..]);
            links.extend([(path.clone(), None), (renamed, Some(state.find(path)?))]);
        }
        state.relink(links);
        Ok(())
    }

    fn space(&self) -> io::Result<(u64, u64)> {
        let state = self.access(Operation::Read)?;
        let size = state.size.unwrap_or(CAPACITY);
        let free = state.limit.unwrap_or(size).saturating_sub(state.used());
        Ok((size, free))
    }
}

struct File {
    mount: Mount,
    number: u64,
    inode: Arc<Inode>,
}

impl OpenFile for File {
    fn read_at(&self, into: &mut [u8], offset: u64) -> io::Result<usize> {
        let _state = self.mount.access(Operation::Read)?;
        Ok(self.inode.content.locked().read(into, offset))
    }

    /// On a full disk, it writes the bytes that fit.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let len_max = self.mount.access(Operation::Change)?.len_max(&self.inode);
        let fitting = len_max.saturating_sub(offset).min(bytes.len() as u64);
        self.mount
            .disk
            .trace
            .record("write to file", self.inode.number, fitting);
        if fitting > 0 {
            self.inode
                .content
                .locked()
                .write(&bytes[..fitting as usize], offset);
        }
        if fitting == bytes.len() as u64 {
            Ok(())
        } else {
            Err(ErrorKind::StorageFull.into())
        }
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        if len > self.mount.access(Operation::Change)?.len_max(&self.inode) {
            return Err(ErrorKind::StorageFull.into());
        }
        self.inode.content.locked().set_len(len);
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.mount.access(Operation::Sync)?;
        if self.inode.is_dir {
            state.undo.clear();
        } else {
            self.inode.content.locked().sync();
        }
        Ok(())
    }

    fn metadata(&self) -> io::Result<Metadata> {
        Ok(self.inode.metadata())
    }

    fn try_lock(&self) -> Result<(), TryLockError> {
        let mut state = self
            .mount
            .access(Operation::Read)
            .map_err(TryLockError::Error)?;
        if *state.locks.entry(self.inode.number).or_insert(self.number) == self.number {
            Ok(())
        } else {
            Err(TryLockError::WouldBlock)
        }
    }

    fn unlock(&self) -> io::Result<()> {
        let locks = &mut self.mount.disk.state.locked().locks;
        if locks.get(&self.inode.number) == Some(&self.number) {
            locks.remove(&self.inode.number);
        }
        Ok(())
    }
}

impl Drop for File {
    fn drop(&mut self) {
        // It cannot fail.
        let _ = self.unlock();
    }
}

impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("File").field(&self.inode.number).finish()
    }
}
