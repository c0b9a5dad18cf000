//! Operator actions on a running system, such as taking a node out of service, resizing a pool or
//! opening a breaker.
//!
//! Like [metrics](crate::monitoring::metric), actions are collected on demand, and nothing runs in between. The
//! user interface must show an action's effect, ask for confirmation and record the operator, as
//! `treewarden-operate` does. This module does not check authorization.

use std::{
    fmt,
    future::Future,
    pin::Pin,
    sync::{Arc, Mutex},
};

use treewarden_base::env::Home;
use treewarden_base::sync::MutexExt;

use crate::failure::Failure;

/// The future of an action, which resolves to a description of the result.
pub type Acting = Pin<Box<dyn Future<Output = Result<String, Failure>> + Send>>;

type Act = dyn Fn(ActionOrder) -> Acting + Send + Sync;

/// An operator's request to run an action.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ActionOrder {
    /// The operator's name, for the event log.
    pub by: String,
    /// The value entered for [`Action::input`]. It is empty if the action takes none.
    pub value: String,
}

impl ActionOrder {
    /// Creates a request from the operator `who`, without a value.
    pub fn by(who: impl Into<String>) -> Self {
        Self {
            by: who.into(),
            value: String::new(),
        }
    }

    /// Sets the value.
    pub fn value(mut self, value: impl Into<String>) -> Self {
        self.value = value.into();
        self
    }

    /// Parses the value as an integer between two bounds.
    ///
    /// # Errors
    ///
    /// Fails if the value is not an integer or is out of bounds. The error names both bounds.
    pub fn number(&self, min: u64, max: u64) -> Result<u64, Failure> {
        let number = self.value.trim().parse::<u64>().ok();
        number
            .filter(|number| (min..=max).contains(number))
            .ok_or_else(|| {
                let value = &self.value;
                Failure::msg(format!(
                    "the value is {value:?}; it has to be a whole number from {min} to {max}"
                ))
            })
    }
}

/// A value that an action needs.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActionInput {
    /// A description of the value and its bounds, such as `workers, from 1 to 64`.
    pub label: String,
    /// The current value.
    pub now: String,
    /// Whether the value may be empty; see [`Action::optional_input`].
    pub is_optional: bool,
}

/// An operator action that is currently available for one component of a system.
#[derive(Clone)]
#[non_exhaustive]
pub struct Action {
    /// The target, named as in [events](crate::SystemEvent::path): the path of a child, `node`,
    /// `member/b`, `breaker/card provider`.
    pub path: Arc<str>,
    /// The one-word name of the action, such as `resize`.
    pub verb: &'static str,
    /// A sentence that tells the confirming operator what the action will and will not do.
    pub effect: String,
    /// The value that it needs.
    pub input: Option<ActionInput>,
    /// Whether only programs use the action; see [`for_programs`](Self::for_programs).
    pub is_for_programs: bool,
    /// Whether the action changes nothing; see [`read_only`](Self::read_only).
    pub is_read_only: bool,
    /// Whether the action can lose data or end a service; see [`destructive`](Self::destructive).
    pub is_destructive: bool,
    act: Arc<Act>,
    home: Home,
}

impl Action {
    /// Creates an action.
    ///
    /// The future of `act` may be dropped before it completes, so it should spawn a task for work
    /// that must not be interrupted.
    pub fn new<F>(
        path: impl Into<Arc<str>>,
        verb: &'static str,
        effect: impl Into<String>,
        act: impl Fn(ActionOrder) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<String, Failure>> + Send + 'static,
    {
        Self {
            home: Home::default(),
            path: path.into(),
            verb,
            effect: effect.into(),
            input: None,
            is_for_programs: false,
            is_read_only: false,
            is_destructive: false,
            act: Arc::new(move |order| Box::pin(act(order))),
        }
    }

    /// Makes the action require a value.
    pub fn input(mut self, label: impl Into<String>, now: impl ToString) -> Self {
        self.input = Some(ActionInput {
            label: label.into(),
            now: now.to_string(),
            is_optional: false,
        });
        self
    }

    /// Lets the action take a value, which the operator may leave empty.
    pub fn optional_input(mut self, label: impl Into<String>) -> Self {
        self.input = Some(ActionInput {
            label: label.into(),
            now: String::new(),
            is_optional: true,
        });
        self
    }

    /// Marks the action as one that can lose data, end a service, or not be undone. The dashboard
    /// lists such actions apart from the others.
    pub fn destructive(mut self) -> Self {
        self.is_destructive = true;
        self
    }

    /// Marks the action as one that changes nothing, so that it runs without a confirmation.
    pub fn read_only(mut self) -> Self {
        self.is_read_only = true;
        self
    }

    /// Marks the action as one for other programs, such as a heartbeat. It is hidden from operators
    /// and is not logged. It must not need the system's runtime, which may be busy.
    pub fn for_programs(mut self) -> Self {
        self.is_for_programs = true;
        self
    }

    /// Runs the action, and returns a description of the result.
    ///
    /// # Errors
    ///
    /// Fails if the action fails or the value is invalid. The error includes the remedy.
    pub fn act(&self, order: ActionOrder) -> Acting {
        let acting = self.home.call(|| (self.act)(order));
        self.home
            .run(acting, || Err(Failure::msg("the node has stopped")))
    }
}

impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Action({} {})", self.verb, self.path)
    }
}

type Offer = dyn Fn() -> Option<Vec<Action>> + Send + Sync;

/// The operator actions that the components of one [`System`](crate::System) have registered.
#[derive(Default)]
pub struct Actions {
    offers: Mutex<Vec<Arc<Offer>>>,
    home: Home,
}

impl Actions {
    /// Registers a source of actions. It is removed permanently when `offer` returns `None`.
    ///
    /// `offer` must not block, and should hold only a weak reference to its subject.
    pub fn add(&self, offer: impl Fn() -> Option<Vec<Action>> + Send + Sync + 'static) {
        self.offers.locked().push(Arc::new(offer));
    }

    /// Returns all available actions, in the order of their registration.
    pub fn all(&self) -> Vec<Action> {
        // Call the sources outside the lock, because they are foreign code.
        let offers = self.offers.locked().clone();
        let mut actions = Vec::new();
        let mut over = Vec::new();
        for offer in offers {
            match self.home.call(&*offer) {
                Some(offered) => actions.extend(offered),
                None => over.push(offer),
            }
        }
        super::unregister(&self.offers, &over, |offer| offer);
        actions
    }
}

impl fmt::Debug for Actions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn action_receives_its_value_and_is_removed_with_its_subject() {
        let actions = Actions::default();
        let workers = Arc::new(3);
        let weak = Arc::downgrade(&workers);
        actions.add(move || {
            let now = weak.upgrade()?;
            let act = async |order: ActionOrder| {
                let number = order.number(1, 8)?;
                Ok(format!("{} wants {number}", order.by))
            };
            let resize = Action::new("/pool", "resize", "changes the number of workers", act);
            Some(vec![resize.input("workers, from 1 to 8", now)])
        });
        let [resize] = &actions.all()[..] else {
            panic!("one is offered");
        };
        assert_eq!(resize.input.as_ref().map(|input| &*input.now), Some("3"));
        let said = resize.act(ActionOrder::by("eve").value(" 4 ")).await;
        assert_eq!(said.expect("it is in its bounds"), "eve wants 4");
        let error = resize.act(ActionOrder::by("eve").value("9")).await;
        let error = error.expect_err("it is beyond a bound").to_string();
        assert!(error.contains("from 1 to 8"), "{error}");
        drop(workers);
        assert!(actions.all().is_empty());
        assert!(actions.offers.locked().is_empty());
    }
}
