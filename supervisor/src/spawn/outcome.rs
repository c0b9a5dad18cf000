//! The permitted output types of a spawned future.

use std::error::Error;

use treewarden_runtime::Failure;

/// The output of a [spawned](crate::Tree::spawn) future: `()`, `!` or a `Result`.
///
/// The error can be any type that converts into a `Box<dyn Error + Send + Sync>`, such as a
/// standard error, a string, [`Failure`], or the errors of `anyhow` and `eyre`.
#[diagnostic::on_unimplemented(
    message = "a spawned future cannot return `{Self}`",
    note = "it returns `()` or a `Result`, whose error says that it is to be restarted",
    note = "the error must be `Send` and `Sync`: replace `Box<dyn Error>` with `Box<dyn Error + Send + Sync>` or `Failure`"
)]
pub trait Outcome {
    #[doc(hidden)]
    fn into_result(self) -> Result<(), Failure>;
}

impl Outcome for () {
    fn into_result(self) -> Result<(), Failure> {
        Ok(())
    }
}

// Without this attribute, the compiler reports the bounds of `Into` instead of the notes above.
#[diagnostic::do_not_recommend]
impl<T, E: Into<Box<dyn Error + Send + Sync>>> Outcome for Result<T, E> {
    fn into_result(self) -> Result<(), Failure> {
        match self {
            Ok(_) => Ok(()),
            Err(error) => Err(Failure::passed_on_boxed(error.into())),
        }
    }
}

/// An infinite loop has the type `!`, which stable Rust can name only as a function's return type.
mod never {
    pub trait Returns {
        type Output;
    }

    impl<T> Returns for fn() -> T {
        type Output = T;
    }
}

impl Outcome for <fn() -> ! as never::Returns>::Output {
    fn into_result(self) -> Result<(), Failure> {
        self
    }
}
