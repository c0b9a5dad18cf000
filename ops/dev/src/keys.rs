//! Reads key presses from the standard input, which may also be a pipe.

use std::io::{self, IsTerminal, Read};

use rustix::process::getpgrp;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetpgrp, tcsetattr};
use tokio::sync::mpsc::Sender;

use crate::machine::Event;

/// Restores the terminal's mode when it is dropped.
pub(crate) struct Terminal(Termios);

/// Sends each key as an event. A terminal is set to deliver keys without Enter and without echo.
pub(crate) fn listen(events: Sender<Event>) -> Option<Terminal> {
    // A background job that reads its terminal or changes its mode is suspended.
    if io::stdin().is_terminal() && tcgetpgrp(io::stdin()).is_ok_and(|group| group != getpgrp()) {
        return None;
    }
    let terminal = tcgetattr(io::stdin()).ok().and_then(|before| {
        let mut mode = before.clone();
        mode.local_modes -= LocalModes::ICANON | LocalModes::ECHO;
        tcsetattr(io::stdin(), OptionalActions::Now, &mode).ok()?;
        Some(Terminal(before))
    });
    std::thread::spawn(move || {
        let mut input = io::stdin();
        let mut buffer = [0; 64];
        while let Ok(length @ 1..) = input.read(&mut buffer) {
            // A special key, such as F5, arrives as an escape sequence that contains digits.
            for &byte in buffer[..length].iter().take_while(|&&byte| byte != 0x1b) {
                if events.blocking_send(Event::Key(byte)).is_err() {
                    return;
                }
            }
        }
    });
    terminal
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // It fails only if the terminal is gone.
        let _ = tcsetattr(io::stdin(), OptionalActions::Now, &self.0);
    }
}
