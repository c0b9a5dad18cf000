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

impl Args {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<(), ActError> {
        let paths = act::subjects(&self.at, "app/", "list")?;
        let apps = paths
            .iter()
            .filter_map(|path| path.strip_suffix("/pending"));
        let apps: Vec<_> = apps.filter(|app| !app.contains('/')).collect();
        if apps.is_empty() {
            return Err(ActError::Usage(
                "this process runs no app, or release 0.1.5 or earlier".into(),
            ));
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
