//! Which children are restarted when one fails.

/// The restart strategy of a supervisor: which children are restarted when one fails.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Strategy {
    /// Only the child that failed.
    #[default]
    OneForOne,
    /// All children: they are stopped in reverse start order, then started in start order.
    OneForAll,
    /// The child that failed and those started after it.
    RestForOne,
    /// Any number of children without IDs or an order (OTP: `simple_one_for_one`). Each is
    /// restarted alone, and they are stopped concurrently under one deadline.
    Dynamic,
}

impl Strategy {
    /// Whether siblings are restarted too.
    #[must_use]
    pub fn restarts_siblings(self) -> bool {
        matches!(self, Strategy::OneForAll | Strategy::RestForOne)
    }
}
