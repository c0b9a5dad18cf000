//! The checks of an app's messages, timers, outbox, view and idempotency keys.

use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant};

use super::driver::{Driver, LIMIT};
use super::protocol::{DELIVERED_FILE, Effects, Key, Outcome, Request};

/// The number of appends that are repeated after each fault.
const REPEATS: usize = 24;

/// An acknowledged append with an idempotency key: the list, the value and the reply.
pub type KeyedAppend = (Key, u64, Outcome);

impl Driver {
    /// Runs the clients until `problem` returns `None`, and fails with the last problem if that
    /// takes too long.
    pub(crate) fn until_solved(
        &mut self,
        mut problem: impl FnMut(&mut Self) -> io::Result<Option<String>>,
    ) -> io::Result<()> {
        let since = Instant::now();
        while let Some(problem) = problem(self)? {
            if since.elapsed() > LIMIT {
                return Err(io::Error::other(format!("after {LIMIT:?}, {problem}")));
            }
            self.run_for(Duration::from_millis(300))?;
        }
        Ok(())
    }

    /// Waits until each value of each list has had its effects. The clients must have stopped.
    ///
    /// # Errors
    ///
    /// Fails if an effect is missing, repeated or out of order.
    pub fn check_effects(&mut self) -> io::Result<()> {
        let keys = Self::all_keys().into_iter();
        for list in keys.filter(|key| matches!(key, Key::List(_))) {
            self.until_solved(|driver| {
                let problem = match driver.inquire(0, &Request::Effects(list))? {
                    Some(Ok(effects)) => difference(effects, &driver.delivered()?),
                    Some(Err(error)) => Some(error),
                    None => Some("the node does not reply".into()),
                };
                Ok(problem.map(|problem| format!("the effects of {list} are wrong: {problem}")))
            })?;
        }
        Ok(())
    }

    fn delivered(&self) -> io::Result<BTreeSet<u64>> {
        let text = match std::fs::read_to_string(self.dir().join(DELIVERED_FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            text => text?,
        };
        let values = text
            .lines()
            .map(|line| line.parse().map_err(io::Error::other));
        values.collect()
    }

    /// Repeats a random sample of the earlier appends.
    pub(super) fn repeat_some_appends(&mut self) -> io::Result<()> {
        let mut appends = self.keyed_appends();
        self.random.shuffle(&mut appends);
        appends.truncate(REPEATS);
        self.check_repeats(&appends)
    }

    /// Repeats these appends with their idempotency keys.
    ///
    /// # Errors
    ///
    /// Fails unless each of them gets its first reply.
    pub fn check_repeats(&mut self, appends: &[KeyedAppend]) -> io::Result<()> {
        for (list, value, first) in appends {
            let node = self.random.below(self.nodes().len());
            let request = Request::Repeat(*list, *value);
            self.until_solved(|driver| match driver.inquire(node, &request)? {
                Some(reply @ Outcome::Appended(_)) if reply == *first => Ok(None),
                Some(reply @ Outcome::Appended(_)) => Err(io::Error::other(format!(
                    "{request:?} ran again: it returned {reply:?} instead of {first:?}"
                ))),
                failure => Ok(Some(format!("{request:?} still fails: {failure:?}"))),
            })?;
        }
        Ok(())
    }
}

/// Messages and the view must have each value once and in order, timers once, and the outbox at
/// least once.
fn difference(mut effects: Effects, delivered: &BTreeSet<u64>) -> Option<String> {
    let mut sorted = effects.values.clone();
    sorted.sort_unstable();
    effects.fired.sort_unstable();
    let pairs = [
        ("messages", &effects.received, &effects.values),
        ("view", &effects.viewed, &effects.values),
        ("timers", &effects.fired, &sorted),
    ];
    if let Some((what, found, expected)) = pairs.iter().find(|pair| pair.1 != pair.2) {
        return Some(format!("{what}: expected {expected:?}, found {found:?}"));
    }
    let missing = sorted.iter().find(|value| !delivered.contains(value))?;
    Some(format!("outbox: {missing} was not delivered"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_repeated_and_reordered_effects_are_found() {
        let blamed = |change: fn(&mut Effects), delivered: &[u64]| {
            let mut effects = Effects {
                values: vec![2, 1],
                received: vec![2, 1],
                fired: vec![1, 2],
                viewed: vec![2, 1],
            };
            change(&mut effects);
            let problem = difference(effects, &delivered.iter().copied().collect());
            problem.map_or(String::new(), |problem| {
                problem.split(':').next().unwrap().into()
            })
        };
        assert_eq!(blamed(|_| {}, &[1, 2, 3]), "");
        assert_eq!(
            blamed(|effects| effects.received.reverse(), &[1, 2]),
            "messages"
        );
        assert_eq!(blamed(|effects| effects.fired.push(1), &[1, 2]), "timers");
        assert_eq!(
            blamed(|effects| effects.viewed.truncate(1), &[1, 2]),
            "view"
        );
        assert_eq!(blamed(|_| {}, &[1]), "outbox");
    }
}
