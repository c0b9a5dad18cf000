//! Cuts, delays or throttles the traffic between this node and others. This uses the node's gate,
//! which exists only if the program has configured one.

use crate::{
    effect::Plan,
    order::{LinkEffect, Way},
};

/// Without the feature `cluster` there are no links.
#[cfg(not(feature = "cluster"))]
#[derive(Default)]
pub(crate) struct Links(());

#[cfg(not(feature = "cluster"))]
impl Links {
    pub(crate) fn plan(&self, _: &str, _: Way, _: LinkEffect) -> Result<Plan, String> {
        Err("this program was built without the feature `cluster`".into())
    }
}

#[cfg(feature = "cluster")]
pub(crate) use gated::Links;

#[cfg(feature = "cluster")]
mod gated {
    use std::{
        net::SocketAddr,
        sync::{Arc, Mutex},
        time::Duration,
    };

    use treewarden_base::sync::MutexExt;
    use treewarden_cluster::{
        Node,
        transport::{Direction, Gate, Impairment},
    };

    use super::{LinkEffect, Plan, Way};
    use crate::effect::Effect;

    type Members = dyn Fn() -> Vec<(String, Vec<SocketAddr>)> + Send + Sync;

    /// The gate of this process's node, and the members that it connects to.
    #[derive(Clone, Default)]
    pub(crate) struct Links(Arc<Shared>);

    #[derive(Default)]
    struct Shared {
        gate: Gate,
        members: Mutex<Option<Arc<Members>>>,
        /// The impairments of each fault, kept separately so that faults can end independently.
        wanted: Mutex<Vec<Wish>>,
    }

    #[derive(Clone, Copy, PartialEq)]
    struct Wish {
        fault: u64,
        addr: SocketAddr,
        direction: Direction,
        impairment: Impairment,
    }

    impl Links {
        pub(crate) fn gate(&self) -> Gate {
            self.0.gate.clone()
        }

        pub(crate) fn set_node(&self, node: &Node) {
            *self.0.members.locked() = Some(Arc::new(node.whereabouts()));
        }

        /// Plans a fault on the links to `member`, or to all other members if it is `*`. The
        /// addresses are resolved here, so the fault misses a member that joins or moves later.
        pub(crate) fn plan(
            &self,
            member: &str,
            way: Way,
            effect: LinkEffect,
        ) -> Result<Plan, String> {
            let members = self.0.members.locked().clone();
            let members = members.ok_or(
                "no node can be cut off: give its settings to `Chaos::gated` before it starts, and the node to `Chaos::node`",
            )?;

            let all = members();
            let names: Vec<_> = all.iter().map(|(name, _)| name.clone()).collect();
            let selected = all
                .into_iter()
                .filter(|(name, _)| member == "*" || name == member);
            let addrs: Vec<SocketAddr> = selected.flat_map(|(_, addrs)| addrs).collect();
            if addrs.is_empty() {
                let known = match names.len() {
                    0 => "there is none".into(),
                    _ => names.join(", "),
                };
                return Err(format!("there is no other member {member:?}; {known}"));
            }

            let (text, impairment) = described(effect);
            let whom = match member {
                "*" => format!("all others ({})", names.join(", ")),
                _ => member.into(),
            };
            let directions: &[Direction] = match way {
                Way::Both => &[Direction::In, Direction::Out],
                Way::In => &[Direction::In],
                Way::Out => &[Direction::Out],
            };
            let links = self.clone();
            let path = match member {
                "*" => "node".into(),
                _ => format!("member/{member}"),
            };

            // The closure runs only when the fault starts. Dropping its `ActiveFault` ends the fault.
            Ok(Plan::new(path, format!("{text} {whom}"), move |counter| {
                // The gate holds one impairment for each address and direction. Each fault
                // therefore records its wishes under its own number, and `apply` combines them.
                let fault = links.next();
                let wishes = addrs.iter().flat_map(|addr| {
                    directions.iter().map(|direction| Wish {
                        fault,
                        addr: *addr,
                        direction: *direction,
                        impairment,
                    })
                });
                links.0.wanted.locked().extend(wishes);
                links.apply(&addrs);

                // The impairment itself counts as the effect, whether or not any traffic follows.
                counter.note();
                Ok(Box::new(ActiveFault {
                    links,
                    fault,
                    addrs,
                }))
            }))
        }

        fn next(&self) -> u64 {
            let wanted = self.0.wanted.locked();
            wanted.iter().map(|wish| wish.fault).max().unwrap_or(0) + 1
        }

        /// Applies the combined impairments of all faults to the gate.
        fn apply(&self, addrs: &[SocketAddr]) {
            let wanted = self.0.wanted.locked();
            for addr in addrs {
                for direction in [Direction::In, Direction::Out] {
                    let wishes = wanted.iter();
                    let wishes =
                        wishes.filter(|wish| wish.addr == *addr && wish.direction == direction);
                    let all = wishes.fold(Impairment::default(), |all, wish| {
                        together(all, wish.impairment)
                    });
                    self.0.gate.impair(*addr, direction, all);
                }
            }
        }
    }

    fn described(effect: LinkEffect) -> (&'static str, Impairment) {
        let nothing = Impairment::default();
        match effect {
            LinkEffect::Cut => (
                "cuts this node off from",
                Impairment {
                    is_cut: true,
                    ..nothing
                },
            ),
            LinkEffect::Lag(delay) => ("delays traffic to", Impairment { delay, ..nothing }),
            LinkEffect::Throttle(rate) => (
                "throttles links to",
                Impairment {
                    bytes_per_second: Some(rate),
                    ..nothing
                },
            ),
        }
    }

    fn together(one: Impairment, other: Impairment) -> Impairment {
        let rates = [one.bytes_per_second, other.bytes_per_second];
        Impairment {
            is_cut: one.is_cut || other.is_cut,
            delay: Duration::saturating_add(one.delay, other.delay),
            bytes_per_second: rates.into_iter().flatten().min(),
        }
    }

    struct ActiveFault {
        links: Links,
        fault: u64,
        addrs: Vec<SocketAddr>,
    }

    impl Effect for ActiveFault {}

    impl Drop for ActiveFault {
        fn drop(&mut self) {
            let is_other = |wish: &Wish| wish.fault != self.fault;
            self.links.0.wanted.locked().retain(is_other);
            self.links.apply(&self.addrs);
        }
    }
}
