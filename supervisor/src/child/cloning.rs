//! [`cloning`], which lets a factory give away the handles that it has captured.
//!
//! A constructor cannot accept such a closure directly. The closure is only `FnOnce`, and a clone of
//! an `FnMut` factory would forget its state at each start. No bound selects between the two, and
//! `AsyncFnMut` cannot require a future that is `Send`. The bounds of the constructors name `cloning`
//! in a comment instead, because the compiler quotes that line in its error.

/// Makes a factory from a closure that uses up what it has captured, such as an async closure or one
/// with an `async move` block. Each call runs a new clone of the closure.
///
/// The result fits every constructor whose factory has up to two parameters, including those of
/// pools, keyed sets and singletons. A change to a captured value does not reach the next call.
///
/// If the closure calls a method on a parameter, write the parameter's type, as in
/// `async move |cx: TaskContext|`.
///
/// # Examples
///
/// ```
/// # use std::sync::Arc;
/// # use treewarden_runtime::{Actor, Context, Failure};
/// use treewarden_supervisor::{Child, cloning};
///
/// struct Greeter {
///     greeting: Arc<str>,
/// }
/// # impl Actor for Greeter {
/// #     type Msg = ();
/// #     type Error = Failure;
/// #     async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
/// # }
///
/// let greeting: Arc<str> = "hello".into();
/// let child = Child::actor("greeter", cloning(async move |_| Ok(Greeter { greeting })));
/// ```
pub fn cloning<Parameters, F: CloneFactory<Parameters>>(factory: F) -> F::Factory {
    factory.into_factory()
}

/// A closure that [`cloning`] accepts. `Parameters` is the tuple of its parameter types.
#[diagnostic::on_unimplemented(
    message = "`cloning` needs a closure with up to two parameters that is `Clone`, `Send` and `Sync`",
    note = "share a captured value that is not `Clone` in an `Arc`",
    note = "for an actor that starts only once, use `Tree::start_actor` or `Child::instance`"
)]
pub trait CloneFactory<Parameters> {
    /// A boxed `Fn` with the signature of the closure.
    type Factory;

    #[doc(hidden)]
    fn into_factory(self) -> Self::Factory;
}

macro_rules! with_parameters {
    ($($name:ident: $type:ident),*) => {
        #[diagnostic::do_not_recommend]
        impl<F, Output, $($type),*> CloneFactory<($($type,)*)> for F
        where
            F: FnOnce($($type),*) -> Output + Clone + Send + Sync + 'static,
        {
            type Factory = Box<dyn Fn($($type),*) -> Output + Send + Sync>;

            fn into_factory(self) -> Self::Factory {
                Box::new(move |$($name),*| self.clone()($($name),*))
            }
        }
    };
}

with_parameters!();
with_parameters!(first: A);
with_parameters!(first: A, second: B);
