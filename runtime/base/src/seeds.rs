//! The environment variables that select the seeds of a randomized test.

use std::ops::Range;

/// Returns the seeds that a test runs, which are `default` unless a variable selects others.
///
/// `TREEWARDEN_SEED=7` selects one seed, and takes precedence. `TREEWARDEN_SEEDS=100` selects that
/// many seeds from the start of `default`, and `TREEWARDEN_SEEDS=100..200` selects a range.
///
/// # Panics
///
/// Panics if a variable is invalid or selects no seed, because the test would pass without running.
#[must_use]
pub fn selected(default: Range<u64>) -> Range<u64> {
    let [one, many] = ["TREEWARDEN_SEED", "TREEWARDEN_SEEDS"]
        .map(|name| std::env::var_os(name).map(|value| value.to_string_lossy().into_owned()));
    select(one.as_deref(), many.as_deref(), default).unwrap_or_else(|error| panic!("{error}"))
}

fn select(
    one: Option<&str>,
    many: Option<&str>,
    default: Range<u64>,
) -> Result<Range<u64>, String> {
    let number = |text: &str| text.trim().parse::<u64>().ok();
    let counted = |start: u64, count: u64| Some(start..start.checked_add(count)?);
    match (one, many) {
        (Some(text), _) => number(text)
            .and_then(|seed| counted(seed, 1))
            .ok_or_else(|| format!("TREEWARDEN_SEED={text} is invalid: use a number such as 7")),
        (None, Some(text)) => match text.split_once("..") {
            Some((start, end)) => number(start)
                .zip(number(end))
                .map(|(start, end)| start..end),
            None => number(text).and_then(|count| counted(default.start, count)),
        }
        .filter(|seeds| !seeds.is_empty())
        .ok_or_else(|| {
            format!(
                "TREEWARDEN_SEEDS={text} is invalid: use a count such as 100, or a range such as \
                 100..200, with at least one seed"
            )
        }),
        (None, None) => Ok(default),
    }
}

#[cfg(test)]
mod tests {
    use super::select;

    #[test]
    fn variables_select_one_seed_a_count_or_a_range() {
        for (one, many, expected) in [
            (None, None, 5..8),
            (Some("7"), None, 7..8),
            (Some("7"), Some("100"), 7..8),
            (None, Some("100"), 5..105),
            (None, Some("100..200"), 100..200),
            (None, Some(" 100 .. 200\r"), 100..200),
        ] {
            assert_eq!(select(one, many, 5..8), Ok(expected));
        }
    }

    #[test]
    fn invalid_or_empty_selection_names_its_variable() {
        for text in ["", "0", "many", "-1", "5..", "..5", "5..5", "9..5", "1..=5"] {
            let error = select(None, Some(text), 0..1).unwrap_err();
            assert!(error.starts_with(&format!("TREEWARDEN_SEEDS={text} ")));
        }
        let error = select(Some("1..5"), None, 0..1).unwrap_err();
        assert!(error.starts_with("TREEWARDEN_SEED=1..5 "));
    }
}
