//! The arguments of [`App::run`](super::App::run). All others belong to the program.

/// What a command line asks for.
#[derive(Debug, PartialEq)]
pub(super) enum Mode {
    Serve,
    Help,
    Version,
    CheckConfig,
    /// This argument was probably meant as that option.
    Misspelled(String, &'static str),
}

pub(super) const HELP: &str = "\
Runs the service until SIGTERM or Ctrl-C.

Options:
  --check-config  Validate and print the settings, and start nothing
  --help          Print this help
  --version       Print the version of Treewarden

The settings come from the variables TREEWARDEN__*, and from the file in TREEWARDEN_CONFIG.
";

impl Mode {
    /// `arguments` excludes the name of the program.
    pub(super) fn of(arguments: &[String]) -> Self {
        let mut mode = Self::Serve;
        for (index, argument) in arguments.iter().enumerate() {
            // With a value, as in `-h localhost` or `--version 3`, the option is the program's own.
            let has_value = arguments
                .get(index + 1)
                .is_some_and(|next| !next.starts_with('-'));
            match argument.as_str() {
                "--help" => return Self::Help,
                "-h" if !has_value => return Self::Help,
                "--version" | "-V" if !has_value => return Self::Version,
                "help" if arguments.len() == 1 => return Self::Help,
                "version" if arguments.len() == 1 => return Self::Version,
                "--check-config" => mode = Self::CheckConfig,
                other => {
                    if let Some(meant) = resembled_option(other, has_value) {
                        mode = Self::Misspelled(other.into(), meant);
                    }
                }
            }
        }
        mode
    }
}

fn resembled_option(argument: &str, has_value: bool) -> Option<&'static str> {
    // A word processor turns two hyphens into a dash.
    if !argument.starts_with(['-', '–', '—']) && argument != "check-config" {
        return None;
    }

    let name = argument.split('=').next().unwrap_or_default();
    let mut letters = name.to_ascii_lowercase();
    letters.retain(|letter| letter.is_ascii_alphanumeric());
    let is_near = |meant: &str| is_within_one_typo(letters.as_bytes(), meant.as_bytes());
    let spellings = "checkconfig checkconf checkcfg checkconfiguration configcheck";
    if spellings.split(' ').any(is_near) {
        return Some("--check-config");
    }

    // In a short name, a new letter more likely makes another word, such as `--heap` or `--versions`.
    let is_flag = !has_value && name == argument;
    ["--help", "--version"].into_iter().find(|option| {
        let meant = &option[2..];
        let is_subset = letters.chars().all(|letter| meant.contains(letter));
        is_flag && is_near(meant) && is_subset && letters.len() <= meant.len()
    })
}

/// Returns whether at most one letter is added, missing or wrong, or two neighbors are swapped.
fn is_within_one_typo(typed: &[u8], meant: &[u8]) -> bool {
    match (typed, meant) {
        ([a, typed @ ..], [b, meant @ ..]) | ([typed @ .., a], [meant @ .., b]) if a == b => {
            is_within_one_typo(typed, meant)
        }
        ([a, b], [c, d]) => a == d && b == c,
        _ => typed.len() <= 1 && meant.len() <= 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(line: &str) -> Mode {
        Mode::of(&line.split(' ').map(String::from).collect::<Vec<_>>())
    }

    #[test]
    fn questions_start_nothing() {
        assert_eq!(mode("--region eu --help"), Mode::Help);
        assert_eq!(mode("-h"), Mode::Help);
        assert_eq!(mode("--version --verbose"), Mode::Version);
        assert_eq!(mode("serve --check-config"), Mode::CheckConfig);

        let typos = "--check_config --checkconfig -check-config --chekc-config --check-confg \
                     --check-conf --config-check --check-config=true check-config —Check-Config";
        for typo in typos.split(' ') {
            assert_eq!(mode(typo), Mode::Misspelled(typo.into(), "--check-config"));
        }

        assert_eq!(mode("help"), Mode::Help);
        assert_eq!(mode("version"), Mode::Version);
        for (typo, meant) in [
            ("--hlep", "--help"),
            ("-help", "--help"),
            ("--verison", "--version"),
        ] {
            assert_eq!(mode(typo), Mode::Misspelled(typo.into(), meant));
        }
    }

    #[test]
    fn own_arguments_of_a_program_are_left_alone() {
        for own in [
            "",
            "-h localhost",
            "--version 3",
            "--config check.conf",
            "--clock-config",
            "--heap",
            "--versions",
            "--version=3",
            "--check",
            "--queue help",
            "--check-conflicts",
        ] {
            assert_eq!(mode(own), Mode::Serve, "{own}");
        }
    }
}
