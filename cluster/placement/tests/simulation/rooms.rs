//! Items that a keeper places. Each registers its name, and records where it runs.

use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_placement::{Item, KeeperConfig, Kinds, host, keeper};
use treewarden_runtime::{Actor, Context, Failure, Init};
use treewarden_supervisor::Child;

use super::cluster::{Cluster, SECOND};
use super::program::Job;

const ROOMS: usize = 12;

#[derive(Clone, Debug, PartialEq)]
struct Replica {
    name: String,
    machine: usize,
}

/// The replicas that run now.
#[derive(Clone, Default)]
pub(super) struct Rooms(Arc<Mutex<Vec<Replica>>>);

struct Room {
    replica: Replica,
    rooms: Rooms,
}

impl Actor for Room {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, _: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        let replicas = &self.rooms.0;
        replicas.locked().retain(|other| *other != self.replica);
    }
}

impl Rooms {
    /// Adds a host and a keeper to a machine.
    pub(super) fn add_to(&self, cluster: &mut Cluster, machine: usize) {
        self.add_with_count(cluster, machine, ROOMS);
    }

    /// Like [`add_to`](Self::add_to), with this number of items.
    pub(super) fn add_with_count(&self, cluster: &mut Cluster, machine: usize, count: usize) {
        let rooms = self.clone();
        let groups = cluster.program(machine).node.groups();
        let kinds = Kinds::new().actor::<Job, ()>("room", move |name, ()| {
            let rooms = rooms.clone();
            let groups = groups.clone();
            let name = name.to_owned();
            Child::actor(name.clone(), move |init: Init<Job>| {
                let registered = groups.register(&name, &init.myself());
                let room = registered.map(|()| rooms.open(name.clone(), machine));
                std::future::ready(room.map_err(Failure::from))
            })
        });

        let item = |number| Item::new(format!("room/{number}"), "room", &()).unwrap();
        let items = (0..count).map(item).collect();
        cluster.on(machine, async move |program| {
            let config = KeeperConfig::new(2 * SECOND);
            let keeper = keeper("keeper", program.node.clone(), config, items);
            let host = host("host", program.node, kinds);
            program.tree.start_child(host).await.unwrap();
            program.tree.start_child(keeper).await.unwrap();
        });
    }

    fn open(&self, name: String, machine: usize) -> Room {
        let replica = Replica { name, machine };
        self.0.locked().push(replica.clone());
        Room {
            replica,
            rooms: self.clone(),
        }
    }

    pub(super) fn count(&self) -> usize {
        self.0.locked().len()
    }

    pub(super) fn count_on(&self, machine: usize) -> usize {
        let replicas = self.0.locked();
        replicas.iter().filter(|one| one.machine == machine).count()
    }

    /// Waits until each room runs once, on one of these machines, and all of them find it by its name.
    #[track_caller]
    pub(super) fn until_served_by(&self, cluster: &mut Cluster, machines: &[usize]) {
        cluster.run_until("each room runs once and has its name", |cluster| {
            let is_found = |replica: &Replica, machine: &usize| {
                let groups = cluster.program(*machine).node.groups();
                let holder = groups
                    .whereis(&replica.name)
                    .map(|found| found.address.node);
                holder == Some(cluster.program(replica.machine).node.id())
            };
            let is_served = |replica: &Replica| {
                machines.contains(&replica.machine)
                    && machines.iter().all(|machine| is_found(replica, machine))
            };
            let replicas = self.0.locked().clone();
            replicas.len() == ROOMS && replicas.iter().all(is_served)
        });
    }
}
