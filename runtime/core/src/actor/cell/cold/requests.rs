//! The data of requests to an incarnation: a failure, a request to finish, and the cause of a stop.

use super::mark;
use crate::{
    actor::cell::{Core, command, finish, lifecycle::Input, moving::StopCause},
    failure::Failure,
};

impl Core {
    /// Requests that `incarnation` fails. A later incarnation that has started in the meantime is
    /// not affected. The caller must wake the run loop.
    pub(crate) fn request_failure(&self, incarnation: u64, failure: Failure) {
        // The replaced failure is dropped outside the lock, because its destructor is user code.
        let _before = {
            let mut cold = self.make_cold();
            let known = &mut cold.colder().failure;
            if known
                .as_ref()
                .is_some_and(|(newer, _)| *newer > incarnation)
            {
                return;
            }
            known.replace((incarnation, failure))
        };
        self.send_command(command::FAIL);
    }

    /// Returns whether a failure was requested for the current incarnation.
    pub(in crate::actor::cell) fn is_to_fail(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let colder = cold.colder.as_ref();
            let failure = colder.and_then(|colder| colder.failure.as_ref());
            failure.is_some_and(|(incarnation, _)| *incarnation == self.incarnation())
        })
    }

    /// Takes the pending failure, and returns it if it is meant for the current incarnation.
    pub(in crate::actor::cell) fn take_failure(&self) -> Option<Failure> {
        let (incarnation, failure) = self.cold()?.colder.as_mut()?.failure.take()?;
        (incarnation == self.incarnation()).then_some(failure)
    }

    /// Stores a request to finish in place of any earlier one. The caller must wake the run loop.
    pub(in crate::actor::cell) fn put_finish(&self, request: finish::Request) {
        let mut cold = self.make_cold();
        let earlier = cold.colder().finish.replace(Box::new(request));
        self.send_command(command::FINISH);

        // Dropping a request wakes its host, so that happens outside the lock.
        drop(cold);
        drop(earlier);
    }

    /// Lends the request to finish to the run loop, which must call `return_finish`.
    #[inline]
    pub(in crate::actor::cell) fn take_finish(&self) -> Option<Box<finish::Request>> {
        if self.commands() & command::FINISH == 0 {
            return None;
        }
        self.make_cold().colder().finish.take()
    }

    /// Keeps a request that is still `open`, unless a later one has arrived.
    pub(in crate::actor::cell) fn return_finish(&self, open: Option<Box<finish::Request>>) {
        let mut cold = self.make_cold();
        let finish = &mut cold.colder().finish;
        if finish.is_none() {
            *finish = open;
        }
        if finish.is_none() {
            self.take_commands(command::FINISH);
        }
    }

    /// Ends the requests to an incarnation that has exited, or has failed to start.
    pub(in crate::actor::cell) fn note_exit(&self) {
        self.no_longer_runs();

        // An address without this state has no host, and therefore no further incarnation.
        if self.is_marked(mark::MADE) {
            self.apply(Input::Exit);
            if self.take_finish().is_some() {
                self.return_finish(None);
            }
            self.wake_restart_group();
        }
    }

    pub(in crate::actor::cell) fn set_stop_cause(&self, cause: Option<StopCause>) {
        self.make_cold().colder().stop_cause = cause;
    }

    pub(in crate::actor::cell) fn stop_cause(&self) -> Option<StopCause> {
        let cause = self.cold()?.colder.as_ref()?.stop_cause;
        cause.filter(|_| self.lifecycle().is_shutdown)
    }
}
