//! Derives the fencing tokens of ranges from lease tokens, which can be as high as 2^63 - 1.
//!
//! A range's token must exceed all earlier ones, even if the assignment was lost, and two
//! coordinators must never issue the same token.
//!
//! | term of the coordinator | token of a change to the assignment |
//! |---|---|
//! | below 2^47 | the term in the upper bits and the number of the change in the lower 16 |
//! | from 2^47 | 2^63 plus a lease token that is acquired for this change alone |
//!
//! Tokens of the first form are below 2^63, so the switch to the second form is an increase.

use treewarden_base::lease::Token;

/// The number of token bits that count the changes within one term.
const CHANGE_BITS: u32 = 16;
/// A coordinator starts a new term after this many changes.
pub(crate) const CHANGES_MAX: u64 = (1 << CHANGE_BITS) - 1;

/// Returns the token of a change, or `None` if the term leaves no room for its number.
pub(crate) fn within_term(term: Token, change: u64) -> Option<u64> {
    (term.0 < 1 << (63 - CHANGE_BITS)).then(|| shifted(term, change))
}

/// Returns the token of a change for which the lease token `drawn` was acquired.
///
/// Earlier releases used the first form for all terms and dropped the bits that did not fit. If
/// that has raised the assignment's `version` above the second form, the first one is continued.
pub(crate) fn from_drawn(drawn: Token, term: Token, change: u64, version: u64) -> u64 {
    match (1 << 63) | drawn.0 {
        token if token > version => token,
        _ => shifted(term, change),
    }
}

fn shifted(term: Token, change: u64) -> u64 {
    (term.0 << CHANGE_BITS) | change
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token(term: u64, change: u64, version: u64) -> u64 {
        let drawn = Token(term + change);
        let term = Token(term);
        within_term(term, change).unwrap_or_else(|| from_drawn(drawn, term, change, version))
    }

    #[test]
    fn tokens_increase_over_the_whole_range_of_terms() {
        let terms = [
            1,
            1 << 41,
            (1 << 47) - 1,
            1 << 47,
            (1 << 48) - 9,
            1 << 48,
            1 << 62,
            (1 << 63) - 3,
        ];
        // Version 0 stands for an assignment that was lost between the terms.
        let tokens = terms.map(|term| [token(term, 1, 0), token(term, 2, 0)]);
        assert!(
            tokens.as_flattened().is_sorted_by(|a, b| a < b),
            "{tokens:?}"
        );
    }

    #[test]
    fn tokens_increase_after_those_of_earlier_releases() {
        for term in [
            1 << 41,
            (1 << 47) - 2,
            1 << 47,
            3 << 46,
            1 << 48,
            (1 << 62) + (3 << 46),
        ] {
            let released = (term << 16) + CHANGES_MAX;
            assert!(token(term + 1, 1, released) > released, "{term}");
        }
    }
}
