//! `treewarden call`: runs a command of an entity.

use std::io::{BufRead, Write};

use serde_json::json;
use treewarden_operate::api_client::ADDR;

use crate::act::{self, Act, ActError};
use crate::command::{ADDRESS_HELP, address};

/// Run a command of an entity once, and show its reply
///
/// The program must expose the command with `App::expose_to_operators`.
/// `treewarden entity TYPE KEY` lists those commands. The service records the
/// call with its arguments and its operator.
#[derive(clap::Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Args {
    /// The entity type
    #[arg(value_name = "TYPE")]
    kind: String,
    /// The entity's key
    key: String,
    /// The command's name
    command: String,
    /// The arguments by name, such as '{"cents": 500}'
    #[arg(default_value = "{}")]
    json: String,
    /// The address of the dashboard of any node
    #[arg(long, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
    /// The operator's name [default: your user name]
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

impl Args {
    pub(crate) fn run(
        self,
        answers: &mut dyn BufRead,
        out: &mut dyn Write,
    ) -> Result<(), ActError> {
        let kind = self.kind;
        let kinds = act::subjects(&self.at, "entities/", "call")?;
        if !kinds.contains(&kind) {
            return Err(ActError::Usage(format!(
                "the program exposes no command of {kind:?} with App::expose_to_operators; the \
                 types with such commands are {kinds:?}"
            )));
        }

        let key = json!(self.key);
        let command = json!(self.command);
        let call = Act {
            addr: self.at,
            path: format!("entities/{kind}"),
            verb: Some("call".into()),
            value: Some(format!("{key} {command} {}", self.json)),
            by: self.by.unwrap_or_else(|| act::user_or("unknown")),
            is_confirmed: self.yes,
        };
        act::run(&call, answers, out)
    }
}
