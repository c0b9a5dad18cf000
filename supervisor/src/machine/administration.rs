//! Administration calls that change and inspect the children at run time. The errors match OTP's.

use std::time::Duration;

use super::supervisor::Activity;
use super::{
    AdminError, Answer, CallId, Child, ChildInfo, ChildKey, ChildSpec, Machine, Reason, Request,
    Restart, Status, Strategy, Target,
};

impl<H, R: Reason> Machine<H, R> {
    /// Handles a call while the supervisor is idle. A call that starts or stops a child becomes the
    /// supervisor's activity, and gets its reply when the child has started or exited.
    pub(super) fn handle_request(&mut self, call: CallId, request: Request<H>, now: Duration) {
        match request {
            Request::StartChild { spec, handle } => match self.admit(*spec, handle) {
                Ok(child) => {
                    self.place_before_users(child);

                    // A failed start removes the child again. After a failed `RestartChild`, the
                    // child stays.
                    self.activity = Activity::StartForCall {
                        call,
                        child,
                        before: None,
                    };
                    self.start(child, now);
                }
                Err(error) => self.reply(call, Err(error)),
            },
            Request::TerminateChild(target) => match self.find(&target) {
                Ok(child) => self.terminate_for_call(call, child, now),
                // A dynamic child that no longer exists has already been terminated.
                Err(AdminError::NotFound) if self.is_dynamic() => {
                    self.reply(call, Ok(Answer::Done))
                }
                Err(error) => self.reply(call, Err(error)),
            },
            Request::TerminateAlone(child) => {
                let status = self.children.get(child).map(|child| child.status());
                if status == Some(Status::Restarting) && self.takes_siblings(child) {
                    return self.reply(call, Err(AdminError::Restarting));
                }
                self.handle_request(call, Request::TerminateChild(Target::Key(child)), now);
            }
            Request::ReplaceChild(child) => match self.find_without_instance(&Target::Key(child)) {
                Ok(child) => self.start_for_call(call, child, now),
                Err(AdminError::Running) if self.is_finished_with(child) => {
                    self.reply(call, Err(AdminError::ShuttingDown))
                }
                Err(AdminError::Running) => self.replace_for_call(call, child, now),
                Err(error) => self.reply(call, Err(error)),
            },
            Request::RestartChild(target) => match self.find_without_instance(&target) {
                Ok(child) => self.start_for_call(call, child, now),
                Err(error) => self.reply(call, Err(error)),
            },
            Request::DeleteChild(target) => {
                let result = self.find_without_instance(&target).map(|child| {
                    self.remove_child(child);
                    Answer::Done
                });
                self.reply(call, result);
            }

            Request::WhichChildren => {
                let children = self
                    .children
                    .iter_in_start_order()
                    .map(|(key, child)| ChildInfo {
                        id: child.spec.id.clone(),
                        key,
                        status: child.status(),
                        role: child.spec.role,
                    });
                let children = Answer::Children(children.collect());
                self.reply(call, Ok(children));
            }
            Request::CountChildren => {
                let counts = self.children.counts();
                self.reply(call, Ok(Answer::Counts(counts)));
            }
        }
    }

    /// Starts a child that has no instance, because of a call.
    pub(super) fn start_for_call(&mut self, call: CallId, child: ChildKey, now: Duration) {
        self.activity = Activity::StartForCall {
            call,
            child,
            before: self.children.get(child).map(|child| child.status()),
        };

        // Assume that the caller of a manual restart has fixed the cause of the failures.
        if let Some(child) = self.visit(child) {
            child.forget_failures();
        }
        self.lift_exclusion(child);
        self.start(child, now);
    }

    /// Returns whether every child is running.
    pub(crate) fn all_run(&self) -> bool {
        self.children.all_run()
    }

    /// Returns the permanent children that stay stopped until a call starts them. It leaves out
    /// those that have declined their start, and those that a shutdown or an abort has stopped.
    pub(crate) fn stopped_permanent_children(&self) -> impl Iterator<Item = &Child<H, R>> {
        // These activities have yet to start some of the stopped children.
        let is_starting = matches!(
            self.activity,
            Activity::NotBegun | Activity::StartAll { .. }
        );
        let is_serving = !is_starting && self.stop_cause().is_none();

        let children = self.children.iter_in_start_order();
        children.filter_map(move |(key, child)| {
            let is_stopped = is_serving && child.status() == Status::Stopped;
            let is_intended = child.spec.restart != Restart::Permanent
                || child.has_declined
                || self.is_excluded(key)
                || self.is_finished_with(key);
            (is_stopped && !is_intended).then_some(child)
        })
    }

    fn is_dynamic(&self) -> bool {
        self.flags.strategy == Strategy::Dynamic
    }

    pub(super) fn admit(&mut self, spec: ChildSpec, handle: H) -> Result<ChildKey, AdminError<R>> {
        spec.check(self.flags.auto_shutdown)
            .and_then(|()| spec.check_needs(|id| self.children.by_id(id).is_some()))
            .map_err(AdminError::Invalid)?;
        if let Some(present) = self.children.by_id(&spec.id) {
            let status = self.visit(present).map(|child| child.status());
            return Err(match status {
                Some(Status::Stopped | Status::AwaitingGroup | Status::Restarting) | None => {
                    AdminError::AlreadyPresent
                }
                Some(_) => AdminError::AlreadyStarted(present),
            });
        }
        if self
            .flags
            .children_max
            .is_some_and(|most| self.children.len() >= most)
        {
            return Err(AdminError::MaxChildren);
        }
        // The only remaining error is a full table, at `u32::MAX` children.
        self.children
            .push(spec, handle)
            .ok_or(AdminError::MaxChildren)
    }

    fn find(&mut self, target: &Target) -> Result<ChildKey, AdminError<R>> {
        match target {
            Target::Id(_) if self.is_dynamic() => Err(AdminError::Dynamic),
            Target::Id(id) => self.children.by_id(id).ok_or(AdminError::NotFound),
            Target::Key(key) => self.visit(*key).map(|_| *key).ok_or(AdminError::NotFound),
        }
    }

    /// Finds the child to restart or delete. It must be neither running nor about to restart.
    fn find_without_instance(&mut self, target: &Target) -> Result<ChildKey, AdminError<R>> {
        if self.is_dynamic() {
            return Err(AdminError::Dynamic);
        }
        let key = self.find(target)?;
        match self.visit(key).map(|child| child.status()) {
            None => Err(AdminError::NotFound),
            // This is intake that a shutdown has stopped. Its factory may have been dropped.
            Some(Status::Stopped) if self.is_finished_with(key) => Err(AdminError::ShuttingDown),
            Some(Status::Stopped | Status::AwaitingGroup) => Ok(key),
            Some(Status::Restarting) => Err(AdminError::Restarting),
            Some(Status::Starting | Status::Running | Status::Stopping | Status::Ended) => {
                Err(AdminError::Running)
            }
        }
    }
}
