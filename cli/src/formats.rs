//! `treewarden formats`: shows and upgrades the format level of an app.

use std::io::{BufRead, Write};

use treewarden_operate::api_client::ADDR;

use crate::act::{self, Act, ActError};
use crate::command::{ADDRESS_HELP, address};

/// Show or upgrade the stored formats of an app
///
/// An app keeps the formats with which its data was created, until you upgrade
/// them. A deploy never changes them.
#[derive(clap::Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
    /// The address of the dashboard of any node
    #[arg(long, global = true, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
    /// The app's name, if the process runs several
    #[arg(long, global = true, value_name = "NAME")]
    app: Option<String>,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Show the format level, and the progress of a migration
    Status,
    /// Switch to the newest formats permanently, and wait for the migration
    ///
    /// The command refuses while a node does not respond. The migration continues
    /// if you interrupt the command, and repeating it is safe.
    #[command(verbatim_doc_comment)]
    Upgrade {
        /// A member of the cluster that never runs this app; can be repeated
        #[arg(long, value_name = "NODE")]
        ignore: Vec<String>,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

impl Args {
    pub(crate) fn run(
        self,
        answers: &mut dyn BufRead,
        out: &mut dyn Write,
    ) -> Result<(), ActError> {
        let mut order = Act::new(format!("formats/{}", self.app_name()?));
        order.addr = self.at;
        let Command::Upgrade { ignore, yes } = self.command else {
            let status = act::send(&order.addr, &order.by, (&order.path, "progress", ""))?;
            return writeln!(out, "{status}").map_err(ActError::Terminal);
        };

        if ignore.is_empty() {
            order.verb = Some("upgrade".into());
            order.value = None;
        } else {
            order.verb = Some("upgrade-ignoring".into());
            order.value = Some(ignore.join(" "));
        }
        order.is_confirmed = yes;
        act::run(&order, answers, out)?;
        act::follow_progress(&order, "", out)
    }

    fn app_name(&self) -> Result<String, ActError> {
        let apps = act::subjects(&self.at, "formats/", "upgrade")?;
        match (&self.app, &apps[..]) {
            (_, []) => Err(ActError::Usage("this process runs no app".into())),
            (None, [only]) => Ok(only.clone()),
            (Some(app), _) if apps.contains(app) => Ok(app.clone()),
            _ => Err(ActError::Usage(format!("pass --app with one of {apps:?}"))),
        }
    }
}
