//! [`Progress`], which detects an actor that exits again and again without getting anywhere.
//!
//! An actor starts again while its mailbox has messages. That would never end for one that stops in
//! `started`, or that sends itself a message there and exits because of that message. The same
//! applies to one that keeps its stash, and stashes the same messages again before each exit.

/// The result of one incarnation.
pub(super) enum Outcome {
    Progressed,
    /// It has handled messages, but others have replaced them. Callers may have sent those, or the
    /// actor's own tasks and streams.
    Unclear,
    Stalled,
}

/// The state of an address between two incarnations. The totals cover all incarnations.
#[derive(Clone, Copy, Default)]
pub(super) struct Counts {
    /// The total of handlers that have run.
    pub(super) handled: u64,
    /// The same without timers, task results and the handlers that have stashed their messages.
    pub(super) consumed: u64,
    /// The total of messages that the actor has sent to itself.
    pub(super) sent_to_itself: u64,
    pub(super) in_mailbox: usize,
    pub(super) in_stash: usize,
    pub(super) is_full: bool,
}

impl Counts {
    fn queued(&self) -> usize {
        self.in_mailbox + self.in_stash
    }
}

/// What the incarnations of one address have handled.
#[derive(Default)]
pub(super) struct Progress {
    at_last_exit: Counts,
    /// The most messages that must be consumed until no known call is queued.
    until_last_call: usize,
}

impl Progress {
    pub(super) fn note_call(&mut self) {
        self.until_last_call = usize::MAX;
    }

    /// Records the end of a backoff. No incarnation has run since the last exit, so a further message
    /// is a call through the actor's own reference.
    pub(super) fn note_backoff_end(&mut self, now: Counts) {
        if now.queued() > self.at_last_exit.queued() {
            self.note_call();
        }
    }

    pub(super) fn note_exit(&mut self, now: Counts) -> Outcome {
        let before = std::mem::replace(&mut self.at_last_exit, now);
        let handled = now.handled - before.handled;
        let consumed = now.consumed.saturating_sub(before.consumed);
        let sent_to_itself = now.sent_to_itself - before.sent_to_itself;
        let has_stashed = now.in_stash > 0;

        // Some mailboxes reorder their messages, so an incarnation counts as only one step.
        let got_closer_to_a_call = consumed > 0 && self.until_last_call > 0;
        self.until_last_call -= usize::from(got_closer_to_a_call);
        self.until_last_call = self.until_last_call.min(now.queued());

        // A message also counts as handled each time that it is stashed.
        let has_handled_all = handled > before.queued() as u64 && !has_stashed;

        // Calls through the actor's own reference are not noted, but working them off shows here.
        let has_shortened_queue = handled > 0 && now.queued() < before.queued();

        // Without further senders, the queue would have become shorter.
        let was_refilled_by_others = consumed > sent_to_itself;

        // Further calls could not lengthen a full queue, so they would never show.
        let may_hide_calls = now.is_full && handled > 0 && !has_stashed;

        if now.queued() == 0 || has_shortened_queue || got_closer_to_a_call || has_handled_all {
            Outcome::Progressed
        } else if was_refilled_by_others || may_hide_calls {
            Outcome::Unclear
        } else {
            Outcome::Stalled
        }
    }
}
