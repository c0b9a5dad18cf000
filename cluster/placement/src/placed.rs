//! [`PlacedChildren`], a host's table of its children.

use treewarden_base::env::HashMap;
use treewarden_supervisor::ChildKey;

use super::kinds::Entered;

pub(super) struct Placed {
    pub(super) key: ChildKey,
    pub(super) actor: Entered,
    /// The controller that started it, and places it again when this node is lost.
    pub(super) controller: Option<String>,
}

/// The children by ID. A child can exit at any time, and stays in the table until the next sweep.
#[derive(Default)]
pub(super) struct PlacedChildren {
    by_id: HashMap<String, Placed>,
    /// The size of the table after the last sweep.
    swept_to: usize,
}

impl PlacedChildren {
    /// Returns the child with this ID, unless it has exited.
    pub(super) fn get(&self, id: &str) -> Option<&Placed> {
        self.by_id.get(id).filter(|child| !(child.actor.is_gone)())
    }

    pub(super) fn insert(&mut self, id: String, child: Placed) {
        // A sweep whenever the table has doubled has a constant cost for each child.
        if self.by_id.len() > 2 * self.swept_to {
            self.sweep();
        }
        self.by_id.insert(id, child);
    }

    /// Removes the child with this ID, and returns it unless it has exited.
    pub(super) fn remove(&mut self, id: &str) -> Option<Placed> {
        self.by_id
            .remove(id)
            .filter(|child| !(child.actor.is_gone)())
    }

    /// Removes the children that controllers have started, if `is_meant` returns `true` for the
    /// controller.
    pub(super) fn remove_items(&mut self, is_meant: &dyn Fn(&str) -> bool) -> Vec<Placed> {
        let is_item = |child: &Placed| child.controller.as_deref().is_some_and(is_meant);
        let items = self.by_id.extract_if(|_, child| is_item(child));
        items.map(|(_, child)| child).collect()
    }

    /// Returns the IDs of the children that controllers have started, if `is_meant` returns `true`
    /// for the controller and the ID.
    pub(super) fn ids_of_items(&self, is_meant: impl Fn(&str, &str) -> bool) -> Vec<String> {
        let items = self.by_id.iter().filter(|(id, child)| {
            let controller = child.controller.as_ref();
            controller.is_some_and(|controller| is_meant(controller, id))
        });
        items.map(|(id, _)| id.clone()).collect()
    }

    fn sweep(&mut self) {
        self.by_id.retain(|_, child| !(child.actor.is_gone)());
        self.swept_to = self.by_id.len();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use treewarden_cluster::groups::Address;
    use treewarden_cluster::membership::{BootUid, NodeId, NodeName};
    use treewarden_runtime::System;
    use treewarden_supervisor::{Child, Supervisor};

    use super::*;

    #[tokio::test]
    async fn each_start_checks_a_constant_number_of_children() {
        let tree = Supervisor::dynamic("host").start(&System::new("a")).await;
        let idle = Child::future("idle", std::future::pending::<()>);
        let key = tree.unwrap().start_child(idle).await.unwrap().key();
        let node = NodeId {
            name: NodeName::new("a").unwrap(),
            boot: BootUid(1),
        };

        for count in [100, 10_000] {
            let checks = Arc::new(AtomicUsize::new(0));
            let mut children = PlacedChildren::default();
            for number in 0..count {
                let checks = checks.clone();
                let is_gone = Box::new(move || {
                    checks.fetch_add(1, Ordering::Relaxed);
                    number % 10 != 0
                });
                let address = Address {
                    node: node.clone(),
                    target: number.to_string(),
                };
                let kill = Box::new(|| ());
                let actor = Entered {
                    address,
                    is_gone,
                    kill,
                };
                children.insert(
                    number.to_string(),
                    Placed {
                        key,
                        actor,
                        controller: None,
                    },
                );
            }

            assert!(checks.load(Ordering::Relaxed) <= 3 * count);
            assert!(children.by_id.len() <= 2 * (count / 10) + 2);
            let running = (0..count).filter(|number| children.get(&number.to_string()).is_some());
            assert_eq!(running.count(), count / 10);
        }
    }
}
