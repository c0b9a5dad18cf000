//! The terminal for interactive mode: reads single key presses and redraws the view.

use std::{
    collections::VecDeque,
    io::{self, IsTerminal, Read, Write},
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use tokio::{
    sync::mpsc,
    time::{Interval, MissedTickBehavior, interval},
};

use super::board::Board;

/// How often the view is drawn.
const DRAW_INTERVAL: Duration = Duration::from_millis(150);

/// Number of recent log lines kept.
const LINES_MAX: usize = 100;

/// Capacity of the queue of key presses.
const KEYS_WAITING_MAX: usize = 16;

/// A terminal with line buffering and echo disabled. Dropping it restores the previous mode.
pub struct Console {
    before: Termios,
    keys: mpsc::Receiver<u8>,
    lines: Lines,
    ticks: Interval,
}

/// A terminal event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    /// A key was pressed.
    Key(u8),
    /// It is time to draw.
    Draw,
}

impl Console {
    /// Opens this process's terminal. Must be called within a tokio runtime.
    ///
    /// # Errors
    ///
    /// Fails without changing anything if standard input or output is not a terminal.
    pub fn open(lines: Lines) -> io::Result<Self> {
        if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
            return Err(io::Error::new(
                io::ErrorKind::Unsupported,
                "--interactive needs a terminal on standard input and output",
            ));
        }
        let before = tcgetattr(io::stdin())?;
        let mut single = before.clone();
        // Ctrl-C still sends a signal.
        single.local_modes -= LocalModes::ICANON | LocalModes::ECHO;
        tcsetattr(io::stdin(), OptionalActions::Now, &single)?;
        let (sender, keys) = mpsc::channel(KEYS_WAITING_MAX);
        // This thread runs until the process exits, because a terminal read cannot be cancelled.
        thread::spawn(move || {
            for key in io::stdin().lock().bytes().map_while(Result::ok) {
                if sender.blocking_send(key).is_err() {
                    break;
                }
            }
        });
        let mut ticks = interval(DRAW_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Ok(Self {
            before,
            keys,
            lines,
            ticks,
        })
    }

    /// Waits for a key, or until it is time to draw. Cancel safe.
    pub async fn next(&mut self) -> Prompt {
        tokio::select! {
            Some(key) = self.keys.recv() => Prompt::Key(key),
            _ = self.ticks.tick() => Prompt::Draw,
        }
    }

    /// Draws the view over the previous one.
    pub fn draw(&self, board: &Board) {
        let text = board.draw(&self.lines.last());
        // Move the cursor to the top left. Clear the rest of each line, and then everything below
        // the view. Write errors, such as a closed output, are ignored.
        let text = text.replace('\n', "\x1b[K\n");
        let mut out = io::stdout();
        let _ = write!(out, "\x1b[H{text}\x1b[J");
        let _ = out.flush();
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        let _ = tcsetattr(io::stdin(), OptionalActions::Now, &self.before);
    }
}

/// A writer that keeps only the most recent log lines. Clones share the buffer.
#[derive(Clone, Debug, Default)]
pub struct Lines(Arc<Mutex<Kept>>);

#[derive(Debug, Default)]
struct Kept {
    lines: VecDeque<String>,
    /// An incomplete line that has no line feed yet.
    begun: String,
}

impl Lines {
    fn last(&self) -> Vec<String> {
        let kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        kept.lines.iter().cloned().collect()
    }
}

impl Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(bytes);
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Kept { lines, begun } = &mut *kept;
        for piece in text.split_inclusive('\n') {
            begun.push_str(piece.trim_end_matches('\n'));
            if piece.ends_with('\n') && !begun.is_empty() {
                lines.push_back(std::mem::take(begun));
            }
        }
        let over = lines.len().saturating_sub(LINES_MAX);
        lines.drain(..over);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_most_recent_lines_are_kept() {
        let lines = Lines::default();
        for number in 0..LINES_MAX + 3 {
            writeln!(lines.clone(), "line {number}").unwrap();
        }
        let last = lines.last();
        assert_eq!(last.len(), LINES_MAX);
        assert_eq!(last[0], "line 3");
    }

    #[tokio::test]
    async fn open_fails_without_a_terminal() {
        if io::stdin().is_terminal() && io::stdout().is_terminal() {
            return;
        }
        let refused = Console::open(Lines::default()).map(drop).unwrap_err();
        assert!(refused.to_string().contains("needs a terminal"));
    }
}
