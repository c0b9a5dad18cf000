//! A server in one call (feature `server`): an accept loop that is intake, and a one-shot future
//! for each connection.

use std::future::{Future, poll_fn};
use std::io::{self, ErrorKind};
use std::panic::Location;
use std::pin::pin;
use std::sync::{Arc, Mutex, Weak};
use std::task::Poll;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Dispatcher;
use treewarden_runtime::plumbing::Contained;

use super::kind::{Recipe, SpawnedKind, Stops};
use super::once::{self, Setting};
use super::serving::ListenerShare;
use super::{Outcome, Serving, Spawned};
use crate::child::{TaskContext, TaskFuture};
use crate::driver::SupervisorCell;
use crate::driver::core::Core;
use crate::spec::Child;
use crate::tree::Tree;

/// The delay after a failed accept. It does not grow, because file descriptors are available again
/// as soon as any connection closes.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// A source of connections for [`Tree::serve`].
///
/// It is implemented for tokio's `TcpListener` and `UnixListener`, and for the receiver of a
/// channel. Perform a TLS handshake in the handler, where it delays no other connection.
pub trait Listener: Send + 'static {
    /// The value that the handler receives.
    type Connection: Send + 'static;

    /// Waits for the next connection. Returns `None` if there will be no more.
    ///
    /// The future is dropped when the server stops or its supervisor has become full, so it must be
    /// cancel safe.
    ///
    /// # Errors
    ///
    /// The server logs an error, and calls this method again after 50 ms.
    fn accept(&mut self) -> impl Future<Output = io::Result<Option<Self::Connection>>> + Send;
}

impl Listener for TcpListener {
    type Connection = TcpStream;

    async fn accept(&mut self) -> io::Result<Option<TcpStream>> {
        let (socket, _) = TcpListener::accept(self).await?;
        Ok(Some(socket))
    }
}

#[cfg(unix)]
impl Listener for tokio::net::UnixListener {
    type Connection = tokio::net::UnixStream;

    async fn accept(&mut self) -> io::Result<Option<Self::Connection>> {
        let (socket, _) = tokio::net::UnixListener::accept(self).await?;
        Ok(Some(socket))
    }
}

/// Like a socket's backlog, the values that are still queued when the server stops are dropped.
impl<T: Send + 'static> Listener for mpsc::Receiver<T> {
    type Connection = T;

    async fn accept(&mut self) -> io::Result<Option<T>> {
        Ok(self.recv().await)
    }
}

impl Tree {
    /// Accepts connections from `listener`, and runs `handler` for each of them (feature `server`).
    /// This is the usual way to serve connections. It returns immediately.
    ///
    /// ```
    /// use tokio::net::{TcpListener, TcpStream};
    /// # use treewarden_runtime::{Failure, System};
    /// # use treewarden_supervisor::Supervisor;
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    ///
    /// let listener = TcpListener::bind("127.0.0.1:0").await?;
    /// let address = listener.local_addr()?;
    /// let tree = Supervisor::one_for_one("app").start(&System::new("demo")).await?;
    /// tree.serve("greeter", listener, |socket, _stop| async move {
    ///     socket.writable().await?;
    ///     socket.try_write(b"!")
    /// });
    ///
    /// let client = TcpStream::connect(address).await?;
    /// assert_eq!(client.peek(&mut [0; 8]).await?, 1);
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// - **Each connection** is a [one-shot future](Self::spawn_once) named `name-connection`. Its
    ///   error or panic is logged, and has no other effect.
    /// - **While the supervisor is [full](crate::Supervisor::children_max)**, the server accepts
    ///   nothing, so clients wait in the socket's backlog. That limit also counts the server and
    ///   the other children. Servers that wait take turns. By default, there is no limit.
    /// - **When an accept fails**, for example for lack of file descriptors, the server logs the
    ///   error and tries again after 50 ms.
    /// - **When the tree shuts down**, the server stops first, and closes the listener. The token
    ///   of each handler is cancelled, so that an idle connection can return. The connections have
    ///   five seconds, or the time that [`Spawned::shutdown`] sets. Then the other children stop.
    /// - **When only the server is stopped**, the connections have the same time.
    ///   [`terminate_child`](Self::terminate_child) and a [plan](crate::ShutdownPlan::child) wait for
    ///   them, so a handler must not await the stop of its own server.
    /// - **When the listener has no more connections**, the handle resolves. The server stays in
    ///   the tree until its open connections have ended, so that they can still be stopped.
    /// - **In a group restart**, the connections are dropped, and the listener stays open.
    ///
    /// A server does not remove the file of a Unix socket, and failing accepts do not affect readiness.
    ///
    /// A restart of the supervisor itself restores only its listed children, so use
    /// [`Child::server`] below the root.
    #[track_caller]
    #[doc(alias = "accept", alias = "ranch")]
    pub fn serve<L, F, Fut>(&self, name: impl Into<Arc<str>>, listener: L, handler: F) -> Spawned
    where
        L: Listener,
        F: FnMut(L::Connection, CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let name = name.into();
        let recipe = Server::new(&name, listener, handler).recipe(self.cell.myself.clone(), None);
        self.spawn_task(name, recipe).intake()
    }
}

impl Child {
    /// Creates a child from the arguments of [`Tree::serve`] (feature `server`). Use it below the
    /// root, where a restart of the supervisor must restore the server. Otherwise, use
    /// [`Tree::serve`].
    ///
    /// The listener stays open while the child or its supervisors restart, and after
    /// [`Tree::terminate_child`]. A [plan](crate::ShutdownPlan::child) closes it.
    /// [`shutdown`](Self::shutdown) sets the time of the connections, and a named
    /// [`dispatcher`](Self::dispatcher) runs them.
    #[track_caller]
    pub fn server<L, F, Fut>(id: impl Into<Arc<str>>, listener: L, handler: F) -> Self
    where
        L: Listener,
        F: FnMut(L::Connection, CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let id = id.into();
        let server = Server::new(&id, listener, handler);
        let mut child = Self::placed(id, move |context, site| {
            let runtime = match &context.options.dispatcher {
                // An unknown name fails the start of the accept loop.
                named @ Dispatcher::Dispatcher(_) => context.system.runtime(named).ok(),
                _ => None,
            };
            let recipe = server.clone().recipe(site.supervisor(), runtime);
            Ok(SpawnedKind::build(
                context,
                site,
                recipe,
                Arc::default(),
                None,
            ))
        });
        child.options.is_server = true;
        child.supervised_as_spawned(Stops::ByToken).intake()
    }
}

type Handler<C> = dyn FnMut(C, CancellationToken) -> TaskFuture + Send;

/// Keeps a listener open until it is emptied.
type Share<L> = Mutex<Option<Arc<tokio::sync::Mutex<L>>>>;

/// One of the children that were built from a server.
struct ServerCopy<L: Listener> {
    server: Arc<Server<L>>,
    share: Share<L>,
}

impl<L: Listener> ListenerShare for ServerCopy<L> {
    fn release(&self, path: &Arc<str>) {
        for share in [&self.share, &self.server.reserve] {
            // The listener's destructor is the user's code.
            let listener = share.locked().take();
            drop(Contained::new(listener, path.clone()));
        }
    }
}

/// The parts of a server that outlive the incarnations of its accept loop.
struct Server<L: Listener> {
    listener: Weak<tokio::sync::Mutex<L>>,
    /// Keeps the listener open for the children that have yet to be built.
    reserve: Share<L>,
    handler: Arc<Mutex<Handler<L::Connection>>>,
    connection_name: String,
    created_at: &'static Location<'static>,
}

impl<L: Listener> Server<L> {
    #[track_caller]
    fn new<F, Fut>(name: &str, listener: L, mut handler: F) -> Arc<Self>
    where
        F: FnMut(L::Connection, CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let handler = move |connection, stop| -> TaskFuture {
            let handling = handler(connection, stop);
            Box::pin(futures_util::FutureExt::map(handling, Outcome::into_result))
        };
        let listener = Arc::new(tokio::sync::Mutex::new(listener));
        Arc::new(Server {
            listener: Arc::downgrade(&listener),
            reserve: Mutex::new(Some(listener)),
            handler: Arc::new(Mutex::new(handler)),
            connection_name: format!("{name}-connection"),
            created_at: Location::caller(),
        })
    }

    /// Without a `runtime`, the connections run on that of the supervisor's one-shot futures.
    fn recipe(
        self: Arc<Self>,
        supervisor: Weak<SupervisorCell>,
        runtime: Option<Handle>,
    ) -> Recipe {
        let copy = Arc::new(ServerCopy {
            share: Mutex::new(self.listener.upgrade()),
            server: self,
        });
        let share: Weak<ServerCopy<L>> = Arc::downgrade(&copy);

        let mut recipe = Recipe::new(Stops::ByToken, move |cx| {
            let server = copy.server.clone();
            server.run(cx, supervisor.clone(), runtime.clone())
        });
        recipe.serving = Some(Arc::new(Serving::new(share)));
        recipe
    }

    /// Accepts connections until the child is stopped or the listener has no more.
    async fn run(
        self: Arc<Self>,
        cx: TaskContext,
        supervisor: Weak<SupervisorCell>,
        runtime: Option<Handle>,
    ) {
        let Some(cell) = supervisor.upgrade() else {
            return;
        };
        let runtime = runtime.as_ref().unwrap_or(&cell.work_runtime);
        let Some(listener) = self.listener.upgrade() else {
            let path = &**cx.path();
            tracing::warn!(
                path,
                "{path} accepts no connections: a shutdown plan has closed its listener"
            );
            return;
        };

        // The connections are asked to return when this loop is stopped, killed or crashes.
        let stop_all = CancellationToken::new();
        let guard = stop_all.clone().drop_guard();

        loop {
            let accepted = tokio::select! {
                biased;
                () = cx.cancelled() => return,
                accepted = accept(&listener, &cell, cx.path()) => accepted,
            };
            let Some(connection) = accepted else {
                // The end of the listener is no reason to interrupt its connections.
                guard.disarm();
                return;
            };

            // The handler is called in the connection's task, so that its panic ends only that task.
            let handler = self.handler.clone();
            let stop = stop_all.child_token();
            let token = stop.clone();
            let begin = move || {
                let handler = handler;
                (handler.locked())(connection, stop)
            };
            let future = Box::pin(async move { begin().await });
            self.start_connection(&cx, &cell, runtime, future, token)
                .await;
        }
    }

    /// Starts an accepted connection. Another thread may have taken its slot in the meantime. It
    /// then waits for the next slot, or exceeds the limit at a shutdown, but it is never refused.
    async fn start_connection(
        &self,
        cx: &TaskContext,
        cell: &Arc<SupervisorCell>,
        runtime: &Handle,
        future: TaskFuture,
        token: CancellationToken,
    ) {
        loop {
            {
                let core = cell.core.locked();
                if !core.is_full() || cx.is_cancelled() {
                    let mut setting = setting_of(&core, cell, cx.path()).unwrap_or_default();
                    setting.token = Some(token);
                    let name = self.connection_name.clone().into();
                    once::start(
                        cell,
                        core,
                        runtime,
                        name,
                        future,
                        Some(setting),
                        self.created_at,
                    );
                    return;
                }
            }
            tokio::select! {
                biased;
                () = cx.cancelled() => {}
                () = vacancy(cell, cx.path()) => {}
            }
        }
    }
}

/// Returns the shutdown setting that the server at `path` passes on to its connections.
fn setting_of(core: &Core, cell: &SupervisorCell, path: &str) -> Option<Setting> {
    let name = path.strip_prefix(&*cell.path)?.strip_prefix('/')?;
    let server = core.machine.child(core.key_of(name)?)?;
    let control = server.handle().kind.spawned()?;
    Some(Setting {
        shutdown: server.spec().shutdown,
        server: Some(control.clone()),
        connection: control
            .serving
            .get()
            .map(|serving| serving.open_connection()),
        token: None,
    })
}

/// Waits for a free slot, and then for a connection. It retries after every error.
///
/// Returns `None` if the listener has no more connections.
async fn accept<L: Listener>(
    listener: &tokio::sync::Mutex<L>,
    cell: &SupervisorCell,
    path: &str,
) -> Option<L::Connection> {
    loop {
        vacancy(cell, path).await;

        // Another copy of this child may share the listener, and must get it while this one is full.
        let accepting = async { listener.lock().await.accept().await };
        let Some(accepted) = unless_full(cell, accepting).await else {
            continue;
        };
        let error = match accepted {
            Ok(connection) => return connection,
            Err(error) => error,
        };

        // A client that has given up in the backlog must not delay those behind it.
        if matches!(
            error.kind(),
            ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset
        ) {
            // The yield keeps a listener that fails at once from monopolizing its thread.
            tokio::task::yield_now().await;
            continue;
        }

        if cell.log.repeats().admit(path, "failed to accept") {
            tracing::warn!(
                path,
                "{path} failed to accept a connection: {error}; retrying in {ACCEPT_PAUSE:?}"
            );
        }
        tokio::time::sleep(ACCEPT_PAUSE).await;
    }
}

/// Runs `accepting`, but drops it and returns `None` if the supervisor is full when it is woken.
/// Another child may take the last slot during the wait for a client.
async fn unless_full<T>(cell: &SupervisorCell, accepting: impl Future<Output = T>) -> Option<T> {
    let mut accepting = pin!(accepting);
    poll_fn(|cx| {
        if cell.core.locked().is_full() {
            return Poll::Ready(None);
        }
        accepting.as_mut().poll(cx).map(Some)
    })
    .await
}

/// Waits until the supervisor has a free slot.
async fn vacancy(cell: &SupervisorCell, path: &str) {
    if !cell.core.locked().is_full() {
        return;
    }
    if cell.log.repeats().admit(path, "waited for a free slot") {
        tracing::warn!(
            path,
            "{path} waits for a free slot: its supervisor has as many children as children_max allows"
        );
    }

    // If all waiting servers were woken, the scheduler would pick the same winner each time.
    let _turn = cell.vacancy_turn.lock().await;
    poll_fn(|cx| {
        let mut core = cell.core.locked();
        if !core.is_full() {
            return Poll::Ready(());
        }
        core.waiting_servers.push(cx.waker().clone());
        Poll::Pending
    })
    .await;
}
