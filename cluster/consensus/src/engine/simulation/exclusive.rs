//! Checks that each lease had at most one holder at a time, and that its tokens increased.

use std::fmt;
use std::time::Duration;

use treewarden_base::lease::Token;

/// A period in which a client held a lease.
#[derive(Clone, Debug)]
pub(super) struct Holding {
    pub(super) name: String,
    pub(super) owner: String,
    pub(super) token: Token,
    /// In true time, which no simulated process knows.
    pub(super) from: Duration,
    pub(super) until: Duration,
}

impl fmt::Display for Holding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            name,
            owner,
            token,
            from,
            until,
        } = self;
        write!(f, "{name} {token}: {owner}, {from:.3?} to {until:.3?}")
    }
}

/// Checks that, in token order, each holder starts after the previous one has ended.
pub(super) fn check(leases: &[Holding]) -> Result<(), String> {
    let mut sorted: Vec<&Holding> = leases.iter().collect();
    sorted.sort_by(|a, b| (&a.name, a.token, a.from).cmp(&(&b.name, b.token, b.from)));
    for pair in sorted.windows(2) {
        let [first, second] = pair else { continue };
        if first.name != second.name {
            continue;
        }
        if first.token == second.token && first.owner != second.owner {
            return Err(format!("two owners with one token:\n{first}\n{second}"));
        }
        if first.token != second.token && first.until > second.from {
            return Err(format!("two owners at a time:\n{first}\n{second}"));
        }
    }
    Ok(())
}

#[test]
fn overlapping_owners_and_shared_tokens_are_found() {
    let holding = |owner: &str, token, from, until| Holding {
        name: "a".into(),
        owner: owner.into(),
        token: Token(token),
        from: Duration::from_secs(from),
        until: Duration::from_secs(until),
    };
    check(&[holding("x", 1, 0, 5), holding("y", 2, 5, 9)]).unwrap();
    check(&[holding("x", 1, 0, 5), holding("y", 2, 4, 9)]).unwrap_err();
    check(&[holding("x", 2, 0, 5), holding("y", 1, 5, 9)]).unwrap_err();
    check(&[holding("x", 1, 0, 5), holding("y", 1, 5, 9)]).unwrap_err();
}
