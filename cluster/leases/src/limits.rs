//! What a lease can be called, who can have it, and for how long: the same for all providers.

use std::time::Duration;

/// The longest name of a lease, in bytes.
pub const NAME_MAX: usize = 2048;
/// The longest name of an owner, in bytes.
pub const OWNER_MAX: usize = 2048;
/// The longest time to live. Whoever needs a lease for longer keeps it by asking again.
pub const TTL_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Makes sure that a request is one that every provider can grant.
///
/// # Errors
///
/// What is wrong, and what would do.
pub(crate) fn check(name: &str, owner: &str, ttl: Duration) -> Result<(), String> {
    check_text("the name of a lease", name, NAME_MAX)?;
    check_text("the owner of a lease", owner, OWNER_MAX)?;
    match ttl {
        Duration::ZERO => Err("a lease needs a ttl above 0".into()),
        _ if ttl > TTL_MAX => Err(format!(
            "a ttl of {} s is too long: take a lease for a day at most, and ask again to keep it",
            ttl.as_secs()
        )),
        _ => Ok(()),
    }
}

fn check_text(what: &str, text: &str, max: usize) -> Result<(), String> {
    // Whoever wrote it finds it by its beginning.
    let begin: String = text.chars().take(40).collect();
    match text.len() {
        0 => Err(format!("{what} is empty; it has to have 1 to {max} bytes")),
        length if length > max => Err(format!(
            "{what} has {length} bytes, and {max} are allowed: {begin:?}…"
        )),
        _ if text.contains('\0') => Err(format!("{what} may not have a NUL byte: {begin:?}")),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_out_of_bounds_is_refused_with_the_bound() {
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
