//! Parses a log filter as people type it.

use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::{ParseError, Targets};

/// Accepts blanks, quotes and the level names of other logging systems.
///
/// Any other word names a module. It may also be a misspelled level, so the other modules then
/// keep their warnings and errors unless the filter sets their level.
pub(super) fn parse(filter: &str) -> Result<Targets, ParseError> {
    let parts = filter.trim().trim_matches(['"', '\'']).split(',');
    let mut directives = Vec::new();
    let mut has_bare_module = false;
    for part in parts.filter(|part| !part.trim().is_empty()) {
        directives.push(match part.rsplit_once('=') {
            Some((module, level)) => format!("{}={}", module.trim(), standard_name(level)),
            None => {
                let word = standard_name(part);
                has_bare_module |= word.parse::<LevelFilter>().is_err();
                word.to_owned()
            }
        });
    }

    // An empty filter usually comes from a variable that was not set, so it means the default.
    if directives.is_empty() {
        directives.push("info".into());
    }
    let targets: Targets = directives.join(",").parse()?;
    Ok(match targets.default_level() {
        None if has_bare_module => targets.with_default(LevelFilter::WARN),
        _ => targets,
    })
}

fn standard_name(level: &str) -> &str {
    match &*level.trim().to_ascii_lowercase() {
        "critical" | "fatal" | "err" => "error",
        "warning" => "warn",
        "information" | "notice" => "info",
        "verbose" => "debug",
        "none" => "off",
        _ => level.trim(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_spelling_of_a_level_hides_errors() {
        for (typed, meant) in [
            ("WARNING", "warn"),
            ("", "info"),
            (" , ", "info"),
            ("\"info\"\r", "info"),
            ("info, shop = Warning,", "info,shop=warn"),
            ("inof", "warn,inof=trace"),
            ("off,shop", "off,shop=trace"),
        ] {
            assert_eq!(parse(typed).unwrap(), meant.parse().unwrap(), "{typed}");
        }
        parse("shop=loud").unwrap_err();
    }
}
