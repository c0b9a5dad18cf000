//! The command line: its definition, and the dispatch to the subcommands.
//!
//! The doc comments of the argument types are the help text.

mod cluster;
mod generate;
mod secrets;
mod service;

use std::{
    ffi::OsString,
    fmt::Display,
    io::{self, Write},
    process::ExitCode,
};

use clap::{CommandFactory, FromArgMatches, Parser};

pub(crate) use self::service::{ADDRESS_HELP, address};
use crate::{backup, call, chaos, formats, nodes, pending, store, voters};

/// The exit code of a command that failed, or that found problems.
const FAILED: u8 = 1;
/// The exit code for invalid arguments or input files.
const INVALID: u8 = 2;

const EXIT_CODES: &str = "\
Run `treewarden COMMAND --help` for the arguments of a command.

Exit codes:
  0  Success
  1  The command failed, or found problems
  2  The arguments or an input file are invalid";

/// Create, inspect and operate Treewarden services, clusters and stores
#[derive(Parser)]
#[command(name = "treewarden", bin_name = "treewarden", version, after_help = EXIT_CODES)]
pub(crate) enum Command {
    New(generate::New),
    #[cfg(unix)]
    Dev(crate::dev::Args),
    Secret(cluster::Secret),
    Certs(cluster::Certs),
    Check(cluster::Check),
    Member(cluster::Member),
    Dashboard(service::Dashboard),
    Top(service::Top),
    Act(service::Act),
    Audit(service::Audit),
    Entities(service::Entities),
    Entity(service::Entity),
    Call(call::Args),
    Pending(pending::Args),
    Nodes(nodes::Args),
    Voters(voters::Args),
    Formats(formats::Args),
    Backup(backup::BackupArgs),
    Restore(backup::RestoreArgs),
    Store(store::Args),
    Chaos(chaos::Args),
    Completions(generate::Completions),
    Man(generate::Man),
}

/// Returns the definition of the command line.
pub fn definition() -> clap::Command {
    fn tolerant(command: clap::Command) -> clap::Command {
        // The value of an option may start with a hyphen, as a journal's name can.
        let command = command.mut_args(|arg| {
            let takes_value = !arg.is_positional() && arg.get_action().takes_values();
            arg.allow_hyphen_values(takes_value)
        });
        command.args_override_self(true).mut_subcommands(tolerant)
    }
    tolerant(Command::command())
}

fn parse(args: &[OsString]) -> Result<Command, clap::Error> {
    let program = [OsString::from("treewarden")];
    let matches = definition().try_get_matches_from(program.iter().chain(args))?;
    Command::from_arg_matches(&matches)
}

fn usage_message(error: &clap::Error) -> String {
    let message = error.to_string();
    let message = message.strip_prefix("error: ").unwrap_or(&message);
    message.trim_end().to_owned()
}

/// The exit code of an unsuccessful command, and its messages for the standard error.
struct Failure {
    code: u8,
    messages: Vec<String>,
}

impl Failure {
    fn new(code: u8, error: impl Display) -> Self {
        let messages = vec![error.to_string()];
        Self { code, messages }
    }

    fn of(is_invalid_input: bool, error: impl Display) -> Self {
        Self::new(if is_invalid_input { INVALID } else { FAILED }, error)
    }

    fn output(error: io::Error) -> Self {
        Self::new(FAILED, format_args!("failed to write to stdout: {error}"))
    }

    /// Fails without a message if the command has already printed problems.
    fn unless(is_fine: bool) -> Result<(), Self> {
        let code = FAILED;
        let messages = Vec::new();
        is_fine.then_some(()).ok_or(Self { code, messages })
    }
}

fn print(text: impl AsRef<[u8]>) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    let written = out.write_all(text.as_ref()).and_then(|()| out.flush());
    written.map_err(Failure::output)
}

/// Runs the `treewarden` command with these arguments, which exclude the program's name.
///
/// It uses the standard streams of the process. The exit code is 0 on success, 1 if the command
/// failed or found problems, and 2 if the arguments or an input file are invalid.
pub fn run(args: impl IntoIterator<Item = impl Into<OsString>>) -> ExitCode {
    let args: Vec<OsString> = args.into_iter().map(Into::into).collect();
    let result = match parse(&args) {
        Ok(command) => execute(command),
        // In this case, the text of the error is only the help, without a reason.
        Err(error)
            if error.kind() == clap::error::ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand =>
        {
            let help = usage_message(&error);
            Err(Failure::new(
                INVALID,
                format_args!("missing subcommand\n\n{help}"),
            ))
        }
        Err(error) if error.use_stderr() => Err(Failure::new(INVALID, usage_message(&error))),
        // clap also returns the text of `--help` and `--version` as an error.
        Err(help) => {
            let printed = help.print().and_then(|()| io::stdout().flush());
            printed.map_err(Failure::output)
        }
    };

    let Err(Failure { code, messages }) = result else {
        return ExitCode::SUCCESS;
    };

    // A message can quote the arguments, which may contain secrets such as the password in a URL.
    for message in messages {
        // If the standard error is closed, the exit code is all that is left.
        let _ = writeln!(
            io::stderr(),
            "treewarden: {}",
            secrets::redact(&message, &args)
        );
    }
    ExitCode::from(code)
}

/// Runs a subcommand, and converts its result into an exit code and messages.
fn execute(command: Command) -> Result<(), Failure> {
    let out = &mut io::stdout();
    match command {
        Command::New(args) => args.run(),
        #[cfg(unix)]
        Command::Dev(args) => {
            crate::dev::execute(&args).map_err(|error| Failure::of(error.is_invalid_input(), error))
        }
        Command::Secret(args) => args.run(),
        Command::Certs(args) => args.run(),
        Command::Check(args) => args.run(),
        Command::Member(args) => args.run(),
        Command::Dashboard(args) => args.run(),
        Command::Top(args) => args.run(),
        Command::Act(args) => args.run(),
        Command::Audit(args) => args.run(),
        Command::Entities(args) => args.run(),
        Command::Entity(args) => args.run(),

        Command::Call(args) => args
            .run(&mut io::stdin().lock(), out)
            .map_err(|error| Failure::of(error.is_usage(), error)),
        Command::Pending(args) => args
            .run(out)
            .map_err(|error| Failure::of(error.is_usage(), error)),
        Command::Nodes(args) => args
            .run(&mut io::stdin().lock(), out)
            .map_err(|error| Failure::of(error.is_usage(), error)),
        Command::Formats(args) => args
            .run(&mut io::stdin().lock(), out)
            .map_err(|error| Failure::of(error.is_usage(), error)),
        Command::Backup(args) => args
            .run(out)
            .map_err(|error| Failure::of(error.is_of_input(), error)),
        Command::Restore(args) => args
            .run(out)
            .map_err(|error| Failure::of(error.is_of_input(), error)),
        Command::Completions(args) => args.run(),
        Command::Man(args) => args.run(),

        // These commands can complete and still find problems, which also sets the exit code.
        Command::Voters(args) => match voters::execute(args, out) {
            Ok(ended) => Failure::unless(ended == voters::Ended::Fine),
            Err(error) => Err(Failure::new(error.exit_code(), error)),
        },
        Command::Store(args) => match store::execute(args, out) {
            Ok(ended) => Failure::unless(ended == store::Ended::Fine),
            Err(error) => Err(Failure::new(error.exit_code(), error)),
        },
        Command::Chaos(args) => match chaos::execute(&args, out) {
            Ok(ended) => Failure::unless(ended == chaos::Ended::Fine),
            Err(error) => Err(Failure::new(error.exit_code(), error)),
        },
    }
}

/// Returns a parser for a whole number from 1 to `max`.
pub(crate) fn up_to(max: u32) -> impl Fn(&str) -> Result<u32, String> + Clone {
    move |text| {
        let number = text
            .parse()
            .ok()
            .filter(|number| (1..=max).contains(number));
        number.ok_or_else(|| format!("expected a whole number between 1 and {max}"))
    }
}
