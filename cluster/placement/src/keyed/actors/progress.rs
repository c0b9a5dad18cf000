//! [`Progress`], which detects an actor that exits again and again without getting anywhere.
//!
//! An actor starts again while its mailbox has messages. That would never end for one that stops in
//! `started`, or that sends itself a message there and exits because of that message. The same
//! applies to one that keeps its stash, and stashes the same messages again before each exit.

/// The result of one incarnation.
pub(super) enum Outcome {
    Progressed,
    /// It has handled messages, but the mailbox is full again. Callers or the actor itself may
    /// have refilled it.
    Unclear,
    Stalled,
}

/// What the incarnations of one address have handled.
#[derive(Default)]
pub(super) struct Progress {
    /// The number of handled messages at the last exit.
    handled: u64,
    /// The number of queued messages at the last exit.
    inherited: usize,
    /// The most messages that must be handled until no known call is queued.
    until_last_call: usize,
}

impl Progress {
    pub(super) fn note_call(&mut self) {
        self.until_last_call = usize::MAX;
    }

    /// Records the end of a backoff. No incarnation has run since the last exit, so a further message
    /// is a call through the actor's own reference.
    pub(super) fn note_backoff_end(&mut self, queued: usize, has_stashed: bool) {
        if queued + usize::from(has_stashed) > self.inherited {
            self.note_call();
        }
    }

    /// Records an exit. `handled` counts the messages of all incarnations.
    pub(super) fn note_exit(
        &mut self,
        handled: u64,
        queued: usize,
        is_full: bool,
        has_stashed: bool,
    ) -> Outcome {
        let queued = queued + usize::from(has_stashed);
        let newly_handled = handled - std::mem::replace(&mut self.handled, handled);
        let inherited = std::mem::replace(&mut self.inherited, queued);
        let got_closer_to_a_call = newly_handled > 0 && self.until_last_call > 0;

        // Task results count as handled too, so only one message has certainly left the mailbox.
        self.until_last_call -= usize::from(got_closer_to_a_call);
        self.until_last_call = self.until_last_call.min(queued);

        // A message also counts as handled each time that it is stashed.
        let has_handled_all = newly_handled > inherited as u64 && !has_stashed;

        // Calls through the actor's own reference are not noted, but working them off shows here.
        let has_shortened_queue = newly_handled > 0 && queued < inherited;

        if queued == 0 || has_shortened_queue || got_closer_to_a_call || has_handled_all {
            Outcome::Progressed
        } else if is_full && newly_handled > 0 && !has_stashed {
            // Further calls could not lengthen a full queue, so they would never show.
            Outcome::Unclear
        } else {
            Outcome::Stalled
        }
    }
}
