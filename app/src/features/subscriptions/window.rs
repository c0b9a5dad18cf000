//! [`Window`]: the latest pages of one entity, which its subscribers on a node share. It does no I/O.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::protocol::Position;
use crate::protocol::subscriptions::{End, Page};

/// Older pages are dropped beyond this size. The latest page is kept whatever its size.
const BYTES_MAX: usize = 256 << 10;

#[derive(Default)]
pub(super) struct Window {
    /// The position after the last page that has arrived.
    pub(super) head: Position,
    /// The number of pages that have arrived.
    pub(super) version: u64,
    is_state: bool,
    /// They are consecutive, end at `head`, and are not empty.
    pages: VecDeque<Arc<Page>>,
    bytes: usize,
    /// The sequence number of `head` at the last call of [`expire`](Self::expire).
    aged: u64,
    end: Option<End>,
}

/// What a subscriber does next.
pub(super) enum Step {
    Take(Arc<Page>),
    Wait,
    /// The window cannot serve the position, so the subscriber reads the journal.
    Read,
    /// Like `Read`, and the window gets no further pages.
    Leave,
    Deleted,
}

impl Window {
    pub(super) fn new(head: Position, is_state: bool) -> Self {
        Self {
            head,
            is_state,
            ..Self::default()
        }
    }

    pub(super) fn push(&mut self, mut page: Page) {
        let replaces = self.is_state && !page.records.is_empty();
        if replaces || page.position.history() != self.head.history() {
            self.drop_while(|_| true);
        }
        self.head = page.position;
        self.end = page.end.take();
        self.version += 1;
        if !page.records.is_empty() {
            self.bytes += page.size();
            self.drop_while(|window| window.bytes > BYTES_MAX);
            self.pages.push_back(Arc::new(page));
        }
    }

    /// Drops the pages that had arrived before the previous call.
    pub(super) fn expire(&mut self) {
        self.drop_while(|window| window.pages[0].position.sequence <= window.aged);
        self.pages.shrink_to_fit();
        self.aged = self.head.sequence;
    }

    fn drop_while(&mut self, should_drop: impl Fn(&Self) -> bool) {
        while !self.pages.is_empty() && should_drop(self) {
            self.bytes -= self.pages.pop_front().map_or(0, |page| page.size());
        }
    }

    pub(super) fn step(&self, position: &Position) -> Step {
        let is_related = position.leads_to(&self.head);
        let after = position.sequence;
        let next = (self.pages).partition_point(|page| page.position.sequence <= after);
        let follows = |page: &&Arc<Page>| self.is_state || page.records[0].sequence <= after + 1;
        match (self.pages.get(next).filter(follows), &self.end) {
            (Some(page), _) if is_related => Step::Take(page.clone()),
            (_, Some(End::Deleted)) if is_related => Step::Deleted,
            (_, Some(_)) => Step::Leave,
            _ if is_related && after >= self.head.sequence => Step::Wait,
            _ => Step::Read,
        }
    }
}
