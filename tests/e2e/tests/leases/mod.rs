//! Leases from PostgreSQL, etcd and ZooKeeper. `.ci/steps/kubernetes-and-consul` runs the module `real`.

mod etcd;
#[path = "../../../../cluster/leases/tests/servers/fixture/mod.rs"]
mod fixture;
mod postgres;
mod real;
mod zookeeper;
