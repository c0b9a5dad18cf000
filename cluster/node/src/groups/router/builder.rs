//! The builder and constructors of a [`GroupRouter`].

use std::sync::{Arc, Mutex};

use treewarden_runtime::{Ejection, Routing, plumbing::routing::Balancer};

use super::{GroupRouter, Inner, members::Members};
use crate::{groups::directory::ClusterGroups, remote::RemoteMessage};

/// A builder for a [`GroupRouter`], created by [`ClusterGroups::router_builder`].
#[derive(Clone, Debug)]
#[must_use = "a builder does nothing until `build` is called"]
pub struct GroupRouterBuilder {
    groups: ClusterGroups,
    group: String,
    routing: Routing,
    stays_in_zone: bool,
    ejection: Option<Ejection>,
    seed: Option<u64>,
}

impl GroupRouterBuilder {
    /// Temporarily ejects members that fail. By default, members are only [ejected
    /// manually](GroupRouter::eject), because a timeout can also indicate overload.
    ///
    /// An ask through the router counts as a failure if it ends with a timeout, a crash, a lost
    /// link, a dropped reply or a wrong message type. So does a failure that is
    /// [reported](GroupRouter::report). As for local routers, overload is not a failure; see
    /// [`Ejection`].
    ///
    /// The maximum ejected share refers to all members in all zones, including those on unreachable
    /// nodes. Each router decides from its own asks, and forgets a member that leaves the group.
    pub fn eject(mut self, ejection: Ejection) -> Self {
        self.ejection = Some(ejection);
        self
    }

    /// Ignores zones. By default, messages without a key stay in this node's zone while it has
    /// members that can accept them.
    pub fn over_all_zones(mut self) -> Self {
        self.stays_in_zone = false;
        self
    }

    /// Seeds the router's random choices, for tests. By default, each router has a different seed.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Creates the router. It tracks the members of the group.
    pub fn build<M: RemoteMessage>(self) -> GroupRouter<M> {
        let balancer = Balancer::new(self.routing, self.ejection, self.seed);
        let members = Members::new();
        GroupRouter {
            inner: Arc::new(Inner {
                groups: self.groups,
                group: self.group,
                balancer: balancer.stay_near(self.stays_in_zone),
                members: Mutex::new(members),
            }),
        }
    }
}

impl ClusterGroups {
    /// Creates a router with the default options. It tracks the members of `group`.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// # use treewarden_runtime::Routing;
    /// a.groups().join("counters", &a.system().spawn(Counter(1)))?;
    /// b.groups().join("counters", &b.system().spawn(Counter(2)))?;
    /// let router = a.groups().router("counters", Routing::RoundRobin);
    ///
    /// # until_group_has(&a, "counters", 2).await;
    /// // Once the update from `b` has reached `a`, the two members take turns.
    /// let first = router.ask(Msg::Total).await?;
    /// let second = router.ask(Msg::Total).await?;
    /// assert_eq!(first + second, 3);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn router<M: RemoteMessage>(&self, group: &str, routing: Routing) -> GroupRouter<M> {
        self.router_builder(group, routing).build()
    }

    /// Like [`router`](Self::router), but ignores zones.
    #[must_use]
    pub fn router_over_all_zones<M: RemoteMessage>(
        &self,
        group: &str,
        routing: Routing,
    ) -> GroupRouter<M> {
        let builder = self.router_builder(group, routing);
        builder.over_all_zones().build()
    }

    /// Returns a builder for a router over `group`. The message type is chosen by
    /// [`build`](GroupRouterBuilder::build).
    pub fn router_builder(&self, group: &str, routing: Routing) -> GroupRouterBuilder {
        GroupRouterBuilder {
            groups: self.clone(),
            group: group.to_owned(),
            routing,
            stays_in_zone: true,
            ejection: None,
            seed: None,
        }
    }
}
