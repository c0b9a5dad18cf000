//! Reads the members of a process group from `/proc` (Linux).
//!
//! The kernel counts zombies as members, so a killed group appears alive until they are reaped. In
//! a container whose process 1 reaps nothing, that never happens. Only `/proc` distinguishes
//! zombies from live processes, and it also provides their names.

use std::fmt;

/// A live (non-zombie) process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Member {
    id: i32,
    name: String,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name, self.id)
    }
}

impl Member {
    /// Returns whether the process is still alive and in this group.
    pub(super) fn is_still_in(&self, group: i32) -> bool {
        read(self.id, group).is_some()
    }
}

/// Returns the live members of a group, or `None` if `/proc` is missing or belongs to another PID
/// namespace.
pub(super) fn of_group(group: i32) -> Option<Vec<Member>> {
    let myself = std::fs::read_link("/proc/self").ok()?;
    if myself.to_str()?.parse() != Ok(std::process::id()) {
        return None;
    }
    let ids = std::fs::read_dir("/proc")
        .ok()?
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    Some(ids.filter_map(|id| read(id, group)).collect())
}

fn read(id: i32, group: i32) -> Option<Member> {
    // The process may exit at any time.
    let stat = std::fs::read(format!("/proc/{id}/stat")).ok()?;
    let (name, its_group) = parse(&String::from_utf8_lossy(&stat))?;
    (its_group == group).then_some(Member { id, name })
}

/// Returns the name and group of a process, or `None` if it is dead.
fn parse(stat: &str) -> Option<(String, i32)> {
    // The name may contain spaces and brackets.
    let (head, rest) = stat.rsplit_once(')')?;
    let (_, name) = head.split_once('(')?;
    let mut fields = rest.split_ascii_whitespace();
    let state = fields.next()?;
    let group = fields.nth(1)?.parse().ok()?;

    // The state is that of the main thread. The others keep the process's files and ports open.
    let threads = fields.nth(14).and_then(|threads| threads.parse().ok());
    let is_alive = !matches!(state, "Z" | "X" | "x") || threads > Some(1_u32);
    is_alive.then(|| (name.to_owned(), group))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_parser_accepts_odd_names_and_skips_zombies() {
        let in_group = Some(("a) b (c".to_owned(), 7));
        assert_eq!(parse("12 (a) b (c) S 1 7 7 0 -1"), in_group);
        assert_eq!(parse("12 (sh) Z 1 7 7 0 -1"), None);
        assert_eq!(parse(""), None);
    }

    #[test]
    fn process_lives_until_its_last_thread_has_exited() {
        let stat =
            |threads| format!("12 (db) Z 1 7 7 0 -1 4227084 90 0 0 0 3 1 0 0 20 0 {threads} 0");
        assert_eq!(parse(&stat(2)), Some(("db".to_owned(), 7)));
        assert_eq!(parse(&stat(1)), None);
    }
}
