//! One actor type for all small servers of the cluster crates.
//!
//! Each actor type compiles its own mailbox, run loop and channel. A [`Server`] boxes its handler
//! and its messages instead. The messages keep their own names and encodings on the wire.

use std::any::{Any, type_name};
use std::convert::Infallible;
use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;

use treewarden_runtime::{Actor, ActorRef, Context, System};

use crate::Node;
use crate::remote::{ExposeError, Links, RemoteMessage};

type Work = Pin<Box<dyn Future<Output = ()> + Send>>;
type Handler = Box<dyn FnMut(Request) -> Option<Work> + Send>;

/// Handles the messages of type `M` that other nodes send, one at a time.
pub struct Server<M>(Handler, PhantomData<fn(M)>);

impl<M: RemoteMessage> Server<M> {
    /// Creates a server whose handler does not wait.
    pub fn new(mut handle: impl FnMut(M) + Send + 'static) -> Self {
        let handler = move |request: Request| {
            handle(request.into_message());
            None
        };
        Self(Box::new(handler), PhantomData)
    }

    /// Creates a server that completes the future of each message before it takes the next.
    pub fn waiting(mut handle: impl FnMut(M) -> Work + Send + 'static) -> Self {
        let handler = move |request: Request| Some(handle(request.into_message()));
        Self(Box::new(handler), PhantomData)
    }

    /// Starts the server, and exposes it as `target` until the result is dropped. `name` is the
    /// name of its actor, as for [`spawn`](crate::internal::spawn).
    ///
    /// # Errors
    ///
    /// See [`ExposeError`].
    pub fn expose(
        self,
        node: &Arc<Node>,
        name: &str,
        target: &str,
    ) -> Result<Serving, ExposeError> {
        let actor = self.start(node.system(), node.links(), name, target)?;
        actor.leave_stop_to_owner();
        Ok(Serving {
            actor,
            node: node.clone(),
            target: target.to_owned(),
        })
    }

    /// Like [`expose`](Self::expose), until the returned actor stops.
    pub(crate) fn start(
        self,
        system: &System,
        links: &Links,
        name: &str,
        target: &str,
    ) -> Result<ActorRef<Request>, ExposeError> {
        let actor = spawn(system, name, self.0);
        if let Err(error) = links.expose_as::<M, Request>(target, &actor) {
            actor.kill();
            return Err(error);
        }
        Ok(actor)
    }
}

fn spawn(system: &System, name: &str, handler: Handler) -> ActorRef<Request> {
    crate::internal::spawn(system, name, ServerActor(handler))
}

/// An exposed server. Dropping it withdraws and kills the server.
#[derive(Debug)]
pub struct Serving {
    node: Arc<Node>,
    target: String,
    actor: ActorRef<Request>,
}

impl Drop for Serving {
    fn drop(&mut self) {
        self.node.withdraw(&self.target);
        self.actor.kill();
    }
}

/// A decoded message of any type.
pub(crate) struct Request {
    label: &'static str,
    message: Box<dyn Any + Send>,
}

impl Request {
    fn into_message<M: 'static>(self) -> M {
        match self.message.downcast() {
            Ok(message) => *message,
            Err(_) => unreachable!("a server is exposed for one message type"),
        }
    }
}

impl<M: RemoteMessage> From<M> for Request {
    fn from(message: M) -> Self {
        Self {
            label: type_name::<M>(),
            message: Box::new(message),
        }
    }
}

struct ServerActor(Handler);

impl Actor for ServerActor {
    type Msg = Request;
    type Error = Infallible;

    async fn handle(&mut self, request: Request, _: &mut Context<Self>) -> Result<(), Infallible> {
        if let Some(work) = (self.0)(request) {
            work.await;
        }
        Ok(())
    }

    fn label(request: &Request) -> &'static str {
        request.label
    }
}

impl<M> fmt::Debug for Server<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}
