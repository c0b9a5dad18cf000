//! The one-shot reply channel of an ask: one shared allocation, freed by the side that finishes
//! last.
//!
//! A [`Right`] is the right to reply. It is one pointer wide, which is all that a reply channel
//! adds to a message. It points either to the slot of an [`Answer`], which waits for the value, or
//! to a callback that receives the value. Replying to an asker costs one read-modify-write
//! operation. Waiting for the reply costs none, because the asker stores its waker in the slot
//! before it sends the request.
//!
//! # Rules
//!
//! The *replier* holds the `Right` and the *asker* holds the `Answer`. `state` determines which
//! side may access each field:
//!
//! | state | owner of the value | owner of the waker |
//! |---|---|---|
//! | EMPTY | replier | asker |
//! | WAKER | replier | neither; it is not modified |
//! | FILLING | replier | replier if the previous state was WAKER, else asker |
//! | FILLED | asker | asker |
//! | ABANDONED | replier | replier |
//!
//! The asker moves from EMPTY to WAKER or ABANDONED, and from WAKER to EMPTY. The replier moves
//! from EMPTY or WAKER to FILLING, and to FILLED a few instructions later. FILLED and ABANDONED are
//! final: the asker frees a FILLED slot, and the replier frees an ABANDONED one.
//!
//! * The replier writes the value and then swaps in FILLING. The previous state determines whether
//!   it wakes the asker, frees the slot or does neither. After storing FILLED, it does not access
//!   the slot again, because the asker may have freed it.
//! * The asker changes the state only by compare-and-swap, and waits while the state is FILLING. It
//!   reads or replaces its waker only after reclaiming it (WAKER to EMPTY). After setting
//!   ABANDONED, it does not access the slot again.
//! * No foreign code (a waker, a value's destructor) runs while the state is FILLING.
//! * An asker that [gives up](Answer::give_up) replaces its waker with a *note*, another waker,
//!   before it sets ABANDONED. A replier that still replies wakes the note. A late reply is
//!   therefore reported, and a reply that never arrives is not.
//! * Dropping an unused `Right` fills the slot with `None`, so the asker never waits forever.
//!
//! The word of a [`Right`] is null once it has been used. Through a shared reference, one thread
//! can take the right ([`Right::take`]) while another inspects the slot ([`Right::is_abandoned`]).
//! To keep the slot from being freed during the inspection, the inspecting thread stores
//! [`LOOKING`] in the word. Other threads wait for those few instructions.

#![allow(unsafe_code)]

use std::marker::PhantomData;
use std::mem::ManuallyDrop;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::ptr::{self, NonNull};
use std::task::{Poll, Waker};

use super::spare_box;
use super::sync::atomic::{AtomicPtr, AtomicU8, Ordering::*};
use super::sync::{Backoff, UnsafeCell};

/// Nothing has happened yet, or the asker is accessing its waker.
const EMPTY: u8 = 0;
/// The asker is waiting, and its waker is in the slot.
const WAKER: u8 = 1;
/// The replier has written the value and may be taking the waker.
const FILLING: u8 = 2;
/// The replier is done.
const FILLED: u8 = 3;
/// The asker no longer waits for the reply.
const ABANDONED: u8 = 4;

struct AnswerCell<V> {
    state: AtomicU8,
    /// `None` when FILLED: there is no answer, or it has been taken.
    value: UnsafeCell<Option<V>>,
    waker: UnsafeCell<Option<Waker>>,
    /// Lets the model checker find a slot that is never freed.
    #[cfg(treewarden_loom)]
    _allocation: loom::alloc::Track<()>,
}

/// A recipient of the reply that is not an [`Answer`].
pub(crate) trait Callback<V>: Send {
    fn call(self: Box<Self>, value: V);

    /// Returns whether it passes the reply to an asker, such as one on another node.
    fn is_of_ask(&self) -> bool {
        false
    }

    /// Returns whether it is known that its asker has stopped waiting. Other threads spin in the
    /// meantime, so it must not block or panic.
    fn is_abandoned(&self) -> bool {
        false
    }

    /// If it stands in for a right that was lent, takes that right back.
    #[cfg_attr(
        not(feature = "wire"),
        allow(dead_code, reason = "for replies that leave")
    )]
    fn reclaim(&mut self) -> Option<Right<V>> {
        None
    }
}

impl<V, F: FnOnce(V) + Send> Callback<V> for F {
    fn call(self: Box<Self>, value: V) {
        self(value);
    }
}

type Call<V> = Box<dyn Callback<V>>;

/// Creates a reply channel. The reply wakes `asker`, unless the asker [polls](Answer::poll) with
/// another waker.
#[inline]
pub(crate) fn channel<V>(asker: Waker) -> (Right<V>, Answer<V>) {
    let memory = spare_box::take();
    let cell = AnswerCell {
        state: AtomicU8::new(WAKER),
        value: UnsafeCell::new(None),
        waker: UnsafeCell::new(Some(asker)),
        #[cfg(treewarden_loom)]
        _allocation: loom::alloc::Track::new(()),
    };
    let slot = NonNull::from(Box::leak(Box::write(memory, cell)));
    (Right::of(slot.as_ptr()), Answer { slot })
}

/// The tag bit of a word that points to a [`Call`]. The alignment of both allocation types leaves
/// this bit free.
const CALL: usize = 1;
/// Replaces the word of a `Right` while a thread inspects its slot.
const LOOKING: usize = 2;

const _: () = assert!(align_of::<AnswerCell<()>>() > CALL && align_of::<Call<()>>() > CALL);

/// The right to answer, once. See the [module](self).
pub(crate) struct Right<V> {
    /// Null, [`LOOKING`], a pointer to a slot, or a boxed callback tagged with [`CALL`].
    word: AtomicPtr<AnswerCell<V>>,
    _value: PhantomData<V>,
}

/// Whether to wake the note of an asker that has given up.
#[derive(Clone, Copy)]
enum Note {
    Call,
    Leave,
}

/// The recipient of a reply.
enum Target<V> {
    Asker(NonNull<AnswerCell<V>>),
    Call(Box<Call<V>>),
}

// SAFETY: A `Right` is one end of a channel that moves a value between threads. Nothing else of the
// value's type is shared, and callbacks are `Send`.
unsafe impl<V: Send> Send for Right<V> {}
// SAFETY: A shared reference only lets one thread move the right out, which `Send` allows, or read
// its atomic state. It never exposes a `&V`.
unsafe impl<V: Send> Sync for Right<V> {}
// A panic can interrupt only a callback that has already been moved out of the `Right`.
impl<V> UnwindSafe for Right<V> {}
impl<V> RefUnwindSafe for Right<V> {}

impl<V> Right<V> {
    fn of(word: *mut AnswerCell<V>) -> Self {
        Self {
            word: AtomicPtr::new(word),
            _value: PhantomData,
        }
    }

    /// Creates a `Right` that calls `call` with the value.
    pub(crate) fn calling(call: Call<V>) -> Self {
        Self::of_call(Box::new(call))
    }

    fn of_call(call: Box<Call<V>>) -> Self {
        let call = Box::into_raw(call);
        Self::of(
            call.cast::<AnswerCell<V>>()
                .map_addr(|address| address | CALL),
        )
    }

    /// Sends the reply, unless one was already sent. If the asker has given up, wakes its note.
    #[inline]
    pub(crate) fn answer(&mut self, value: V) {
        self.end(value, Note::Call);
    }

    /// Like [`answer`](Self::answer), for a value that only explains why there is no reply. Does
    /// not wake the asker's note.
    #[inline]
    pub(crate) fn refuse(&mut self, value: V) {
        self.end(value, Note::Leave);
    }

    #[inline(always)]
    fn end(&mut self, value: V, note: Note) {
        match self.take_target() {
            // SAFETY: `take_target` has emptied the only `Right` to this slot, so the slot is live
            // and is filled only once.
            Some(Target::Asker(slot)) => unsafe { fill(slot, Some(value), note) },
            Some(Target::Call(call)) => (*call).call(value),
            None => {}
        }
    }

    /// Calls [`answer`](Self::answer) with `wrap(value)` if the recipient is an [`Answer`].
    /// Otherwise returns the value.
    #[inline(always)]
    pub(crate) fn answer_asker<T>(&mut self, value: T, wrap: impl FnOnce(T) -> V) -> Option<T> {
        let word = NonNull::new(self.word.load(Relaxed));
        let Some(slot) = word.filter(|word| word.addr().get() & CALL == 0) else {
            return Some(value);
        };
        let value = wrap(value);
        self.word.store(ptr::null_mut(), Relaxed);
        // SAFETY: Without the CALL bit, the word points to a live slot. The right was emptied
        // above, so the slot is filled only once.
        unsafe { fill(slot, Some(value), Note::Call) };
        None
    }

    /// Whether it has been used or taken.
    #[inline]
    pub(crate) fn is_used(&mut self) -> bool {
        // Relaxed suffices wherever the reference is exclusive, here and below: obtaining that
        // reference has already synchronized with earlier accesses.
        self.word.load(Relaxed).is_null()
    }

    /// Moves the right out. Later calls return a `Right` that is already used.
    #[cfg_attr(
        not(feature = "wire"),
        allow(dead_code, reason = "for replies that leave")
    )]
    pub(crate) fn take(&self) -> Self {
        let word = self.hold();
        self.word.store(ptr::null_mut(), Release);
        Self::of(word)
    }

    /// Stores `right` in place of one that was taken. If another is there by now, drops `right`.
    #[cfg(feature = "wire")]
    pub(crate) fn put(&self, right: Self) {
        let mut word = self.hold();
        if word.is_null() {
            word = right.word.load(Relaxed);
            right.word.store(ptr::null_mut(), Relaxed);
        }
        self.word.store(word, Release);
    }

    /// Passes the callback to `visit`, or returns `None` if the recipient is not a callback.
    pub(crate) fn with_callback<R>(
        &mut self,
        visit: impl FnOnce(&mut dyn Callback<V>) -> R,
    ) -> Option<R> {
        match self.take_target()? {
            Target::Asker(slot) => {
                *self = Self::of(slot.as_ptr());
                None
            }
            Target::Call(mut call) => {
                let visited = visit(&mut **call);
                *self = Self::of_call(call);
                Some(visited)
            }
        }
    }

    /// Like [`take`](Self::take), with exclusive access.
    #[inline]
    pub(crate) fn take_mut(&mut self) -> Self {
        let word = self.word.load(Relaxed);
        self.word.store(ptr::null_mut(), Relaxed);
        Self::of(word)
    }

    /// Returns whether the asker has stopped waiting. Always `false` for a used right.
    pub(crate) fn is_abandoned(&self) -> bool {
        let word = self.hold();
        let is_abandoned = if word.is_null() {
            false
        } else if word.addr() & CALL == 0 {
            // SAFETY: An unused right keeps its slot alive, and `hold` keeps other threads from
            // using the right.
            unsafe { (*word).state.load(Relaxed) == ABANDONED }
        } else {
            let call = word.map_addr(|address| address & !CALL).cast::<Call<V>>();
            // SAFETY: The CALL bit shows that `calling` made this pointer from such a box, which an
            // unused right owns. `hold` gives this thread exclusive access, so `Send` suffices.
            unsafe { (*call).is_abandoned() }
        };
        self.word.store(word, Release);
        is_abandoned
    }

    /// Replaces the word with LOOKING and returns it. The caller must store a new word promptly.
    fn hold(&self) -> *mut AnswerCell<V> {
        let looking = ptr::without_provenance_mut(LOOKING);
        let mut backoff = Backoff::new();
        loop {
            let word = self.word.load(Relaxed);
            let held = word.addr() != LOOKING
                && self
                    .word
                    .compare_exchange(word, looking, Acquire, Relaxed)
                    .is_ok();
            if held {
                return word;
            }
            backoff.wait();
        }
    }

    #[inline]
    fn take_target(&mut self) -> Option<Target<V>> {
        let word = self.word.load(Relaxed);
        self.word.store(ptr::null_mut(), Relaxed);
        let slot = NonNull::new(word)?;
        Some(if word.addr() & CALL == 0 {
            Target::Asker(slot)
        } else {
            let call = word.map_addr(|address| address & !CALL).cast::<Call<V>>();
            // SAFETY: The CALL bit shows that `calling` made this pointer from such a box. The
            // right was emptied above, so the box is restored only once.
            Target::Call(unsafe { Box::from_raw(call) })
        })
    }
}

impl<V> Drop for Right<V> {
    #[inline]
    fn drop(&mut self) {
        if let Some(Target::Asker(slot)) = self.take_target() {
            // SAFETY: `take_target` has emptied the only `Right` to this slot, so the slot is live
            // and is filled only once.
            unsafe { fill(slot, None, Note::Leave) }
        }
    }
}

/// Passes the value, or `None`, to the asker. Drops the value if the asker has stopped waiting.
///
/// # Safety
///
/// The caller has taken `slot` out of the only `Right` that points to it.
#[inline]
unsafe fn fill<V>(slot: NonNull<AnswerCell<V>>, value: Option<V>, note: Note) {
    let to = slot.as_ptr();
    // SAFETY: The slot lives until it is FILLED or this function frees it. No reference to the
    // whole slot is created, because the asker may free it as soon as FILLED is stored. Before
    // FILLED, the replier owns the value. It owns the waker if FILLING replaced WAKER, and the
    // swap's acquire makes the waker visible. Storing ABANDONED was the asker's last access, so in
    // that state the replier owns the box.
    unsafe {
        (*to).value.with_mut(|cell| *cell = value);
        match (*to).state.swap(FILLING, AcqRel) {
            EMPTY => (*to).state.store(FILLED, Release),
            WAKER => {
                let waker = (*to).waker.with_mut(|cell| (*cell).take());
                (*to).state.store(FILLED, Release);
                if let Some(waker) = waker {
                    waker.wake();
                }
            }
            state => {
                debug_assert_eq!(state, ABANDONED, "a slot is filled once");
                drop_unseen(Box::from_raw(to), note);
            }
        }
    }
}

/// Drops a slot whose asker has given up.
#[cold]
#[inline(never)]
fn drop_unseen<V>(slot: Box<AnswerCell<V>>, note: Note) {
    // SAFETY: This function owns the box, so it has exclusive access to the cell.
    let left = slot.waker.with_mut(|cell| unsafe { (*cell).take() });
    drop(slot);
    if let (Note::Call, Some(left)) = (note, left) {
        left.wake();
    }
}

/// The receiving end of a reply channel. See the [module](self).
pub(crate) struct Answer<V> {
    slot: NonNull<AnswerCell<V>>,
}

// SAFETY: An answer only moves a `V` between threads, and the atomic state gives each cell to one
// side at a time.
unsafe impl<V: Send> Send for Answer<V> {}

impl<V> Answer<V> {
    fn slot(&self) -> &AnswerCell<V> {
        // SAFETY: The slot lives until the asker abandons or frees it, which happens only when the
        // `Answer` is consumed or dropped.
        unsafe { self.slot.as_ref() }
    }

    /// Returns the address that the replier will write to.
    #[inline]
    pub(crate) fn at(&self) -> *const () {
        (&raw const self.slot().state).cast()
    }

    /// Polls for the reply. `None` means that there is no reply, or that it was already taken.
    #[inline(always)]
    pub(crate) fn poll(&mut self, waker: &Waker) -> Poll<Option<V>> {
        match self.slot().state.load(Acquire) {
            // SAFETY: An acquire load has seen FILLED, so the replier has finished and the asker
            // has exclusive access to the value.
            FILLED => Poll::Ready(self.slot().value.with_mut(|cell| unsafe { (*cell).take() })),
            state => self.poll_unfilled(state, waker),
        }
    }

    /// Equivalent to dropping `self`, but inlined. For a caller that has received the reply.
    #[inline(always)]
    pub(crate) fn end(self) {
        ManuallyDrop::new(self).let_go();
    }

    #[cold]
    fn poll_unfilled(&mut self, mut state: u8, waker: &Waker) -> Poll<Option<V>> {
        if state == WAKER {
            state = self.take_waker_back();
        }
        if state == EMPTY {
            self.set_waker(waker);
            let state = &self.slot().state;
            if state
                .compare_exchange(EMPTY, WAKER, Release, Relaxed)
                .is_ok()
            {
                return Poll::Pending;
            }
        }
        Poll::Ready(self.take_filled())
    }

    /// Stops waiting. If the slot is already filled, returns the same as [`poll`](Self::poll).
    /// Otherwise a later reply wakes `note`, unless that reply is a refusal.
    pub(crate) fn give_up(mut self, note: Waker) -> Poll<Option<V>> {
        let mut state = self.slot().state.load(Acquire);
        if state == WAKER {
            state = self.take_waker_back();
        }
        if state == EMPTY {
            // SAFETY: The replier accesses the waker only if it finds WAKER or ABANDONED. The state
            // was EMPTY, and only the asker sets those two.
            let _replaced = self
                .slot()
                .waker
                .with_mut(|cell| unsafe { (*cell).replace(note) });
            let abandoned = self
                .slot()
                .state
                .compare_exchange(EMPTY, ABANDONED, Release, Relaxed);
            if abandoned.is_ok() {
                // The replier now frees the slot.
                std::mem::forget(self);
                return Poll::Pending;
            }
        }
        Poll::Ready(self.take_filled())
    }

    /// Changes WAKER to EMPTY, unless the replier has changed the state first. Returns the new
    /// state.
    fn take_waker_back(&self) -> u8 {
        let taken = self
            .slot()
            .state
            .compare_exchange(WAKER, EMPTY, Relaxed, Acquire);
        taken.map_or_else(|state| state, |_| EMPTY)
    }

    /// Stores the waker. The state must be EMPTY.
    fn set_waker(&mut self, waker: &Waker) {
        // SAFETY: In EMPTY the asker owns the waker, even if the replier concurrently moves on to
        // FILLING and FILLED. Cloning and dropping a waker runs foreign code, which cannot reach
        // this cell because the `Answer` is borrowed mutably.
        let _replaced = self.slot().waker.with_mut(|cell| unsafe {
            match &*cell {
                Some(registered) if registered.will_wake(waker) => None,
                _ => (*cell).replace(waker.clone()),
            }
        });
    }

    /// Waits for FILLED and takes the value. The state must be FILLING or FILLED.
    fn take_filled(&mut self) -> Option<V> {
        let slot = self.slot();
        let mut backoff = Backoff::new();
        while slot.state.load(Acquire) != FILLED {
            backoff.wait();
        }
        // SAFETY: An acquire load has seen FILLED, so the replier has finished and the asker has
        // exclusive access to the value.
        slot.value.with_mut(|cell| unsafe { (*cell).take() })
    }
}

impl<V> Answer<V> {
    /// Frees the slot.
    ///
    /// # Safety
    ///
    /// An acquire load has seen FILLED, and the `Answer` is not used again.
    #[inline(always)]
    unsafe fn free(&mut self) {
        // SAFETY: FILLED was the replier's last access, and the slot came from a box.
        spare_box::give_back(unsafe { Box::from_raw(self.slot.as_ptr()) });
    }

    /// Frees or abandons the slot. This must be the last use of `self`.
    #[inline(always)]
    fn let_go(&mut self) {
        match self.slot().state.load(Acquire) {
            // SAFETY: The acquire load has seen FILLED, and the caller does not use the answer
            // again.
            FILLED => unsafe { self.free() },
            _ => self.abandon(),
        }
    }

    /// Releases the slot of an asker that is dropped before the reply has arrived.
    #[cold]
    fn abandon(&mut self) {
        let mut backoff = Backoff::new();
        // Dropping a waker runs foreign code, so it happens last.
        let mut _waker = None;
        let mut state = self.slot().state.load(Acquire);

        // The replier may change the state at any time, so retry until one side owns the slot.
        loop {
            state = match state {
                EMPTY => {
                    let state = &self.slot().state;
                    match state.compare_exchange(EMPTY, ABANDONED, Release, Acquire) {
                        // The replier frees an ABANDONED slot, so `self.slot` is not accessed
                        // again.
                        Ok(_) => return,
                        Err(state) => state,
                    }
                }
                WAKER => {
                    let state = self.take_waker_back();
                    if state == EMPTY {
                        // SAFETY: The state was changed back to EMPTY, so the replier does not
                        // access the waker. Removing it keeps a stored reply from retaining the
                        // task.
                        _waker = self.slot().waker.with_mut(|cell| unsafe { (*cell).take() });
                    }
                    state
                }
                // The replier still accesses the slot, and stores FILLED a few instructions later.
                FILLING => {
                    backoff.wait();
                    self.slot().state.load(Acquire)
                }
                // SAFETY: The remaining state is FILLED, which was loaded with acquire. The answer
                // is being dropped, so it is not used again.
                _ => return unsafe { self.free() },
            }
        }
    }
}

impl<V> Drop for Answer<V> {
    #[inline]
    fn drop(&mut self) {
        self.let_go();
    }
}
