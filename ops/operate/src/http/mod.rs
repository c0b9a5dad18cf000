//! Two listeners, served by a thread with a runtime of its own: so probes are answered while all workers are busy.
//!
//! | listener | who reaches it | has |
//! |---|---|---|
//! | probes | kubelet, load balancers, Prometheus | `/livez`, `/startupz`, `/readyz`, `/metrics`: no names of actors, no texts of errors |
//! | page | people on this machine, or through a tunnel | the same, the page and its data |
//!
//! | file | subject |
//! |---|---|
//! | `connections` | a bounded number, and none that is silent for ever |
//! | `wire` | TCP, or TLS |
//! | `probes` | health and metrics |
//! | `guard` | who may see the page |

mod connections;
mod guard;
mod probes;
mod wire;

#[cfg(feature = "tls")]
use std::path::PathBuf;
use std::{
    fmt, io,
    net::{Ipv4Addr, SocketAddr, TcpListener},
    sync::Arc,
    thread,
    time::Duration,
};

use axum::{Router, http::HeaderMap, middleware::from_fn_with_state};
use tokio::sync::watch;
use treewarden_runtime::System;
use treewarden_supervisor::{Child, Shutdown};

use self::{connections::Connections, guard::Hosts, wire::Acceptor};
use crate::{
    Operate,
    actions::{self, Access, TOKEN_MIN, Token},
    page,
};

/// How long answers that have begun may take when a server is stopped.
const FAREWELL: Duration = Duration::from_secs(2);

/// Where to listen. Made from an address, for the probes: the page is then on `127.0.0.1`, at the next port.
///
/// ```
/// use std::net::SocketAddr;
/// use treewarden_operate::Listen;
///
/// let probes: SocketAddr = "0.0.0.0:9464".parse().unwrap();
/// let listen = Listen::from(probes).page("127.0.0.1:8080".parse().unwrap());
/// # let _ = listen;
/// ```
#[derive(Clone, Debug)]
pub struct Listen {
    probes: SocketAddr,
    page: Option<SocketAddr>,
    hosts: Vec<String>,
    token: Option<Token>,
    is_read_only: bool,
    /// The files with the certificate and the key of the page.
    #[cfg(feature = "tls")]
    tls: Option<(PathBuf, PathBuf)>,
}

impl From<SocketAddr> for Listen {
    fn from(probes: SocketAddr) -> Self {
        // The system chooses both, or none.
        let port = match probes.port() {
            0 => 0,
            port => port.checked_add(1).unwrap_or(port - 1),
        };
        Self {
            probes,
            page: Some((Ipv4Addr::LOCALHOST, port).into()),
            hosts: Vec::new(),
            token: None,
            is_read_only: false,
            #[cfg(feature = "tls")]
            tls: None,
        }
    }
}

impl Listen {
    /// Serves the page elsewhere. Everybody who reaches that address sees names of actors and texts of errors, so keep it on loopback, and use
    /// `ssh -L` or `kubectl port-forward`.
    pub fn page(mut self, addr: SocketAddr) -> Self {
        self.page = Some(addr);
        self
    }

    /// Serves no page.
    pub fn no_page(mut self) -> Self {
        self.page = None;
        self
    }

    /// The page is also asked for by this name, for example behind a proxy: `ops.example.com`, without a port. `localhost`, `127.0.0.1` and
    /// `[::1]` always work, and every other name is refused.
    pub fn host(mut self, name: impl Into<String>) -> Self {
        self.hosts.push(name.into().to_ascii_lowercase());
        self
    }

    /// Whoever comes through a proxy on this machine may act as well, with this token and over TLS. At least 16 characters; without it, only
    /// those act who reach this machine's own address.
    ///
    /// The proxy has to send `X-Forwarded-Proto` and `X-Forwarded-For`, as most do.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(Token::new(&token.into()));
        self
    }

    /// Serves the page over TLS, with the certificate and the key in these PEM files: then whoever has the [token](Self::token) may also act from other
    /// machines. The certificate has the name under which people ask for the page, which is one of the [hosts](Self::host). The files are read once.
    ///
    /// ```no_run
    /// # use std::net::SocketAddr;
    /// # use treewarden_operate::Listen;
    /// # let probes: SocketAddr = "0.0.0.0:9464".parse().unwrap();
    /// let listen = Listen::from(probes)
    ///     .page("0.0.0.0:9465".parse().unwrap())
    ///     .host("ops.example.com")
    ///     .tls("certs/ops.pem", "certs/ops-key.pem")
    ///     .token(std::env::var("OPS_TOKEN").unwrap());
    /// # let _ = listen;
    /// ```
    #[cfg(feature = "tls")]
    pub fn tls(mut self, certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        self.tls = Some((certificate.into(), key.into()));
        self
    }

    #[cfg(feature = "tls")]
    fn acceptor(&self) -> io::Result<Option<Acceptor>> {
        use treewarden_base::tls::{Identity, server};
        let Some((certificate, key)) = &self.tls else {
            return Ok(None);
        };
        let config = server(Identity { certificate, key }).map_err(|error| {
            let text = format!("cannot {error}; correct the files of `Listen::tls`");
            io::Error::new(io::ErrorKind::InvalidInput, text)
        })?;
        Ok(Some(Arc::new(config).into()))
    }

    #[cfg(not(feature = "tls"))]
    fn acceptor(&self) -> io::Result<Option<Acceptor>> {
        Ok(None)
    }

    /// The page only shows: nobody restarts, stops or changes anything through it.
    pub fn read_only(mut self) -> Self {
        self.is_read_only = true;
        self
    }

    fn access(&self, is_tls: bool) -> io::Result<Access> {
        if self.token.as_ref().is_some_and(Token::is_short) {
            let text =
                format!("the token of `Listen::token` has to have at least {TOKEN_MIN} characters");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, text));
        }
        let is_local = |addr: SocketAddr| addr.ip().to_canonical().is_loopback();
        let is_local = self.page.is_some_and(is_local);
        Ok(match &self.token {
            _ if self.is_read_only => Access::Nobody,
            token if is_local => Access::Local(token.clone()),
            Some(token) if is_tls => Access::Remote(token.clone()),
            _ => Access::Open,
        })
    }
}

/// Shows a system: probes and metrics at this address, and a page for people on loopback, at the next port.
///
/// Call it before the first tree is started, so that the events of the start are kept as well. It serves until the process ends, or the
/// [`Server`] is stopped; dropping that stops nothing.
///
/// # Errors
///
/// If an address cannot be listened at; the error names it. Nothing is left running.
///
/// # Panics
///
/// Outside a tokio runtime.
pub fn serve(system: &System, listen: impl Into<Listen>) -> io::Result<Server> {
    Operate::attach(system).serve(listen)
}

/// The same as a child of a tree: it listens as long as the child runs. Put it first, so that it is there while the others stop.
pub fn child(listen: impl Into<Listen>) -> Child {
    let listen = listen.into();
    let child = Child::task("operate", move |cx| {
        let listen = listen.clone();
        async move {
            let server = serve(cx.system(), listen)?;
            cx.ready();
            cx.cancelled().await;
            server.stop().await;
            io::Result::Ok(())
        }
    });
    child.shutdown(Shutdown::Timeout(2 * FAREWELL))
}

impl Operate {
    /// See [`serve`](fn@serve).
    ///
    /// # Errors
    ///
    /// If an address cannot be listened at; the error names it. Nothing is left running.
    pub fn serve(&self, listen: impl Into<Listen>) -> io::Result<Server> {
        let listen = listen.into();
        let acceptor = listen.acceptor()?;
        let is_tls = acceptor.is_some();
        let access = listen.access(is_tls)?;
        let Listen {
            probes,
            page,
            hosts,
            ..
        } = listen;
        let probes = bind(probes, "probes and metrics", "`serve`")?;
        let page = page.map(|addr| bind(addr, "the page", "`Listen::page`"));
        let page = page.transpose()?;
        let (stop, stopped) = watch::channel(());
        let server = Server {
            probes: probes.local_addr()?,
            page: page.as_ref().map(TcpListener::local_addr).transpose()?,
            stop,
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .max_blocking_threads(4)
            .thread_name("operate-reads")
            .build()?;
        let mut listeners = vec![(probes, None, self.probes())];
        listeners.extend(page.map(|page| (page, acceptor, self.page(hosts, access))));
        thread::Builder::new()
            .name("operate".into())
            .spawn(move || {
                runtime.block_on(run(listeners, stopped));
                runtime.shutdown_timeout(FAREWELL);
            })?;
        match server.page {
            Some(page) => {
                let scheme = if is_tls { "https" } else { "http" };
                tracing::info!(probes = %server.probes, "see this system at {scheme}://{page}/")
            }
            None => tracing::info!(probes = %server.probes, "probes and metrics are served"),
        }
        Ok(server)
    }
}

impl Operate {
    /// The routes for people: the page, its data, and all routes for machines.
    pub(crate) fn page(&self, hosts: Vec<String>, access: Access) -> Router {
        let hosts = Hosts(hosts.into());
        let guarded = from_fn_with_state(hosts, guard::guard);
        let page = page::routes(self).merge(actions::routes(self, access));
        self.probes().merge(page).layer(guarded)
    }
}

impl Operate {
    /// The routes for machines, for an axum application that you have: `/livez`, `/startupz`, `/readyz` and `/metrics`. They are answered by the
    /// runtime of that application, so not while all its workers are blocked.
    pub fn probes_router(&self) -> Router {
        self.probes()
    }

    /// The page and its data, for an axum application that you have: `.nest("/operate/", operate.page_router([]))`. It is
    /// served under the names of this machine and those that are given, and shows names of actors and texts of errors to everybody who gets
    /// there: ask who they are before. It only shows: see [`page_router_for`](Self::page_router_for).
    pub fn page_router(&self, hosts: impl IntoIterator<Item = String>) -> Router {
        let hosts = hosts.into_iter().map(|host| host.to_ascii_lowercase());
        self.page(hosts.collect(), Access::Nobody)
    }

    /// The same, and people can act on it. `who` tells from the head of a request who sends it, by the session or token that your application has
    /// for its users; `None`: somebody who may not act.
    pub fn page_router_for(
        &self,
        hosts: impl IntoIterator<Item = String>,
        who: impl Fn(&HeaderMap) -> Option<String> + Send + Sync + 'static,
    ) -> Router {
        let hosts = hosts.into_iter().map(|host| host.to_ascii_lowercase());
        self.page(hosts.collect(), Access::Asked(Arc::new(who)))
    }
}

fn bind(addr: SocketAddr, what: &str, setting: &str) -> io::Result<TcpListener> {
    let bound = TcpListener::bind(addr).and_then(|listener| {
        listener.set_nonblocking(true)?;
        Ok(listener)
    });
    bound.map_err(|error| {
        let text = format!(
            "cannot listen at {addr} for {what}: {error}; choose another address with {setting}"
        );
        io::Error::new(error.kind(), text)
    })
}

async fn run(
    listeners: Vec<(TcpListener, Option<Acceptor>, Router)>,
    stopped: watch::Receiver<()>,
) {
    let mut servers = Vec::new();
    for (listener, acceptor, router) in listeners {
        let Ok(listener) = tokio::net::TcpListener::from_std(listener) else {
            continue; // Only without a runtime for I/O.
        };
        let mut stopped = stopped.clone();
        let server = axum::serve(Connections::new(listener, acceptor), router)
            .with_graceful_shutdown(async move {
                // Fails when the last handle is gone; then it serves as long as the process lives.
                if stopped.changed().await.is_err() {
                    std::future::pending::<()>().await;
                }
            });
        servers.push(tokio::spawn(async move { server.await }));
    }
    let mut stopped = stopped;
    if stopped.changed().await.is_err() {
        std::future::pending::<()>().await;
    }
    let all = async {
        for server in servers {
            let _ = server.await;
        }
    };
    let _ = tokio::time::timeout(FAREWELL, all).await;
}

/// A running server. Dropping it stops nothing.
#[derive(Clone)]
pub struct Server {
    probes: SocketAddr,
    page: Option<SocketAddr>,
    stop: watch::Sender<()>,
}

impl Server {
    /// Where probes and metrics are.
    pub fn probes_addr(&self) -> SocketAddr {
        self.probes
    }

    /// Where the page is, if there is one.
    pub fn page_addr(&self) -> Option<SocketAddr> {
        self.page
    }

    /// Stops it. Resolves when the addresses are free again: answers that have begun have two seconds.
    pub async fn stop(&self) {
        self.stop.send_replace(());
        self.stop.closed().await;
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
