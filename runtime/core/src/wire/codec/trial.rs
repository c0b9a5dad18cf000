//! Trials, by which a sender learns that a value would not arrive as it was sent.
//!
//! Serde can encode values that it cannot decode, such as a JSON value in postcard or a `u128` in a
//! tagged enum. An untagged enum can also decode as another variant. In a trial, the sender decodes
//! its own bytes.
//!
//! Most types state what they expect to decode, so one trial proves them for all their values. The
//! others accept whatever they find (`deserialize_any`). Their trial also encodes the decoded value,
//! and compares its shape with that of the original. If no decoder had a choice, it proves the places
//! of the value's parts. Otherwise the result depends on the value, and each message gets a trial.
//!
//! Postcard writes a variant as its number. Serde counts a variant with `#[serde(skip)]` only when it
//! encodes, so each later variant decodes as the next one. The same comparison finds that.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex},
};

use treewarden_base::{local::LocalExt, sync::MutexExt};

use super::proven::Key;
use crate::wire::{self, Import, ReplySource, Site};

/// The number of unproven parts from which a trial takes no further places. It bounds the search for
/// duplicates.
const PLACES_MAX: usize = 128;

thread_local! {
    /// The unproven parts that this thread has encoded since its last trial.
    static UNPROVEN: RefCell<Vec<Unproven>> = const { RefCell::new(Vec::new()) };
    /// Whether the last message needs a trial. Most messages read only this.
    static IS_NEEDED: Cell<bool> = const { Cell::new(false) };
    /// The shape of the values that this thread has encoded since [`begin`].
    static SHAPE: Cell<Shape> = const { Cell::new(Shape::EMPTY) };
    /// What the decoder has done, while a trial runs it.
    static DECODING: Cell<Option<Decoding>> = const { Cell::new(None) };
}

/// A part of a message that its trial may prove.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Unproven {
    /// A type or a variant in MessagePack.
    Type(Key),
    /// A type or a variant in postcard, which buffers nothing.
    PostcardType(Key),
    Place(Key),
    /// The place of a byte vector, with a key for each form that it can get.
    ByteVec {
        binary: Key,
        list: Key,
    },
}

/// What the decoder of a trial has done.
#[derive(Clone, Copy, Default)]
struct Decoding {
    /// Whether a type has needed a self-describing format.
    accepts_any: bool,
    /// Whether a decoder may have chosen its result by the content of the value.
    has_choice: bool,
    /// The number of JSON values, including nested ones, that were decoded without serde's buffer.
    json_values: u64,
    /// The same as [`Shape::lists`], for the vectors that were decoded without serde's buffer.
    lists: u64,
}

impl Decoding {
    #[inline]
    fn update(change: impl FnOnce(&mut Self)) {
        if let Some(mut decoding) = DECODING.load() {
            change(&mut decoding);
            DECODING.store(Some(decoding));
        }
    }

    /// Proves a part of a message that has passed its trial, if other values must pass too.
    fn prove(self, part: Unproven, encoded: Shape) {
        // A handwritten decoder can use a JSON value as its own buffer, whose errors are not noted.
        let has_choice = self.has_choice || self.json_values > encoded.json_values;

        match part {
            Unproven::Type(key) | Unproven::PostcardType(key) if !self.accepts_any => key.prove(),
            // Without `accepts_any`, the proofs of the types make those of the places unnecessary.
            Unproven::Place(key) | Unproven::PostcardType(key)
                if self.accepts_any && !has_choice =>
            {
                key.prove()
            }
            Unproven::ByteVec { binary, .. } if self.lists == encoded.lists => binary.prove(),
            Unproven::ByteVec { list, .. } => list.prove(),
            Unproven::Type(_) | Unproven::PostcardType(_) | Unproven::Place(_) => {}
        }
    }
}

/// A summary of a message's structure, which a trial compares with that of the decoded message.
///
/// A message can consist of several values, such as the key of an entity and its command.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Shape {
    /// A hash of the types and names in its values in MessagePack.
    names: u64,
    /// The sum of the numbers of the variants in its values in postcard.
    variants: u64,
    /// The number of JSON values in it, including nested ones.
    json_values: u64,
    /// A hash of the long byte vectors that it has as lists.
    lists: u64,
}

impl Shape {
    const EMPTY: Self = Self {
        names: 0,
        variants: 0,
        json_values: 0,
        lists: 0,
    };
}

/// Starts a new message.
#[inline]
pub(in crate::wire) fn begin() {
    // An earlier message may have failed before its trial, which this one must not replace.
    skip();
    SHAPE.store(Shape::EMPTY);
}

/// Returns whether the value that this thread has just encoded needs a trial. The caller must then
/// [`run`] or [`skip`] it.
#[inline(always)]
pub fn is_needed() -> bool {
    IS_NEEDED.load()
}

/// Forgets the unproven types of the last value, which gets no trial.
pub fn skip() {
    IS_NEEDED.store(false);
}

#[inline]
pub(super) fn note_any() {
    Decoding::update(|decoding| decoding.accepts_any = true);
}

/// Records that the visitor with this type name accepts any value.
#[inline]
pub(super) fn note_visitor_of_any(name: &str) {
    #[cold]
    fn note(decoding: &mut Decoding, name: &str) {
        decoding.accepts_any = true;

        // The visitors of serde and its derive reject a value only with an error. Any other could
        // choose silently.
        if name.starts_with("serde_json::") {
            decoding.json_values += u64::from(name.ends_with("::ValueVisitor"));
        } else if !name.starts_with("serde::") && !name.contains("::__Visitor") {
            decoding.has_choice = true;
        }
    }
    Decoding::update(|decoding| note(decoding, name));
}

/// Records an error, from which a decoder may recover with another result.
#[cold]
pub(super) fn note_choice() {
    Decoding::update(|decoding| decoding.has_choice = true);
}

#[inline]
pub(super) fn note_encoded_json() {
    let mut shape = SHAPE.load();
    shape.json_values = shape.json_values.wrapping_add(1);
    SHAPE.store(shape);
}

pub(super) fn note_encoded_list(bytes: &[u8]) {
    let mut shape = SHAPE.load();
    shape.lists = with_list(shape.lists, bytes);
    SHAPE.store(shape);
}

pub(super) fn note_decoded_list(bytes: &[u8]) {
    Decoding::update(|decoding| decoding.lists = with_list(decoding.lists, bytes));
}

/// The length alone would let one vector stand for another, such as a key for a checksum.
fn with_list(hash: u64, bytes: &[u8]) -> u64 {
    hash.wrapping_add(BuildHasherDefault::<DefaultHasher>::new().hash_one(bytes))
}

/// Adds a value in MessagePack to the shape of the current message.
#[inline]
pub(super) fn note_names(hash: u64) {
    let mut shape = SHAPE.load();
    shape.names = shape.names.wrapping_add(hash);
    SHAPE.store(shape);
}

/// Adds a value in postcard to the shape of the current message.
#[inline]
pub(super) fn note_variants(sum: u64) {
    let mut shape = SHAPE.load();
    shape.variants = shape.variants.wrapping_add(sum);
    SHAPE.store(shape);
}

/// Records that postcard's encoder has met a type or a variant that is not in its first slot.
#[cold]
#[inline(never)]
pub(super) fn note_postcard_type(key: Key) {
    if !key.is_proven() {
        note_unproven(Unproven::PostcardType(key));
    }
}

/// Records an unproven type or variant in MessagePack.
pub(super) fn note_type(key: Key) {
    note_unproven(Unproven::Type(key));
}

/// Records a place that is not in its first slot. Returns whether it is unproven and new.
#[cold]
pub(super) fn note_place(key: Key) -> bool {
    !key.is_proven() && note_unproven(Unproven::Place(key))
}

/// Records the place of a byte vector whose form is not known yet.
pub(super) fn note_byte_vec(binary: Key, list: Key) {
    note_unproven(Unproven::ByteVec { binary, list });
}

/// Gives the current message a trial.
pub(super) fn require() {
    // The list is gone while the thread exits, and the trial then proves nothing.
    if !IS_NEEDED.swap(true) {
        let _ = UNPROVEN.try_with(|unproven| unproven.borrow_mut().clear());
    }
}

/// Gives the current message a trial, and returns whether `part` is new to it.
fn note_unproven(part: Unproven) -> bool {
    require();
    let is_type = matches!(part, Unproven::Type(_) | Unproven::PostcardType(_));
    let add = |unproven: &RefCell<Vec<Unproven>>| {
        let mut unproven = unproven.borrow_mut();
        let is_new = (is_type || unproven.len() < PLACES_MAX) && !unproven.contains(&part);
        if is_new {
            unproven.push(part);
        }
        is_new
    };
    UNPROVEN.try_with(add).unwrap_or(false)
}

/// Encodes a value that a trial has decoded, and returns whether that has succeeded.
pub type Reencode = Box<dyn FnOnce() -> bool>;

/// Why a value has failed its trial.
#[derive(Debug)]
pub enum Failed {
    /// The decoder failed with this message.
    Undecodable {
        /// The decoder's message.
        cause: String,
        /// Whether a type had asked for a self-describing format.
        accepts_any: bool,
    },
    /// The bytes decode as another value.
    Changed,
    /// The number of a variant decodes as another variant.
    ShiftedVariant,
    /// Several variants of an untagged enum decode the same reply, and all but one drop it.
    RepeatedReply,
}

impl std::fmt::Display for Failed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Undecodable {
                cause,
                accepts_any: false,
            } => write!(f, "its type cannot decode it: {cause}"),
            Self::Undecodable {
                cause,
                accepts_any: true,
            } => write!(
                f,
                "its type cannot decode it: {cause}; `tag`, `untagged` and `flatten` support neither \
                 128-bit integers nor optional unit structs"
            ),
            Self::Changed => f.write_str(
                "it would arrive as another value, as if an earlier variant of an untagged enum \
                 fits too; give the enum a tag",
            ),
            Self::ShiftedVariant => f.write_str(
                "a variant would arrive as another one, as if `#[serde(skip)]` has shifted its \
                 number; declare skipped variants last",
            ),
            Self::RepeatedReply => f.write_str(
                "an earlier variant of its untagged enum would take its reply; give the enum a tag",
            ),
        }
    }
}

/// Decodes `bytes`, which the node `site` is about to send, and proves their types if it can.
///
/// # Errors
///
/// Fails if the receiver would not get the value that was encoded.
#[cold]
pub fn run(
    bytes: &[u8],
    site: Site,
    decode: fn(&[u8]) -> Result<Reencode, String>,
) -> Result<(), Failed> {
    let unproven = UNPROVEN.try_with(RefCell::take).unwrap_or_default();
    let shape = SHAPE.load();
    let replies = Arc::new(Replies {
        site,
        imported: Mutex::default(),
    });

    let trial = || {
        DECODING.store(Some(Decoding::default()));
        let decoded = decode(bytes);
        let mut decoding = DECODING.swap(None).unwrap_or_default();
        let accepts_any = decoding.accepts_any;
        let reencode = decoded.map_err(|cause| Failed::Undecodable { cause, accepts_any })?;

        if accepts_any && replies.has_repeats() {
            return Err(Failed::RepeatedReply);
        }

        // With a sum of 0, each variant is the first of its enum, so no number has shifted.
        let may_have_changed = accepts_any || shape.variants > 0;
        if may_have_changed && wire::ship(|_| 0, reencode) {
            let decoded_shape = SHAPE.load();
            if decoded_shape.variants != shape.variants {
                return Err(Failed::ShiftedVariant);
            }
            if accepts_any && decoded_shape.names != shape.names {
                return Err(Failed::Changed);
            }

            // An empty JSON value can pass as an earlier untagged variant, but others would not.
            decoding.has_choice |= decoded_shape.json_values != shape.json_values;
        } else if may_have_changed {
            // Without the comparison, no place is proven.
            decoding.has_choice = true;
        }

        for part in unproven {
            decoding.prove(part, shape);
        }
        Ok(())
    };

    // A panic of the user's decoder is left to the receiver, which counts and logs it.
    let tried = catch_unwind(AssertUnwindSafe(|| wire::receive(replies.clone(), trial)));
    DECODING.store(None);
    skip();
    tried.unwrap_or(Ok(()))
}

/// Imports the replies of a trial, which lead nowhere.
struct Replies {
    site: Site,
    imported: Mutex<Vec<u64>>,
}

impl Replies {
    fn has_repeats(&self) -> bool {
        let imported = self.imported.locked();
        imported.len() > imported.iter().collect::<BTreeSet<_>>().len()
    }
}

impl Import for Replies {
    fn import(&self, number: u64) -> ReplySource {
        self.imported.locked().push(number);
        Box::new(drop)
    }

    fn site(&self) -> Site {
        self.site
    }
}
