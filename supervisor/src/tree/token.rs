//! Integration with tokio-util's `CancellationToken` (feature `cancellation`). A task can pass a
//! token to code that is unaware of supervisors, and an application's token can shut down a tree.

use tokio_util::sync::CancellationToken;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::Tree;
use crate::child::TaskContext;
use crate::events::report::ShutdownReport;
use crate::machine::ExitCause;

impl TaskContext {
    /// Returns a token that is cancelled when the task should stop or has failed; see
    /// [`cancelled`](Self::cancelled).
    ///
    /// The first call spawns a small task, which exits once it has cancelled the tokens. You can
    /// create any number of tokens, for example one for each connection.
    ///
    /// ```
    /// use treewarden_supervisor::Child;
    /// # async fn serve(_: tokio_util::sync::CancellationToken) -> std::io::Result<()> { Ok(()) }
    ///
    /// let child = Child::task("http", |cx| serve(cx.cancellation_token()));
    /// ```
    #[must_use]
    #[cfg(feature = "cancellation")]
    pub fn cancellation_token(&self) -> CancellationToken {
        // Return child tokens, so that cancelling one does not affect the others.
        let all = self.token().get_or_init(|| {
            let all = CancellationToken::new();
            let commands = self.stop_receiver();
            let cancelled = all.clone();
            task::detach(async move {
                commands.cancelled().await;
                cancelled.cancel();
            });
            all
        });
        all.child_token()
    }
}

impl Tree {
    /// Cancels `token` as soon as this supervisor begins to stop, for any reason.
    ///
    /// The program thus learns at once that its tree gives up. The futures that watch the token
    /// have then been asked to return, so the supervisor gives all futures their shutdown time.
    /// Without this call, a supervisor that gives up drops those that lack the tree's token.
    ///
    /// A token cannot be reset, so call this on a root, which is never restarted.
    ///
    /// ```
    /// # use tokio_util::sync::CancellationToken;
    /// # use treewarden_runtime::{Failure, System};
    /// # use treewarden_supervisor::Supervisor;
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let token = CancellationToken::new();
    /// let tree = Supervisor::one_for_one("app").start(&System::new("demo")).await?;
    /// tree.cancel_on_stop(token.clone());
    /// tree.spawn_once("connection", token.cancelled_owned());
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "cancellation")]
    pub fn cancel_on_stop(&self, token: CancellationToken) {
        let guard = token.drop_guard();
        // The lock keeps a stop from beginning between the check and the push.
        let core = self.cell.core.locked();
        if core.is_running() && core.machine.stop_cause().is_none() {
            self.cell.token_guards.locked().push(Box::new(guard));
        }
    }

    /// Shuts the tree down when `token` is cancelled, and resolves when the tree has exited for any
    /// reason. Returns `None` if the token was not the reason.
    ///
    /// ```
    /// # use tokio_util::sync::CancellationToken;
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::Supervisor;
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let app = CancellationToken::new();
    /// let tree = Supervisor::one_for_one("app").start(&System::new("demo")).await?;
    /// let ended = tokio::spawn({
    ///     let tree = tree.clone();
    ///     let app = app.child_token();
    ///     async move { tree.shutdown_when(&app).await }
    /// });
    /// app.cancel();
    /// assert!(ended.await?.is_some_and(|report| report.is_clean()));
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "cancellation")]
    pub async fn shutdown_when(&self, token: &CancellationToken) -> Option<ShutdownReport> {
        tokio::select! {
            biased;
            _ = self.wait() => return None,
            () = token.cancelled() => {}
        }

        // With `cancel_on_stop`, the tree itself cancels the token when it ends on its own.
        let ends_on_its_own = !matches!(
            self.cell.core.locked().machine.stop_cause(),
            None | Some(ExitCause::Shutdown)
        );
        let report = self.shutdown().await;
        (!ends_on_its_own).then_some(report)
    }
}
