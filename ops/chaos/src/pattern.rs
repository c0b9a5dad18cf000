//! [`Pattern`]: a path in which `*` matches any text within one segment.

use std::fmt;

/// A path with optional wildcards, such as `/app/payments/*` or `/app/sessions/cart-*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pattern(String);

impl Pattern {
    /// Returns `None` unless the text starts with a slash and does not end with one.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let is_path = text.len() > 1 && text.starts_with('/') && !text.ends_with('/');
        is_path.then(|| Self(text.into()))
    }

    pub(crate) fn matches(&self, path: &str) -> bool {
        let mut wanted = self.0.split('/');
        let mut found = path.split('/');
        loop {
            match (wanted.next(), found.next()) {
                (None, None) => return true,
                (Some(wanted), Some(found)) if segment_matches(wanted, found) => {}
                _ => return false,
            }
        }
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn segment_matches(wanted: &str, mut found: &str) -> bool {
    let Some((first, rest)) = wanted.split_once('*') else {
        return wanted == found;
    };
    let Some(after) = found.strip_prefix(first) else {
        return false;
    };
    found = after;
    let mut parts: Vec<&str> = rest.split('*').collect();
    // The text after the last `*` must be a suffix. The parts between stars may match anywhere.
    let last = parts.pop().unwrap_or("");
    for part in parts {
        match found.find(part) {
            Some(at) => found = &found[at + part.len()..],
            None => return false,
        }
    }
    found.ends_with(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn star_matches_any_text_within_one_segment() {
        for (pattern, path, expected) in [
            ("/app/mail", "/app/mail", true),
            ("/app/mail", "/app/mails", false),
            ("/app/mail", "/app/mail/a", false),
            ("/app/*", "/app/mail", true),
            ("/app/*", "/app", false),
            ("/app/*", "/app/a/b", false),
            ("/app/*/cart", "/app/7/cart", true),
            ("/app/cart-*", "/app/cart-7", true),
            ("/app/cart-*", "/app/art-7", false),
            ("/app/*a*b", "/app/xaxb", true),
            ("/app/*a*b", "/app/xaxbx", false),
            ("/app/a*a", "/app/a", false),
            ("/app/**", "/app/mail", true),
        ] {
            let pattern = Pattern::new(pattern).expect("it is a path");
            assert_eq!(pattern.matches(path), expected, "{pattern} {path}");
        }
        for no_path in ["", "/", "app", "/app/"] {
            assert_eq!(Pattern::new(no_path), None, "{no_path}");
        }
    }
}
