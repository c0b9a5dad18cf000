//! The control lane: orders to the run loop, as bits of one word.
//!
//! An order never waits behind data, needs no capacity, and costs an idle actor no allocation. Giving an order is one
//! read-modify-write and a wake, unless the run loop [attends](Core::attends); an order that is given twice is one order.
//! The run loop reads the word before each message and at each poll.

use std::sync::atomic::Ordering;

use super::Core;

/// Start the next incarnation.
pub(crate) const START: u32 = 1;
/// Stop after the message in the handler, with `Normal`.
pub(crate) const STOP: u32 = 1 << 1;
/// Stop after the message in the handler, with `Shutdown`.
pub(crate) const SHUTDOWN: u32 = 1 << 2;
/// Stop once the queue is empty, with `Normal`; with `Shutdown` if that is ordered as well.
pub(crate) const DRAIN: u32 = 1 << 3;
/// End at the next await point.
pub(crate) const KILL: u32 = 1 << 4;
/// Discard what is queued as `Stopped`, between incarnations.
pub(crate) const DISCARD_STOPPED: u32 = 1 << 5;
/// Discard what is queued as `GroupRestart`, between incarnations.
pub(crate) const DISCARD_GROUP: u32 = 1 << 6;
/// End the address.
pub(crate) const RETIRE: u32 = 1 << 7;

/// Give the memory of the queue back if it is empty.
pub(crate) const TRIM: u32 = 1 << 8;

/// Handle what was unstashed before what is queued.
pub(crate) const REPLAY: u32 = 1 << 9;

/// Tell the watchers of the last exit that another incarnation follows.
pub(crate) const TELL_RESTARTING: u32 = 1 << 10;
/// Tell them that none does. Of both orders this is the later one.
pub(crate) const TELL_STOPPED: u32 = 1 << 11;

/// End as a failure after the message in the handler, if the [failure](Core::order_failure) is meant for this incarnation.
pub(super) const FAIL: u32 = 1 << 13;

/// Ask the injector about each message. It stays until it is taken back, whatever incarnations come and go.
pub(crate) const INJECT: u32 = 1 << 14;
/// With `SHUTDOWN`: the next incarnation is to have what this one has not handled, also what it has stashed.
pub(crate) const RENEW: u32 = 1 << 15;

/// No order: the run loop reads this word before it sleeps, so that nobody has to wake it.
const ATTENDS: u32 = 1 << 12;

/// The orders that concern one incarnation, and end with it.
pub(super) const OF_AN_INCARNATION: u32 = STOP | SHUTDOWN | DRAIN | KILL | FAIL | RENEW;

impl Core {
    /// The orders that were given and not carried out yet.
    #[inline]
    pub(super) fn orders(&self) -> u32 {
        self.orders.load(Ordering::SeqCst)
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.orders() & (STOP | SHUTDOWN | KILL) != 0 || self.is_to_fail()
    }

    pub(crate) fn is_renewing(&self) -> bool {
        self.orders() & RENEW != 0
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.orders() & DRAIN != 0
    }

    /// Gives orders. The caller wakes the run loop.
    pub(crate) fn give_order(&self, orders: u32) {
        self.orders.fetch_or(orders, Ordering::SeqCst);
    }

    /// Orders a start, and takes back what was meant for an incarnation that is no more.
    pub(crate) fn order_start(&self) {
        self.orders.fetch_and(!OF_AN_INCARNATION, Ordering::SeqCst);
        self.give_order(START);
    }

    /// While the run loop attends, its reading the orders is ahead of it, so whoever has given some need not wake it.
    pub(crate) fn attends(&self) -> bool {
        self.orders() & ATTENDS != 0
    }

    /// By the run loop, which reads its orders after this.
    pub(super) fn attend<T>(&self, during: impl FnOnce() -> T) -> T {
        self.give_order(ATTENDS);
        let result = during();
        self.take_orders(ATTENDS);
        result
    }

    /// Takes those of `orders` that were given.
    pub(crate) fn take_orders(&self, orders: u32) -> u32 {
        self.orders.fetch_and(!orders, Ordering::SeqCst) & orders
    }
}
