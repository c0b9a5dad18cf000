//! A three-member etcd cluster and its clients.

use std::fs::File;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::grpc::{Connection, Field, bytes, find, number};
use crate::load::{Client, Kind, Outcome, timed};

const CONNECTIONS: usize = 8;
const READY_WITHIN: Duration = Duration::from_secs(30);
/// The timeout after which a client tries another member during a failover.
const PATIENCE: Duration = Duration::from_millis(200);

pub(crate) struct Etcd {
    members: Vec<Member>,
}

struct Member {
    process: Child,
    arguments: Vec<String>,
    log: std::path::PathBuf,
    client: SocketAddr,
}

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn start(arguments: &[String], log: &Path) -> Outcome<Child> {
    let log = File::options().create(true).append(true).open(log)?;
    let started = Command::new("etcd")
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .spawn();
    started.map_err(|error| format!("etcd: {error}").into())
}

impl Etcd {
    /// Starts three members with their files in `directory`.
    pub(crate) async fn start(directory: &Path) -> Outcome<Self> {
        let listeners: Result<Vec<_>, _> =
            (0..6).map(|_| TcpListener::bind("127.0.0.1:0")).collect();
        let listeners = listeners?;
        let addrs: Result<Vec<SocketAddr>, _> =
            listeners.iter().map(TcpListener::local_addr).collect();
        let addrs = addrs?;
        drop(listeners);
        let (clients, peers) = addrs.split_at(3);
        let cluster: Vec<String> = (0..3)
            .map(|n| format!("m{n}=http://{}", peers[n]))
            .collect();
        let mut members = Vec::new();
        for (n, (client, peer)) in clients.iter().zip(peers).enumerate() {
            let arguments = vec![
                format!("--name=m{n}"),
                format!(
                    "--data-dir={}",
                    directory.join(format!("etcd-{n}")).display()
                ),
                format!("--listen-client-urls=http://{client}"),
                format!("--advertise-client-urls=http://{client}"),
                format!("--listen-peer-urls=http://{peer}"),
                format!("--initial-advertise-peer-urls=http://{peer}"),
                format!("--initial-cluster={}", cluster.join(",")),
                "--initial-cluster-state=new".into(),
                "--log-level=error".into(),
            ];
            let log = directory.join(format!("etcd-{n}.log"));
            members.push(Member {
                process: start(&arguments, &log)?,
                arguments,
                log,
                client: *client,
            });
        }
        let etcd = Self { members };
        etcd.leader().await?;
        Ok(etcd)
    }

    /// Waits until all members agree on a leader.
    async fn leader(&self) -> Outcome<usize> {
        let deadline = Instant::now() + READY_WITHIN;
        loop {
            let mut said = Vec::new();
            for member in &self.members {
                said.push(status(member.client).await.ok().flatten());
            }
            let leader = said.first().copied().flatten().map(|(_, leader)| leader);
            let agree = |status: &Option<(u64, u64)>| status.map(|(_, leader)| leader) == leader;
            if leader.is_some() && said.iter().all(agree) {
                let leads = |status: &Option<(u64, u64)>| status.map(|(me, _)| me) == leader;
                if let Some(place) = said.iter().position(leads) {
                    return Ok(place);
                }
            }
            if Instant::now() > deadline {
                return Err("etcd has no leader; its logs are beside its files".into());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    pub(crate) async fn clients(&self, count: usize) -> Outcome<Vec<EtcdClient>> {
        let leader = self.members[self.leader().await?].client;
        let mut connections = Vec::new();
        for _ in 0..count.min(CONNECTIONS) {
            connections.push(Connection::open(leader).await?);
        }
        let client = |number: usize| EtcdClient {
            connection: connections[number % connections.len()].clone(),
            key: format!("bench/{number}"),
            lease: 0,
        };
        Ok((0..count).map(client).collect())
    }

    /// Kills the leader, and returns how long writes were unavailable. Restarts it afterwards.
    pub(crate) async fn failover(&mut self) -> Outcome<Duration> {
        let leader = self.leader().await?;
        let survivors = (0..3).filter(|member| *member != leader);
        let survivors: Vec<SocketAddr> = survivors.map(|n| self.members[n].client).collect();
        let mut put = Vec::new();
        bytes(&mut put, 1, b"failover");
        bytes(&mut put, 2, &[7; 64]);
        // Connect beforehand, like a client with a connection pool.
        let mut connections = Vec::new();
        for addr in &survivors {
            connections.push(Connection::open(*addr).await?);
        }
        let begun = Instant::now();
        self.members[leader].process.kill()?;
        let took = 'found: loop {
            for connection in &connections {
                let call = connection.call("/etcdserverpb.KV/Put", &put);
                if matches!(tokio::time::timeout(PATIENCE, call).await, Ok(Ok(_))) {
                    break 'found begun.elapsed();
                }
            }
            if begun.elapsed() > READY_WITHIN {
                return Err("etcd has no new leader".into());
            }
        };
        let member = &mut self.members[leader];
        member.process.wait()?;
        member.process = start(&member.arguments, &member.log)?;
        self.leader().await?;
        Ok(took)
    }

    pub(crate) fn processes(&self) -> Vec<u32> {
        self.members
            .iter()
            .map(|member| member.process.id())
            .collect()
    }
}

/// Returns a member's ID and the ID of its leader.
async fn status(addr: SocketAddr) -> Outcome<Option<(u64, u64)>> {
    let connection = Connection::open(addr).await?;
    let answer = connection
        .call("/etcdserverpb.Maintenance/Status", &[])
        .await?;
    let (Some(Field::Bytes(header)), Some(Field::Number(leader))) =
        (find(&answer, 1), find(&answer, 4))
    else {
        return Ok(None);
    };
    Ok(match find(header, 2) {
        Some(Field::Number(me)) if leader != 0 => Some((me, leader)),
        _ => None,
    })
}

pub(crate) struct EtcdClient {
    connection: Connection,
    key: String,
    /// The lease that this client holds and renews.
    lease: u64,
}

/// The next lease ID. etcd lets clients choose their lease IDs.
static LEASES: AtomicU64 = AtomicU64::new(1);
const TTL_S: u64 = 60;

impl EtcdClient {
    async fn grant(&self) -> Outcome<u64> {
        let id = LEASES.fetch_add(1, Ordering::Relaxed);
        let mut ask = Vec::new();
        number(&mut ask, 1, TTL_S);
        number(&mut ask, 2, id);
        self.connection
            .call("/etcdserverpb.Lease/LeaseGrant", &ask)
            .await?;
        Ok(id)
    }
}

impl Client for EtcdClient {
    async fn ask(&mut self, kind: Kind) -> Outcome<Duration> {
        match kind {
            Kind::Put => {
                let mut put = Vec::new();
                bytes(&mut put, 1, self.key.as_bytes());
                bytes(&mut put, 2, &[7; 64]);
                let (put, took) = timed(self.connection.call("/etcdserverpb.KV/Put", &put)).await;
                put.map(|_| took)
            }
            Kind::Lease => {
                let (lease, took) = timed(self.grant()).await;
                let mut revoke = Vec::new();
                number(&mut revoke, 1, lease?);
                self.connection
                    .call("/etcdserverpb.Lease/LeaseRevoke", &revoke)
                    .await?;
                Ok(took)
            }
            Kind::Renew => {
                if self.lease == 0 {
                    self.lease = self.grant().await?;
                }
                let mut renew = Vec::new();
                number(&mut renew, 1, self.lease);
                let renewed = self
                    .connection
                    .call("/etcdserverpb.Lease/LeaseKeepAlive", &renew);
                let (renewed, took) = timed(renewed).await;
                renewed.map(|_| took)
            }
            Kind::Failover | Kind::Idle => Err("that is no question".into()),
        }
    }
}
