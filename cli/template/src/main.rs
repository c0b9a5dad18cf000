//! `my-service [--show] [FILE]`: serves until SIGTERM or Ctrl-C. FILE is a configuration file like
//! `settings.toml`; environment variables override it. `--show` prints all settings, and starts
//! nothing.

use std::process::ExitCode;

use treewarden::{
    config::Sources,
    operate::{Operate, logs::Logs},
    prelude::*,
    supervisor::run,
};

use my_service::{NAME, tree};

#[tokio::main]
async fn main() -> ExitCode {
    let mut logs = None; // until the end: what is left of it is written when it is dropped
    run(async {
        let mut args = std::env::args_os().skip(1).peekable();
        let is_show = args.next_if(|arg| arg == "--show").is_some();
        let mut sources = Sources::new().env("MY_SERVICE");
        if let Some(file) = args.next() {
            sources = sources.file(file);
        }
        if let Some(arg) = args.next() {
            let text = format!(
                "{arg:?} is an unexpected argument: only one configuration file is allowed"
            );
            return Err(Failure::permanent(text));
        }
        let config = sources.read()?;
        let system = System::new(NAME);
        let tree = tree(&config, &system);
        if is_show {
            print!("{}", config.show(&tree)?);
            return Ok(None);
        }
        let log = Logs::builder(NAME).version(env!("CARGO_PKG_VERSION"));
        logs = Some(log.levels(&config.log)?.install()?);
        Operate::attach(&system).notify_systemd()?;
        Ok(Some(tree.start(&system).await?))
    })
    .await
}
