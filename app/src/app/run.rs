//! [`App::run`]: a whole program around an app.

use std::env;
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::process::ExitCode;
use std::time::Duration;

use axum::Router;
use futures_util::future::BoxFuture;
use treewarden_operate::logs::{InstalledLogs, Logs};
use treewarden_operate::{Listen, Operate};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Supervisor, Tree};

use super::App;
use super::arguments::{HELP, Mode};
use crate::base::{AppConfig, AppError, Settings};
use crate::deployment::Member;

/// How long a load balancer has to notice that the server is leaving.
const NOTICE: Duration = Duration::from_secs(5);

impl App {
    /// Runs a service until `SIGTERM` or Ctrl-C, and returns the exit code for `main`.
    ///
    /// It reads the [configuration](AppConfig::from_env), installs JSON logging unless a subscriber
    /// is already set, and opens the app. `build` adds the entity types and returns the HTTP routes.
    /// It then serves the routes, metrics, probes and the dashboard. The dashboard needs a
    /// [token](Listen::token). The soft limit on file descriptors is raised to the hard one.
    ///
    /// With the argument `--check-config`, it only [checks and prints](AppConfig::show) the
    /// settings. `--help` and `--version` print and exit, and a misspelling of the three is an error.
    /// Other arguments are left to the program.
    ///
    /// The exit code is 0 after an orderly shutdown, 2 if the configuration or the data directory
    /// is wrong, and 1 after any other failure. The cause is written to standard error.
    ///
    /// # Examples
    ///
    /// ```no_run
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// use axum::{Json, Router, extract::Path, routing::post};
    ///
    /// #[tokio::main]
    /// async fn main() -> std::process::ExitCode {
    ///     App::run("shop", async |app| {
    ///         let stock = app.entities::<Stock>()?;
    ///         let add = async move |Path(item): Path<String>, id: IdempotencyKey| {
    ///             stock.of(item).add(1).idempotency_key(id).await.map(Json)
    ///         };
    ///         Ok(Router::new().route("/stock/{item}", post(add)))
    ///     })
    ///     .await
    /// }
    /// ```
    pub async fn run(
        name: &str,
        build: impl AsyncFnOnce(&mut App) -> Result<Router, Failure>,
    ) -> ExitCode {
        let mut process = Process::default();
        let code = treewarden_supervisor::run(async {
            if handle_arguments(name)? != Mode::Serve {
                return Ok(None);
            }
            let mut app = process.open(name).await?;
            let routes = build(&mut app).await.map_err(build_failure)?;
            app.serve(routes).await.map(Some)
        })
        .await;
        process.finish().await;
        code
    }

    fn serve(self, routes: Router) -> BoxFuture<'static, Result<Tree, Failure>> {
        Box::pin(async move {
            let system = self.system().clone();
            let operate = Operate::attach(&system);
            operate.notify_systemd()?;
            Ok(self.with_servers(&operate, routes).start(&system).await?)
        })
    }

    /// The children stop in reverse, so the HTTP server leaves while the entities still reply.
    fn with_servers(self, operate: &Operate, routes: Router) -> Supervisor {
        let config = &self.wiring.config;
        let settings = config.settings.clone();
        let read = config.read.clone();
        let mut edge = (operate.edge(&config.name))
            .notice(notice(&settings))
            .drain_timeout(settings.http_drain_timeout)
            .header_timeout(settings.http_header_timeout)
            .idle_timeout(settings.http_idle_timeout);
        if let Some(connections) = settings.http_connections_max {
            edge = edge.connections_max(connections);
        }
        let http = edge.child("http", settings.listen, move |_| {
            std::future::ready(Ok(routes.clone()))
        });
        let tree = Supervisor::one_for_one("service")
            .intensity(10, Duration::from_secs(10))
            .child(treewarden_operate::child(settings.operate))
            .child(self.child())
            .child(http);
        match &read {
            Some(read) => tree.configured(read),
            None => tree,
        }
    }
}

/// The parts of a program that outlast its supervision tree. The futures of this file are boxed, so
/// that they are not compiled again in each program.
#[derive(Default)]
struct Process {
    member: Member,
    logs: Option<InstalledLogs>,
}

impl Process {
    fn open<'a>(&'a mut self, name: &'a str) -> BoxFuture<'a, Result<App, Failure>> {
        Box::pin(async move {
            let config = AppConfig::from_env(name).map_err(start_failure)?;
            let system = System::new(name);
            let levels = Logs::builder(name).levels(&config.settings.log);
            self.logs = levels.map_err(Failure::permanent)?.install().ok();
            if let Some(logs) = &self.logs {
                logs.register(&system);
            }
            App::record_aborts()?;
            #[cfg(unix)]
            raise_descriptor_limit();
            let app = App::open(&system, config).await.map_err(start_failure)?;
            self.member = app.wiring.deployment.member();
            Ok(app)
        })
    }

    /// Leaves the cluster, and then flushes the log.
    fn finish(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            self.member.leave().await;
            drop(self.logs);
        })
    }
}

/// The usual soft limit of 1,024 exists only for programs that use `select`.
#[cfg(unix)]
fn raise_descriptor_limit() {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        tracing::debug!(target: "treewarden::app", %error, "failed to raise the descriptor limit");
    }
}

/// Does what the command line asks for, unless that is to serve.
fn handle_arguments(name: &str) -> Result<Mode, Failure> {
    let arguments = env::args_os().skip(1);
    let arguments: Vec<String> = arguments
        .map(|argument| argument.to_string_lossy().into())
        .collect();
    let version = env!("CARGO_PKG_VERSION");

    let mode = Mode::of(&arguments);
    match &mode {
        Mode::Serve => {}
        Mode::Help => write!(io::stdout(), "Usage: {name} [OPTIONS]\n\n{HELP}")?,
        Mode::Version => writeln!(io::stdout(), "{name} (treewarden {version})")?,
        Mode::CheckConfig => check_config(name)?,
        Mode::Misspelled(argument, meant) => {
            return Err(Failure::permanent(format!(
                "unknown argument {argument:?}; did you mean {meant}?"
            )));
        }
    }
    Ok(mode)
}

fn check_config(name: &str) -> Result<(), Failure> {
    let config = AppConfig::from_env(name).map_err(Failure::permanent)?;
    let text = config.show().map_err(Failure::permanent)?;
    let checked = Listen::from(config.settings.operate).check();
    checked.map_err(Failure::permanent)?;
    check_ports(&config.settings)?;
    Ok(io::stdout().write_all(text.as_bytes())?)
}

/// Fails if the routes would need the port of the probes, or the next one, which has the dashboard.
fn check_ports(settings: &Settings) -> Result<(), Failure> {
    let routes = settings.listen;
    let probes = settings.operate;
    if routes.port() == 0 || probes.port() == 0 {
        return Ok(());
    }

    let overlaps = |ip: IpAddr| {
        let is_any = ip.is_unspecified() || routes.ip().is_unspecified();
        ip == routes.ip() || (is_any && ip.is_ipv4() == routes.is_ipv4())
    };
    let takes_probes = routes.port() == probes.port() && overlaps(probes.ip());
    let takes_dashboard =
        routes.port() - 1 == probes.port() && overlaps(Ipv4Addr::LOCALHOST.into());
    if takes_probes || takes_dashboard {
        return Err(Failure::permanent(format!(
            "listen is {routes}, but operate is {probes} and also takes the next port; change one"
        )));
    }
    Ok(())
}

pub(super) fn notice(settings: &Settings) -> Duration {
    match settings.notice {
        Some(notice) => notice.0,
        None if settings.listen.ip().is_loopback() => Duration::ZERO,
        None => NOTICE,
    }
}

/// Marks the errors that another start cannot fix.
fn start_failure(error: AppError) -> Failure {
    match error {
        #[cfg(feature = "cluster")]
        AppError::Node(_) => error.into(),
        AppError::Database(_) | AppError::Io { .. } => error.into(),
        _ => Failure::permanent(error),
    }
}

fn build_failure(failure: Failure) -> Failure {
    match failure.downcast_ref::<AppError>() {
        Some(error) => Failure::permanent(error.to_string()),
        None => failure,
    }
}
