//! Proofs by place, for values in MessagePack whose types no [trial] can prove.
//!
//! Serde buffers the content of a tagged or untagged enum, and decodes it from that buffer by other
//! rules. A proof of a type therefore says nothing about the same type inside such an enum. There,
//! the encoder looks up the *place* of each part instead: a hash of the types, variants, tags and
//! fields that lead to it from the root.
//!
//! The encoder cannot tell an untagged enum from a struct. But the decoder of an untagged enum
//! reaches a later variant only after an error, so a trial without any error proves its places. A
//! later variant has a place that such a trial never contains, unless it is encoded like the first.

use std::any::type_name;

use super::{Guard, Purpose, named, proven::Key, trial};

/// The deepest level at which a JSON value or a byte vector can skip its trial. A deeper JSON value
/// might need too much stack to decode, and a deep tree has too many places.
pub(super) const LEVEL_MAX: usize = 32;

/// What the parts at a place need, so that their message can skip its trial.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Proof {
    /// Nothing: the value is no message, it gets a trial anyway, or the parts are those of a JSON
    /// value.
    #[default]
    None,
    /// A proof of their types, because all enclosing types have one.
    OfType,
    /// A proof of their places.
    OfPlace,
}

/// A step towards a place that has no name.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Some = 1,
    Sequence,
    Tuple,
    Element,
    Map,
    Binary,
    List,
}

/// Returns whether `T` is a `serde_json::Value`. Each part of one decodes alike at any place.
#[inline(always)]
fn is_json<T: ?Sized>() -> bool {
    matches!(
        type_name::<T>(),
        "serde_json::value::Value"
            | "&serde_json::value::Value"
            | "alloc::boxed::Box<serde_json::value::Value>"
            | "alloc::sync::Arc<serde_json::value::Value>"
    )
}

/// The methods with a parameter `E`, the error type of the format, compile to nothing for postcard.
impl Guard {
    /// Moves the place. It moves back when the current value ends.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn advance<E>(&self, step: impl FnOnce(Key) -> Key) {
        if const { named::is_possible::<E>() } {
            self.place.set(step(self.place.get()));
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn step<E>(&self, step: Step) {
        self.advance::<E>(|place| place.then(step as usize));
    }

    /// Returns whether the current part needs a proof of its place.
    #[inline(always)]
    pub(super) fn is_by_place<E>(&self) -> bool {
        (const { named::is_possible::<E>() }) && self.proof.get() == Proof::OfPlace
    }

    /// Looks up a part without nested values, or the end of a container.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn check_place<E>(&self, part: &'static str) {
        if self.is_by_place::<E>() {
            self.look_up_place(part);
        }
    }

    /// Enters a type or a variant in MessagePack that is not in its first slot.
    pub(super) fn enter_unproven(&self, key: Key) {
        if self.proof.get() == Proof::None || key.is_proven() {
            return;
        }
        if self.proof.replace(Proof::OfPlace) == Proof::OfType {
            self.outermost_unproven.set(key);
        }
        if self.look_up_place("type") {
            trial::note_type(key);
        }
    }

    /// Returns whether the place is unproven, and was not met before in this message.
    #[inline(never)]
    fn look_up_place(&self, part: &'static str) -> bool {
        let place = self.place.get().then_name(part);
        let is_new = !place.is_in_first_slot() && trial::note_place(place);

        // The place of this type may have been proven beside a JSON value. If this message has
        // none, its trial proves the type.
        if is_new {
            trial::note_type(self.outermost_unproven.get());
        }
        is_new
    }

    /// Enters a value of the type `T`, if that is a JSON value.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn note_json<T: ?Sized, E>(&self) {
        if const { named::is_possible::<E>() } && is_json::<T>() {
            self.check_place::<E>("JSON");
            self.proof.set(Proof::None);
            trial::note_encoded_json();
        }
    }

    /// Separates the following fields from those of a variant with another tag.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn note_tag<E>(&self, tag: &str) {
        if self.is_by_place::<E>() {
            self.advance::<E>(|place| place.then_name(tag));
        }
    }

    /// With some features of `serde_json`, an object with a reserved key decodes as another value.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn check_text<E>(&self, text: &str) {
        if const { named::is_possible::<E>() }
            && self.proof.get() != Proof::OfType
            && text.starts_with("$serde_json::")
        {
            self.require_trial();
        }
    }

    /// Looks up an omitted field, which needs a default.
    pub(super) fn check_omitted<E>(&self, field: &'static str) {
        // The following fields keep their places, which would otherwise double with each omission.
        self.advance::<E>(|place| place.then_name(field));
        let (place, proof) = (self.place.get(), self.proof.get());

        self.look_up::<E>(self.current_type.get().without(field));
        self.check_place::<E>("omitted");

        self.place.set(place);
        self.proof.set(proof);
    }

    /// Gives the message a trial, whatever is proven.
    #[cold]
    pub(super) fn require_trial(&self) {
        if self.purpose == Purpose::Message {
            self.proof.set(Proof::None);
            trial::require();
        }
    }
}
