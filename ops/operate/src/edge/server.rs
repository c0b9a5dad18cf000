//! An HTTP server as a child of a tree.
//!
//! Each incarnation binds the address in its own task, because a listener that outlived it would
//! accept connections that get no response. Each also has its own edge, whose shutdown is final.

use std::{convert::Infallible, fmt, io, sync::Arc, time::Duration};

use axum::Router;
use futures_util::future::BoxFuture;
use tokio::net::ToSocketAddrs;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Shutdown, Siblings, TaskContext};

use super::{Edge, EdgeListener, clients::descriptor_share, leave::Stage, tracking::Tracking};

/// How long requests may continue after the drain timeout.
pub(super) const LAST_ANSWERS: Duration = Duration::from_secs(10);

impl Edge {
    /// Sets how long a client of a [`child`](Self::child) may take to send the headers of a
    /// request, from their first byte. The default is 30 seconds.
    #[must_use]
    pub fn header_timeout(mut self, timeout: Duration) -> Self {
        self.limits.header_timeout = timeout;
        self
    }

    /// Sets how long a [`child`](Self::child) waits for a client to start a request, to continue
    /// its body, or to read the response. The default is 75 seconds.
    ///
    /// It must be longer than a proxy keeps an idle connection. It does not limit handlers, or
    /// quiet streams and WebSockets. In HTTP/2, a stalled upload fails without its connection.
    #[must_use]
    pub fn idle_timeout(mut self, timeout: Duration) -> Self {
        self.limits.idle_timeout = timeout;
        self
    }

    /// Limits the open connections of a [`child`](Self::child). The default is half of the
    /// process's limit on file descriptors.
    ///
    /// At the limit, the server closes the connections that have waited longest for their clients.
    /// If there are none, new connections wait in the operating system's backlog.
    #[must_use]
    pub fn connections_max(mut self, connections: usize) -> Self {
        self.limits.connections_max = Some(connections.max(1));
        self
    }

    /// Returns a child that runs an axum server.
    ///
    /// `routes` builds the router for each incarnation, and can look up actors that started
    /// earlier. Add the child last, so that it [shuts down](Self::leave) first, while its
    /// dependencies still run. Its [`shutdown`](Child::shutdown) timeout allows for that. During a
    /// restart, `/readyz` returns 503. If the child is killed, its port and its connections close
    /// immediately. Routes can extract the client's address as `ConnectInfo<SocketAddr>`.
    ///
    /// ```no_run
    /// # async fn run(system: treewarden_runtime::System) -> Result<(), treewarden_runtime::Failure> {
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// use axum::{Router, routing::get};
    /// use treewarden_operate::Operate;
    ///
    /// let edge = Operate::attach(&system).edge("shop");
    /// let http = edge.child("http", "0.0.0.0:8080", async |_cx| {
    ///     Ok(Router::new().route("/", get(async || "hello")))
    /// });
    /// let tree = Supervisor::one_for_one("shop").child(http).start(&system).await?;
    /// // At SIGTERM:
    /// tree.shutdown().await;
    /// # Ok(()) }
    /// ```
    pub fn child<A, F, Fut>(&self, id: impl Into<Arc<str>>, address: A, routes: F) -> Child
    where
        A: ToSocketAddrs + fmt::Display + Clone + Send + Sync + 'static,
        F: Fn(TaskContext) -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<Router, Failure>> + Send + 'static,
    {
        let edge = self.of_child();
        let child = Child::task(id, move |cx| {
            let routes = routes(cx.clone());
            serve(cx, edge.clone(), address.clone(), routes)
        });
        self.with_time_to_leave(child)
    }

    /// Creates a server that depends on siblings, which are named as for [`Child::using`].
    ///
    /// The siblings are passed to `routes`. A wrong name or type fails the start of the tree before
    /// any child has started.
    ///
    /// ```no_run
    /// # use treewarden_runtime::{Actor, ActorRef, Context, Failure, System};
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # struct Visits;
    /// # impl Actor for Visits {
    /// #     type Msg = ();
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, _: (), _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
    /// # }
    /// # async fn run(system: System) -> Result<(), Failure> {
    /// use axum::{Router, extract::State, routing::get};
    /// use treewarden_operate::Operate;
    ///
    /// async fn visit(State(visits): State<ActorRef<()>>) -> &'static str {
    ///     let _ = visits.try_tell(());
    ///     "hello"
    /// }
    ///
    /// let edge = Operate::attach(&system).edge("shop");
    /// let http = edge.using("visits").child("http", "0.0.0.0:8080", async |_cx, visits| {
    ///     Ok(Router::new().route("/", get(visit)).with_state(visits))
    /// });
    /// let visits = Child::actor("visits", |_| async { Ok(Visits) });
    /// let tree = Supervisor::one_for_one("shop").child(visits).child(http).start(&system).await?;
    /// # tree.shutdown().await;
    /// # Ok(()) }
    /// ```
    pub fn using<S>(&self, siblings: S) -> EdgeUsing<S> {
        EdgeUsing {
            edge: self.clone(),
            siblings,
        }
    }

    fn of_child(&self) -> Self {
        let mut edge = self.clone();
        edge.presence = Arc::new(self.presence.of_another());
        edge
    }

    fn with_time_to_leave(&self, child: Child) -> Child {
        child.shutdown(Shutdown::Timeout(self.leaves_within() + LAST_ANSWERS))
    }
}

/// An edge whose server depends on siblings; see [`Edge::using`].
#[derive(Clone, Debug)]
#[must_use = "a child does nothing until a supervisor starts it"]
pub struct EdgeUsing<S> {
    edge: Edge,
    siblings: S,
}

impl<S> EdgeUsing<S> {
    /// Returns a child like [`Edge::child`], and passes the siblings to `routes`.
    #[track_caller]
    pub fn child<Given, A, F, Fut>(self, id: impl Into<Arc<str>>, address: A, routes: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        A: ToSocketAddrs + fmt::Display + Clone + Send + Sync + 'static,
        F: Fn(TaskContext, Given) -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<Router, Failure>> + Send + 'static,
    {
        let edge = self.edge.of_child();
        let child = Child::using(self.siblings).task(id, move |cx, given| {
            let routes = routes(cx.clone(), given);
            serve(cx, edge.clone(), address.clone(), routes)
        });
        self.edge.with_time_to_leave(child)
    }
}

/// Ends the tasks that axum has spawned, which would outlive a child that is killed.
struct AbortOnDrop<'e>(&'e Edge);

impl Drop for AbortOnDrop<'_> {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn serve<A: ToSocketAddrs + fmt::Display>(
    cx: TaskContext,
    whole: Edge,
    address: A,
    routes: impl Future<Output = Result<Router, Failure>>,
) -> Result<(), Failure> {
    let routes = routes.await?;
    let edge = whole.again();
    let name = address.to_string();
    let port = edge.listen(address).await;
    let port = port.map_err(|error| {
        let text = format!("cannot listen on {name}: {error}");
        match error.kind() {
            // The address is invalid, so a restart cannot help.
            io::ErrorKind::InvalidInput => Failure::permanent(text),
            _ => Failure::msg(text),
        }
    })?;
    serve_on(&cx, &whole, &edge, port, routes).await
}

/// Serves `routes` until the shutdown of the child is complete. `whole` is the edge that the
/// program has configured, and `edge` is the copy for this incarnation.
///
/// This function is not generic, so that programs do not compile the server again.
fn serve_on<'a>(
    cx: &'a TaskContext,
    whole: &'a Edge,
    edge: &'a Edge,
    mut port: EdgeListener,
    routes: Router,
) -> BoxFuture<'a, Result<(), Failure>> {
    Box::pin(async move {
        // An earlier incarnation may have made the node unready when it stopped.
        edge.presence.mark_present();
        let _abort = AbortOnDrop(edge);
        if let Some(address) = edge.address() {
            tracing::info!(path = %cx.path(), %address, "serves HTTP");
        }
        cx.ready();

        port.connections_max = edge.limits.connections_max.unwrap_or_else(descriptor_share);
        let service = Tracking {
            // Without a state, axum would build each route again for every request.
            routes: routes.layer(edge.layer()).with_state(()),
            shared: edge.shared.clone(),
            idle_timeout: edge.limits.idle_timeout,
        };
        let server = axum::serve(port, service).with_graceful_shutdown(edge.left());

        // `leaving`, `closing` and `enforce_timeouts` never complete, so only the server ends the
        // `select!`.
        let leaving = async {
            cx.cancelled().await;
            // The program's `on_leave` callbacks are on the original edge, and not on the copy that
            // this incarnation uses.
            whole.tell_of_leaving();
            edge.leave().await;
            std::future::pending::<Infallible>().await
        };
        // An event stream whose client has stopped reading would otherwise delay the shutdown.
        let closing = async {
            edge.shared.clone().reached(Stage::Closes).await;
            edge.shared.clients.close_stalled_events().await
        };

        tokio::select! {
            served = server.into_future() => served?,
            never = edge.shared.clients.enforce_timeouts(&edge.limits) => match never {},
            never = leaving => match never {},
            never = closing => match never {},
        }
        Ok(())
    })
}
