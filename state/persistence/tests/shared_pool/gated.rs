//! A simulated disk behind a gate, as a blocking or as an asynchronous storage.

use std::future::poll_fn;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::task::{Poll, Waker};
use std::thread;

use treewarden_persistence::storage::{
    AsyncReader, AsyncStorage, DurableEnd, Epoch, FileInfo, FileName, Reader, SimulatedDisk,
    SimulatedStorage, Storage, StorageError, StorageFuture,
};

/// Counts the calls of storages, and makes them wait while it is shut.
#[derive(Clone, Default)]
pub(super) struct Gate(Arc<(Mutex<State>, Condvar)>);

#[derive(Default)]
pub(super) struct State {
    is_shut: bool,
    wakers: Vec<Waker>,
    /// Whether the next blocking call panics.
    pub(super) panics: bool,
    pub(super) calls: usize,
    pub(super) blocking_calls: usize,
    /// The name of the thread that began the last call.
    pub(super) thread: String,
}

impl Gate {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.0.lock().unwrap()
    }

    pub(super) fn shut(&self) {
        let mut state = self.state();
        (state.is_shut, state.calls) = (true, 0);
    }

    pub(super) fn open(&self) {
        let mut state = self.state();
        state.is_shut = false;
        let wakers = std::mem::take(&mut state.wakers);
        drop(state);
        wakers.into_iter().for_each(Waker::wake);
        self.0.1.notify_all();
    }

    pub(super) fn blocking(&self, disk: &SimulatedDisk) -> Gated {
        Gated {
            inner: disk.storage(),
            gate: self.clone(),
            is_async: false,
        }
    }

    pub(super) fn asynchronous(&self, disk: &SimulatedDisk) -> Gated {
        Gated {
            is_async: true,
            ..self.blocking(disk)
        }
    }

    fn count(&self) -> MutexGuard<'_, State> {
        let mut state = self.state();
        state.calls += 1;
        state.thread = thread::current().name().unwrap_or_default().into();
        state
    }

    fn block(&self) {
        let mut state = self.count();
        state.blocking_calls += 1;
        let panics = self
            .0
            .1
            .wait_while(state, |state| state.is_shut)
            .unwrap()
            .panics;
        assert!(!panics, "on purpose");
    }

    /// Returns `Pending` at least once, like a call over a network.
    async fn pass(&self) {
        drop(self.count());
        let mut is_first = true;
        poll_fn(|cx| {
            let mut state = self.state();
            match (std::mem::take(&mut is_first), state.is_shut) {
                (_, true) => state.wakers.push(cx.waker().clone()),
                (true, false) => cx.waker().wake_by_ref(),
                (false, false) => return Poll::Ready(()),
            }
            Poll::Pending
        })
        .await;
    }
}

#[derive(Clone)]
pub(super) struct Gated {
    inner: SimulatedStorage,
    gate: Gate,
    is_async: bool,
}

impl Storage for Gated {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.gate.block();
        self.inner.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.gate.block();
        self.inner.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.gate.block();
        self.inner.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.gate.block();
        self.inner.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.gate.block();
        self.inner.sync()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.gate.block();
        self.inner.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.gate.block();
        self.inner.remove(file)
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        self.gate.block();
        self.inner.record_end(end)
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        self.gate.block();
        self.inner.recorded_end()
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(self.clone())
    }

    fn as_async(&mut self) -> Option<&mut dyn AsyncStorage> {
        self.is_async.then_some(self)
    }
}

impl AsyncStorage for Gated {
    fn claim(&mut self, floor: Epoch) -> StorageFuture<'_, Epoch> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.claim(floor)
        })
    }

    fn list(&mut self) -> StorageFuture<'_, Vec<FileInfo>> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.list()
        })
    }

    fn create<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, u64> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.create(file)
        })
    }

    fn append<'a>(
        &'a mut self,
        file: &'a FileName,
        offset: u64,
        bytes: &'a [u8],
    ) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.append(file, offset, bytes)
        })
    }

    fn sync(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.sync()
        })
    }

    fn truncate<'a>(&'a mut self, file: &'a FileName, length: u64) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.truncate(file, length)
        })
    }

    fn remove<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.remove(file)
        })
    }

    fn record_end<'a>(&'a mut self, end: &'a DurableEnd) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.record_end(end)
        })
    }

    fn recorded_end(&mut self) -> StorageFuture<'_, Option<DurableEnd>> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.recorded_end()
        })
    }
}

impl Reader for Gated {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        self.gate.block();
        self.inner.read(file, offset, into)
    }

    fn as_async(&self) -> Option<&dyn AsyncReader> {
        self.is_async.then_some(self)
    }
}

impl AsyncReader for Gated {
    fn read<'a>(
        &'a self,
        file: &'a FileName,
        offset: u64,
        into: &'a mut [u8],
    ) -> StorageFuture<'a, usize> {
        Box::pin(async move {
            self.gate.pass().await;
            self.inner.read(file, offset, into)
        })
    }
}
