//! `treewarden pending`: counts the stored work of an app.

use std::io::Write;

use treewarden_operate::api_client::{ADDR, plain};

use crate::act::{self, ActError};
use crate::command::{ADDRESS_HELP, address};

/// Count an app's stored work by entity type and command
///
/// Counts the messages, timers, activities and outbox calls of all nodes, and
/// those that the running release cannot run. The next release must keep each
/// name in the list. The command reads all of that work, and changes nothing.
#[derive(clap::Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Args {
    /// The address of the dashboard of any node
    #[arg(long, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
}

/// Returns the names of the apps in a process.
pub(crate) fn apps(addr: &str) -> Result<Vec<String>, ActError> {
    let name = |path: &String| match path.split_once('/')? {
        (app, "pending") => Some(app.to_owned()),
        _ => None,
    };
    let paths = act::subjects(addr, "app/", "list")?;
    Ok(paths.iter().filter_map(name).collect())
}

impl Args {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<(), ActError> {
        let apps = apps(&self.at)?;
        if apps.is_empty() {
            return Err(ActError::Usage("this process runs no app".into()));
        }

        let by = act::user_or("treewarden pending");
        for app in &apps {
            let table = act::send(&self.at, &by, (&format!("app/{app}/pending"), "list", ""))?;
            if apps.len() > 1 {
                writeln!(out, "{}:", plain(app)).map_err(ActError::Terminal)?;
            }
            writeln!(out, "{table}").map_err(ActError::Terminal)?;
        }
        Ok(())
    }
}
