//! The directory of a local cluster, and the ports of its nodes.
//!
//! The gossip key and the data stay from run to run. The node files are written again each time,
//! because other ports may be free.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use treewarden_membership::datagram::Key;

use crate::machine::State;
use crate::{DevError, NODES_MAX, Storage};

/// How far the other ports are from the first HTTP port. With 8080, they are 9464 and 7946.
const OPERATE_OFFSET: i16 = 1384;
const CLUSTER_OFFSET: i16 = -134;

pub(crate) struct Layout {
    dir: PathBuf,
    first_port: u16,
    storage: Storage,
    nodes: Vec<Ports>,
    taken: BTreeSet<u16>,
    _lock: File,
}

#[derive(Clone, Copy)]
struct Ports {
    http: u16,
    /// The port of the probes. The dashboard has the next one.
    operate: u16,
    cluster: u16,
}

fn in_dir(path: &Path) -> impl FnOnce(io::Error) -> DevError {
    let path = path.to_owned();
    |error| DevError::Dir { path, error }
}

impl Layout {
    pub(crate) fn open(dir: &Path, first_port: u16, storage: Storage) -> Result<Self, DevError> {
        let created = DirBuilder::new().recursive(true).mode(0o700).create(dir);
        let dir = created
            .and_then(|()| fs::canonicalize(dir))
            .map_err(in_dir(dir))?;
        let lock = File::create(dir.join("lock")).map_err(in_dir(&dir))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(DevError::InUse(dir)),
            Err(TryLockError::Error(error)) => return Err(in_dir(&dir)(error)),
        }

        let key_file = dir.join("gossip.key");
        if !matches!(storage, Storage::Postgres(_)) && !key_file.exists() {
            write_key(&key_file).map_err(in_dir(&key_file))?;
        }
        Ok(Self {
            dir,
            first_port,
            storage,
            nodes: Vec::new(),
            taken: BTreeSet::new(),
            _lock: lock,
        })
    }

    /// Returns the number of nodes of earlier runs. They may hold replicas, so they are needed.
    pub(crate) fn earlier_nodes(&self) -> usize {
        let last = (1..=NODES_MAX).rfind(|&node| self.data_dir(node).exists());
        last.filter(|_| self.storage == Storage::Voters)
            .unwrap_or(0)
    }

    fn data_dir(&self, node: usize) -> PathBuf {
        self.dir.join(format!("n{node}"))
    }

    fn node_file(&self, node: usize) -> PathBuf {
        self.dir.join(format!("n{node}.toml"))
    }

    /// Chooses the ports of the nodes that do not have them yet.
    pub(crate) fn grow_to(&mut self, nodes: usize) -> Result<(), DevError> {
        while self.nodes.len() < nodes {
            let from = |offset| self.first_port.checked_add_signed(offset).unwrap_or(0);
            let operate = from(OPERATE_OFFSET);
            let cluster = from(CLUSTER_OFFSET);
            let ports = Ports {
                http: self.take_ports(self.first_port, 1)?,
                operate: self.take_ports(operate.max(1024), 2)?,
                cluster: self.take_ports(cluster.max(1024), 1)?,
            };
            self.nodes.push(ports);
        }
        Ok(())
    }

    /// Prepares the ports and the files for a start of the node.
    pub(crate) fn prepare(&mut self, node: usize) -> Result<(), DevError> {
        self.grow_to(node)?;

        let ready_file = self.ready_file(node);
        if ready_file.exists() {
            fs::remove_file(&ready_file).map_err(in_dir(&ready_file))?;
        }

        // The seeds must include the nodes that were added since the last start. A first node that
        // restarted without seeds would be a second cluster, and run each singleton again.
        if !matches!(self.storage, Storage::Postgres(_)) {
            let path = self.node_file(node);
            fs::write(&path, self.node_settings(node)).map_err(in_dir(&path))?;
        }
        Ok(())
    }

    /// Returns the file by which a node without HTTP probes reports that it is ready.
    pub(crate) fn ready_file(&self, node: usize) -> PathBuf {
        self.dir.join(format!("n{node}.ready"))
    }

    /// Returns the first of `count` consecutive free ports.
    fn take_ports(&mut self, from: u16, count: u16) -> Result<u16, DevError> {
        let is_free = |port: u16| {
            let address = (Ipv4Addr::LOCALHOST, port);
            !self.taken.contains(&port)
                && TcpListener::bind(address).is_ok()
                && UdpSocket::bind(address).is_ok()
        };
        let first = (from..=u16::MAX - count).find(|&first| (first..first + count).all(is_free));
        let first = first.ok_or(DevError::NoPort(from))?;
        self.taken.extend(first..first + count);
        Ok(first)
    }

    fn node_settings(&self, node: usize) -> String {
        let address = |ports: &Ports| format!("127.0.0.1:{}", ports.cluster);
        let own = address(&self.nodes[node - 1]);

        // A node with seeds would wait for another member.
        let has_peers = self.nodes.len() > 1;
        let seeds = self.nodes.iter().filter(|_| has_peers);
        let seeds: Vec<String> = seeds.map(address).collect();

        let mut settings = format!(
            "# `treewarden dev` overwrites this file at each start.\n\
             cluster = \"dev\"\n\
             node = \"n{node}\"\n\
             listen = {own:?}\n\
             seeds = {seeds:?}\n\
             key_file = \"gossip.key\"\n\
             plaintext_links_on_loopback = true\n"
        );
        if self.storage == Storage::Voters {
            // The default directory is beside the file, where all voters would share it.
            settings += &format!(
                "\n[consensus]\nvoters = [\"n1\", \"n2\", \"n3\"]\ndir = \"n{node}/consensus\"\n"
            );
        }
        settings
    }

    /// Returns the variables that make a program this node.
    pub(crate) fn variables(&self, node: usize) -> Vec<(&'static str, OsString)> {
        let ports = self.nodes[node - 1];
        let address = |port: u16| format!("127.0.0.1:{port}").into();
        let mut variables = match &self.storage {
            Storage::Postgres(url) => vec![
                ("TREEWARDEN__DATABASE_URL", url.clone()),
                ("TREEWARDEN__CLUSTER", "postgres".into()),
                ("TREEWARDEN__CLUSTER_LISTEN", address(ports.cluster)),
                // It is never created. The default directory may belong to a single process.
                ("TREEWARDEN__DATA_DIR", self.dir.join("replica").into()),
            ],
            Storage::None | Storage::Voters => vec![
                ("TREEWARDEN_DEV_READY_FILE", self.ready_file(node).into()),
                ("TREEWARDEN__NODE_FILE", self.node_file(node).into()),
                ("TREEWARDEN__DATA_DIR", self.data_dir(node).into()),
            ],
        };
        variables.extend([
            ("TREEWARDEN__LISTEN", address(ports.http)),
            ("TREEWARDEN__OPERATE", address(ports.operate)),
        ]);
        variables
    }

    pub(crate) fn operate_port(&self, node: usize) -> u16 {
        self.nodes[node - 1].operate
    }

    /// Returns a table of the nodes with their addresses.
    pub(crate) fn describe(&self, states: &[State], link: fn(u16) -> Option<String>) -> String {
        // Only a node without an app creates its ready file, and it has no dashboard.
        let has_ready_file = (1..=self.nodes.len()).any(|node| self.ready_file(node).exists());
        if self.storage == Storage::None || has_ready_file {
            self.describe_plain_nodes(states)
        } else {
            self.describe_app(states, link)
        }
    }

    fn describe_plain_nodes(&self, states: &[State]) -> String {
        let mut rows = vec![format!("dev | {:<5}{:<10}cluster address", "node", "state")];
        for (node, (state, ports)) in (1..).zip(states.iter().zip(&self.nodes)) {
            let state = format!("{state:?}").to_lowercase();
            rows.push(format!(
                "dev | n{node:<4}{state:<10}127.0.0.1:{}",
                ports.cluster
            ));
        }
        rows.join("\n")
    }

    fn describe_app(&self, states: &[State], link: fn(u16) -> Option<String>) -> String {
        let mut table = format!(
            "dev | {:<5}{:<10}{:<25}dashboard",
            "node", "state", "service"
        );
        for (number, (state, ports)) in states.iter().zip(&self.nodes).enumerate() {
            let state = format!("{state:?}").to_lowercase();
            let service = format!("http://127.0.0.1:{}", ports.http);
            let node = number + 1;
            let page = ports.operate + 1;
            let dashboard = link(page).unwrap_or_else(|| format!("http://127.0.0.1:{page}/"));
            write!(
                table,
                "\ndev | n{node:<4}{state:<10}{service:<25}{dashboard}"
            )
            .expect("writing to a string does not fail");
        }
        table
    }
}

/// The file appears whole or not at all.
fn write_key(path: &Path) -> io::Result<()> {
    let key = Key::generate().map_err(io::Error::other)?;
    let temporary = path.with_extension("new");
    File::create(&temporary)?.set_permissions(PermissionsExt::from_mode(0o600))?;
    fs::write(&temporary, key.to_hex())?;
    fs::rename(temporary, path)
}
