//! The HTTP server. It has its own thread and runtime, so it responds while all workers are busy.
//!
//! The probe listener serves `/livez`, `/startupz`, `/readyz` and `/metrics`, which contain no
//! actor names and no error messages. The dashboard listener adds the dashboard and its API.

#[cfg(feature = "tls")]
mod acceptor;
mod connections;
mod guard;
mod listen;
mod port;
mod probes;
#[cfg(test)]
mod tests;
mod wire;

use std::{
    fmt, io,
    net::SocketAddr,
    sync::{Arc, Weak},
    thread,
    time::Duration,
};

use axum::{
    Router,
    http::HeaderMap,
    middleware::{from_fn_with_state, map_request},
};
use tokio::{runtime::Runtime, sync::watch};
use treewarden_base::{sync::MutexExt, task};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Child, Shutdown};

pub(crate) use self::connections::KeepOpen;
pub use self::listen::Listen;
#[cfg(feature = "api-client")]
pub(crate) use self::listen::TOKEN_VARIABLE;
use self::{
    connections::{Connections, Slot},
    guard::HostNames,
    port::Port,
};
use crate::{
    Operate,
    actions::{self, Access, Token},
    page, token_file,
};

/// How long a stopping server waits for responses in progress.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// The precision of the time at which a health problem has started.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// Serves probes and metrics at the given address, and the dashboard on loopback at the next port.
///
/// Call this before the first tree starts, so that its startup events are recorded. The server runs
/// until the process exits or [`Server::stop`] is called. Dropping the [`Server`] does not stop it.
///
/// # Errors
///
/// Returns an error if an address cannot be bound or the [`Listen`] configuration is invalid.
/// Nothing is left running.
///
/// # Panics
///
/// Panics outside a tokio runtime.
pub fn serve(system: &System, listen: impl Into<Listen>) -> io::Result<Server> {
    Operate::attach(system).serve(listen)
}

/// Returns a child that runs the server of [`serve`](fn@serve).
///
/// Add it first, so that it responds while the other children stop. If the child is killed, its
/// ports are closed before it restarts. An operator can restart it, but cannot stop it or a
/// supervisor above it, because no action could start it again.
pub fn child(listen: impl Into<Listen>) -> Child {
    let listen = listen.into();
    let child = Child::task("operate", move |cx| {
        let listen = listen.clone();
        async move {
            let server = serve(cx.system(), listen).map_err(|error| match error.kind() {
                // A restart cannot fix an invalid configuration.
                io::ErrorKind::InvalidInput => Failure::permanent(error),
                _ => error.into(),
            });
            let running = RunningChild::new(server?, cx.system(), cx.path());
            cx.ready();
            cx.cancelled().await;
            running.server.stop().await;
            Ok::<_, Failure>(())
        }
    });
    child.shutdown(Shutdown::Timeout(2 * DRAIN_TIMEOUT))
}

/// The server of a [`child`]. It keeps operators from stopping that child, and stops on drop.
struct RunningChild {
    server: Server,
    operate: Operate,
    path: Arc<str>,
}

impl RunningChild {
    fn new(server: Server, system: &System, path: &str) -> Self {
        let operate = Operate::attach(system);
        operate.shared.server_children.locked().push(path.into());
        Self {
            server,
            operate,
            path: path.into(),
        }
    }
}

impl Drop for RunningChild {
    fn drop(&mut self) {
        self.server.begin_stop();
        let mut paths = self.operate.shared.server_children.locked();
        paths.retain(|path| *path != self.path);
    }
}

impl Operate {
    /// Starts the server, like [`serve`](fn@serve).
    ///
    /// # Errors
    ///
    /// Returns an error if an address cannot be bound or the [`Listen`] configuration is invalid.
    /// Nothing is left running.
    pub fn serve(&self, listen: impl Into<Listen>) -> io::Result<Server> {
        self.serve_on(listen.into())
    }

    /// Binds the ports, and starts the server's thread.
    ///
    /// This function is not generic, so that a caller does not compile the HTTP server again.
    fn serve_on(&self, listen: Listen) -> io::Result<Server> {
        let acceptor = listen.acceptor()?;
        let is_tls = acceptor.is_some();
        let given_token = listen.given_token()?;
        let runtime = ServerRuntime::new()?;
        let probes = runtime.bind(listen.probes, "probes and metrics", "`serve`")?;
        let page = listen
            .page
            .map(|addr| runtime.bind(addr, "the dashboard", "`Listen::page`"));

        // A dashboard without a token stays closed, because the port is dropped here.
        let (page, token) = (page.transpose()?)
            .and_then(|port| {
                let token = given_token.or_else(|| generated_token(&port, runtime.get()))?;
                Some((port, token))
            })
            .unzip();

        let (stop, stopped) = watch::channel(());
        let server = Server {
            probes: probes.address(),
            page: page.as_ref().map(|port| port.address()),
            // These references are weak, so that a `Server` handle does not keep a port open.
            ports: page.iter().chain([&probes]).map(Arc::downgrade).collect(),
            stop,
        };
        // TLS and the token apply only to the dashboard, so the probe listener gets no acceptor.
        let mut listeners = vec![(Connections::new(probes, None), self.probes())];
        if let (Some(page), Some(setup)) = (page, listen.setup(is_tls)) {
            // The setup of the dashboard is reported only for as long as its port exists.
            let port = Arc::downgrade(&page);
            let setups = move || port.upgrade().map(|_| vec![setup.clone()]);
            self.system().setups().add(setups);
            let access = listen.access(is_tls);
            let router = self.page(listen.hosts, access, token);
            listeners.push((Connections::new(page, acceptor), router));
            task::detach_on(runtime.get().handle(), self.clone().keep_history());
        }

        // This task runs the health checks periodically, so that the age of a problem does not
        // depend on requests.
        task::detach_on(runtime.get().handle(), self.clone().time_problems());
        let thread = thread::Builder::new().name("operate".into());
        thread.spawn(move || runtime.get().block_on(run(listeners, stopped)))?;

        match server.page {
            Some(page) => {
                let scheme = if is_tls { "https" } else { "http" };
                tracing::info!(probes = %server.probes, "the dashboard is at {scheme}://{page}/")
            }
            None => tracing::info!(probes = %server.probes, "serving probes and metrics"),
        }
        Ok(server)
    }

    /// Runs the health checks, so that the age of a problem does not depend on requests.
    async fn time_problems(self) {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            let operate = self.clone();
            // A check that panics also fails the probes, which report it.
            let _ = task::spawn_blocking(move || operate.ready_by_itself()).await;
        }
    }

    /// Returns the routes of the dashboard listener. With a `token`, the API requires it.
    fn page(&self, hosts: Vec<String>, access: Access, token: Option<Token>) -> Router {
        let refusals = actions::Refusals::new(self.system());
        let mut api = page::api(self).merge(actions::routes(self, access, refusals.clone()));
        if let Some(token) = token {
            api = api.route_layer(from_fn_with_state((token, refusals), guard::require_token));
        }
        let routes = self.probes().merge(page::assets()).merge(api);
        routes.layer(from_fn_with_state(HostNames(hosts.into()), guard::guard))
    }

    /// Returns `/livez`, `/startupz`, `/readyz` and `/metrics` for your own axum application.
    ///
    /// The application's runtime serves these routes, so they do not respond while all its worker
    /// threads are blocked.
    pub fn probes_router(&self) -> Router {
        self.probes()
    }

    /// Returns a read-only dashboard for your own axum application.
    ///
    /// Mount it with `.nest("/operate/", operate.page_router([]))`. It accepts the loopback host
    /// names and those in `hosts`. It shows actor names and error messages to every client, so put
    /// it behind your authentication. To allow actions, use
    /// [`page_router_for`](Self::page_router_for).
    pub fn page_router(&self, hosts: impl IntoIterator<Item = String>) -> Router {
        self.embedded_page(hosts.into_iter().collect(), Access::ReadOnly)
    }

    /// Returns a dashboard like [`page_router`](Self::page_router) that also allows actions.
    ///
    /// `who` returns the name of the user from the request's headers, for example from your
    /// application's session cookie. It returns `None` if the user may not run actions.
    pub fn page_router_for(
        &self,
        hosts: impl IntoIterator<Item = String>,
        who: impl Fn(&HeaderMap) -> Option<String> + Send + Sync + 'static,
    ) -> Router {
        self.embedded_page(hosts.into_iter().collect(), Access::Asked(Arc::new(who)))
    }

    fn embedded_page(&self, hosts: Vec<String>, access: Access) -> Router {
        task::detach_on(&self.shared.runtime, self.clone().keep_history());
        let hosts = hosts.iter().map(|host| host.to_ascii_lowercase());
        self.page(hosts.collect(), access, None)
    }
}

/// Returns the token in the file for this port, which it keeps in place while the runtime runs.
/// If that file cannot be written, it logs why and returns `None`.
fn generated_token(port: &Port, runtime: &Runtime) -> Option<Token> {
    let file = token_file::path(port.address().port());
    let text = match token_file::read_or_write(&file, token_file::generate) {
        Ok(text) => text,
        Err(error) => {
            tracing::error!(
                "the dashboard is closed, because its token cannot be written to {}: {error}; set \
                 TREEWARDEN_TOKEN or TREEWARDEN_TOKEN_FILE",
                file.display()
            );
            return None;
        }
    };
    tracing::info!(
        "the dashboard's token is in {}; `treewarden dashboard --at {}` prints a link with it",
        file.display(),
        port.address().port()
    );

    // The operating system removes such files when they are old, or when their user logs out.
    let token = Token::new(&text);
    task::detach_on(runtime.handle(), async move {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            // The next round tries again.
            let _ = token_file::read_or_write(&file, || Ok(text.clone()));
        }
    });
    Some(token)
}

/// The server's runtime. Unlike a plain [`Runtime`], it may be dropped in an async context.
struct ServerRuntime(Option<Runtime>);

impl ServerRuntime {
    fn new() -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .max_blocking_threads(4)
            .thread_name("operate-reads")
            .build()?;
        Ok(Self(Some(runtime)))
    }

    fn get(&self) -> &Runtime {
        self.0.as_ref().expect("only `drop` takes it")
    }

    fn bind(&self, addr: SocketAddr, what: &str, setting: &str) -> io::Result<Arc<Port>> {
        let _entered = self.get().enter();
        Port::bind(addr).map(Arc::new).map_err(|error| {
            let text = format!(
                "cannot listen at {addr} for {what}: {error}; choose another address with {setting}"
            );
            io::Error::new(error.kind(), text)
        })
    }
}

impl Drop for ServerRuntime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

async fn run(listeners: Vec<(Connections, Router)>, stopped: watch::Receiver<()>) {
    let until_stopped = || {
        let mut stopped = stopped.clone();
        async move {
            // This fails when the last `Server` is dropped, which must not stop the server.
            if stopped.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    };
    let servers = listeners.into_iter().map(|(connections, router)| {
        let router = router.layer(map_request(connections::protect));
        let service = router.into_make_service_with_connect_info::<Slot>();
        let server = axum::serve(connections, service).with_graceful_shutdown(until_stopped());
        server.into_future()
    });
    let deadline = async {
        until_stopped().await;
        tokio::time::sleep(DRAIN_TIMEOUT).await;
    };
    tokio::select! {
        _ = futures_util::future::join_all(servers) => {}
        () = deadline => {}
    }
}

/// A handle to a running server. Dropping it does not stop the server.
#[derive(Clone)]
pub struct Server {
    probes: SocketAddr,
    page: Option<SocketAddr>,
    ports: Vec<Weak<Port>>,
    stop: watch::Sender<()>,
}

impl Server {
    /// Returns the address of the probes and metrics.
    pub fn probes_addr(&self) -> SocketAddr {
        self.probes
    }

    /// Returns the address of the dashboard, unless it is disabled.
    pub fn page_addr(&self) -> Option<SocketAddr> {
        self.page
    }

    /// Closes the server's ports, and waits up to two seconds for responses in progress.
    pub async fn stop(&self) {
        self.begin_stop();
        self.stop.closed().await;
    }

    /// Closes the ports immediately. The server's thread exits once its connections have drained.
    fn begin_stop(&self) {
        for port in self.ports.iter().filter_map(Weak::upgrade) {
            port.close();
        }
        self.stop.send_replace(());
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server")
            .field("probes", &self.probes)
            .field("page", &self.page)
            .finish()
    }
}
