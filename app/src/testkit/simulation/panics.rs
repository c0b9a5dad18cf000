//! Detects panics on the nodes. Each run has a new thread, so its state is in thread-locals.

use std::cell::{Cell, OnceCell};
use std::panic::{set_hook, take_hook};
use std::sync::Once;

use super::process::{TEST, machine_name};

thread_local! {
    static IS_FORBIDDEN: Cell<bool> = const { Cell::new(false) };
    static FIRST: OnceCell<String> = const { OnceCell::new() };
}

pub(super) fn forbid() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let next = take_hook();
        set_hook(Box::new(move |info| {
            if IS_FORBIDDEN.get()
                && let Some(node) = machine_name().filter(|name| &**name != TEST)
            {
                FIRST.with(|first| _ = first.set(format!("a task of {node} {info}")));
            }
            next(info);
        }));
    });
    IS_FORBIDDEN.set(true);
}

/// Fails the run if there has been a forbidden panic, or if a shortcut has given a wrong answer.
pub(super) fn check() {
    let first = FIRST.with(|first| first.get().cloned());
    if let Some(first) = first.or_else(treewarden_persistence::shortcuts::wrong_answer) {
        panic!("{first}");
    }
}
