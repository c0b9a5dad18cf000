//! The limits on names, owners and TTLs that all providers share.

use std::time::Duration;

/// The maximum length of a lease name, in bytes.
pub const NAME_MAX: usize = 2048;
/// The maximum length of an owner name, in bytes.
pub const OWNER_MAX: usize = 2048;
/// The maximum time to live (TTL), which is one day. Renew a lease to hold it for longer.
pub const TTL_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Checks a request against the limits. The error names the limit.
pub(crate) fn check(name: &str, owner: &str, ttl: Duration) -> Result<(), String> {
    check_text("the name of a lease", name, NAME_MAX)?;
    check_text("the owner of a lease", owner, OWNER_MAX)?;
    match ttl {
        Duration::ZERO => Err("the TTL of a lease must be above 0".into()),
        _ if ttl > TTL_MAX => Err(format!(
            "a TTL of {} s is too long; acquire a lease for a day at most, and renew it",
            ttl.as_secs()
        )),
        _ => Ok(()),
    }
}

fn check_text(what: &str, text: &str, max: usize) -> Result<(), String> {
    // The start is enough to identify the text.
    let begin: String = text.chars().take(40).collect();
    match text.len() {
        0 => Err(format!("{what} is empty; it must have 1 to {max} bytes")),
        length if length > max => Err(format!(
            "{what} has {length} bytes, but only {max} are allowed: {begin:?}…"
        )),
        _ if text.contains('\0') => Err(format!("{what} must not contain a NUL byte: {begin:?}")),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_over_a_limit_is_rejected_with_the_limit() {
        let second = Duration::from_secs(1);
        let long = "x".repeat(NAME_MAX + 1);
        for (name, owner, ttl, hint) in [
            ("", "a", second, "name of a lease is empty"),
            ("a", "", second, "owner of a lease is empty"),
            (&*long, "a", second, "2048 are allowed"),
            ("a", &*long, second, "2048 are allowed"),
            ("a\0b", "a", second, "NUL"),
            ("a", "a", Duration::ZERO, "above 0"),
            ("a", "a", Duration::MAX, "a day at most"),
        ] {
            let error = check(name, owner, ttl).expect_err(hint);
            assert!(error.contains(hint), "{error}");
            assert!(error.len() < 200, "{error}");
        }
        assert_eq!(check(&long[1..], "ü/\n'", TTL_MAX), Ok(()));
    }
}
