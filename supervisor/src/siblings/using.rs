//! Constructors for the kinds of children that receive dependencies.

use std::fmt;
use std::future::{Future, ready};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Actor, Failure, Init};

use super::Siblings;
use crate::child::{BlockingContext, Style, TaskContext, TaskFuture};
use crate::spec::Child;

/// A builder for a child with dependencies, whose methods select the kind of child. See
/// [`Child::using`].
#[derive(Clone)]
#[must_use = "call a method such as `actor` or `task` to create the child"]
pub struct Using<S> {
    siblings: Arc<S>,
}

impl<S> Using<S> {
    pub(super) fn new(siblings: S) -> Self {
        Using {
            siblings: Arc::new(siblings),
        }
    }

    /// Like [`Child::actor`], but the factory receives the dependencies.
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, ActorRef, Context, Failure};
    /// # use treewarden_supervisor::Child;
    /// struct Api {
    ///     store: ActorRef<String>,
    /// }
    /// # impl Actor for Api {
    /// #     type Msg = String;
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, line: String, _: &mut Context<Self>) -> Result<(), Failure> {
    /// #         Ok(self.store.tell(line).await?)
    /// #     }
    /// # }
    ///
    /// let child = Child::using("store").actor("api", |_, store| async { Ok(Api { store }) });
    /// ```
    #[track_caller]
    pub fn actor<Given, A, F, Fut>(self, id: impl Into<Arc<str>>, factory: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        A: Actor,
        F: FnMut(Init<A::Msg>, Given) -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        // The child can be built more than once, and all its copies share the `FnMut` factory.
        let factory = Arc::new(Mutex::new(factory));
        let paths = self.siblings.paths();
        let mut child = Child::placed(id, move |context, place| {
            // This runs when the supervisor builds the child, and checks the dependencies only if
            // the whole tree is being built. `find` resolves them at each start.
            let used = place.found_at_start::<S, Given>(&self.siblings, &context)?;
            let factory = factory.clone();
            Child::host_actor::<A, _, _>(context, move |init| {
                // The factory returns the user's error type, so fail the start through the failure
                // handle instead.
                let instance = match used.find() {
                    Ok(given) => Some((factory.locked())(init, given)),
                    Err(failure) => {
                        init.failure_handle().fail(failure);
                        None
                    }
                };

                async move {
                    match instance {
                        Some(instance) => instance.await.map(Some),
                        // The start has been failed above, so no actor is created.
                        None => Ok(None),
                    }
                }
            })
        });

        // This makes the mailbox settings of the external configuration apply to the child.
        child.options.has_mailbox = true;
        with_uses(child, paths)
    }

    /// Like [`Child::task`], but the factory receives the dependencies. Use it for a loop that
    /// needs references to its siblings, and that can fail or has a cleanup.
    #[track_caller]
    pub fn task<Given, F, Fut, E>(self, id: impl Into<Arc<str>>, factory: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        F: FnMut(TaskContext, Given) -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<Failure>,
    {
        self.styled_task(id.into(), Style::Task, factory)
    }

    #[track_caller]
    fn styled_task<Given, F, Fut, E>(self, id: Arc<str>, style: Style, factory: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        F: FnMut(TaskContext, Given) -> Fut + Send + 'static,
        Fut: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<Failure>,
    {
        let factory = Arc::new(Mutex::new(factory));
        let paths = self.siblings.paths();
        let child = Child::placed(id, move |context, place| {
            // As for an actor, `find` resolves the dependencies at each start.
            let used = place.found_at_start::<S, Given>(&self.siblings, &context)?;
            let factory = factory.clone();
            let start = move |context| -> TaskFuture {
                match used.find() {
                    Ok(given) => {
                        let future = (factory.locked())(context, given);
                        Box::pin(async move { future.await.map_err(Failure::passed_on) })
                    }
                    Err(failure) => Box::pin(ready(Err(failure))),
                }
            };
            Ok(Child::host_task(context, style, start))
        });
        with_uses(child, paths)
    }

    /// Like [`Child::future`], but the factory receives the dependencies. Use it for a loop that
    /// needs references to its siblings, and that has neither a result nor a cleanup.
    #[track_caller]
    pub fn future<Given, F, Fut>(self, id: impl Into<Arc<str>>, mut factory: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        F: FnMut(Given) -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = ()> + Send + 'static,
    {
        self.styled_task(id.into(), Style::WrappedFuture, move |cx, given| {
            // As for `Child::future`, a panic in the factory is a crash, and not a failed start.
            let made = catch_unwind(AssertUnwindSafe(|| factory(given)));
            cx.ready();
            let future = made.unwrap_or_else(|payload| resume_unwind(payload));
            async move {
                tokio::select! {
                    biased;
                    () = cx.cancelled() => {}
                    () = future => cx.note_finished(),
                }
                Ok::<(), Failure>(())
            }
        })
    }

    /// Like [`Child::blocking`], but the function receives the dependencies.
    #[track_caller]
    pub fn blocking<Given, F, E>(self, id: impl Into<Arc<str>>, function: F) -> Child
    where
        S: Siblings<Given>,
        Given: 'static,
        F: Fn(&BlockingContext, Given) -> Result<(), E> + Send + Sync + 'static,
        E: Into<Failure>,
    {
        let function = Arc::new(function);
        let paths = self.siblings.paths();
        let child = Child::placed(id, move |context, place| {
            // As for an actor, `find` resolves the dependencies at each start.
            let used = place.found_at_start::<S, Given>(&self.siblings, &context)?;
            let function = function.clone();
            Ok(Child::host_blocking(context, move |cx| {
                function(cx, used.find()?).map_err(Failure::passed_on)
            }))
        });
        with_uses(child, paths)
    }
}

fn with_uses(mut child: Child, paths: Vec<Arc<str>>) -> Child {
    child.spec.extras_mut().uses = paths;
    child
}

impl<S> fmt::Debug for Using<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Using").finish_non_exhaustive()
    }
}
