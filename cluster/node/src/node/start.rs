//! Starts a node: binds its port, and starts its components and background tasks.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, OnceLock, Weak, atomic::AtomicBool},
};

use tokio::sync::mpsc;
use treewarden_base::env::net::{TcpListener, UdpSocket};
use treewarden_base::random::fresh_seed;
use treewarden_base::task;
use treewarden_runtime::{System, plumbing::Root};

use super::{
    Inner, LinkSecurity, Node, NodeConfig, NodeError, Protocol, actions,
    bridge::{Members, keep_address, look_at_suspects, tell_links},
    consensus, link_keys, observe, overview,
    readiness::{self, Readiness},
    secrets, setup,
};
use crate::{
    agent::{Agent, Incoming, SharedPort, check_runtime},
    groups::{self, ClusterGroups, Directory, Replica},
    membership::{MemberInfo, Metadata, NodeId, canonical},
    remote::{LinkConfig, LinkIdentity, Links, LinksError},
    singleton::Elections,
    topic::{self, Hub},
    transport::{Gate, GatedLinks, Tcp, Tls, Transport},
};

/// The maximum number of attempts to find a port that is free for both TCP and UDP.
const PORT_ATTEMPTS_MAX: usize = 16;

/// The capacity of the queue of incoming gossip streams. Further streams are closed.
const CONVERSATIONS_WAITING_MAX: usize = 16;

impl Node {
    /// The box makes the compiler generate the node's tasks here, and not in every program.
    pub(super) fn start_boxed(
        system: &System,
        config: NodeConfig,
    ) -> std::pin::Pin<Box<dyn Future<Output = Result<Self, NodeError>> + Send + '_>> {
        Box::pin(Self::bind_and_start(system, config))
    }

    /// Binds the port, and starts the membership agent, the links, the directory and the background
    /// tasks, each of which needs the ones before it.
    async fn bind_and_start(system: &System, config: NodeConfig) -> Result<Self, NodeError> {
        let (keyring, security) = config.checked()?;
        check_runtime().map_err(NodeError::Agent)?;
        let (file, config) = config.without_file();
        let ready_file = config.ready_file.clone();
        let link_config = config.links.clone();
        let key_file = config.key_file.0.clone();

        let (listener, socket) = listen(config.listen).await?;
        let local_addr = listener
            .local_addr()
            .map_err(|error| NodeError::from_bind(config.listen, Protocol::Tcp, error))?;

        // The metadata needs the bound port. `into_agent` consumes the configuration, so everything
        // else is copied out first.
        let metadata = config.metadata_at(local_addr);
        let initial_health_percent = metadata.health_percent;
        let is_secondary = config.is_secondary;
        let is_stopped_by_owner = config.is_stopped_by_owner;
        let entries_max = config.directory_entries_max;
        let closes_unused_links = config.closes_unused_links;
        let admission = config.admission.clone();
        let topic_limits = topic::Limits::new(config.preset, link_config.window, entries_max);

        let has_seeds = !config.seeds.is_empty();
        let readiness = Readiness::new(config.members_min, has_seeds, is_stopped_by_owner);

        // Such a node is a cluster by itself, so it runs singletons without having met a member.
        let founds = readiness.members_min() == 1;
        let seeds = setup::Seeds::of(&config.seeds);
        let cluster = config.cluster.clone();
        let key = keyring.sealing().clone();
        let gate = config.gate.clone();
        let consensus = config.consensus.clone().map(consensus::Kept::new);
        let agent_config = config.into_agent(key, keyring.clone(), metadata);
        let checks_broken_links = !agent_config.policy.is_advisory();

        // The links own the TCP listener, and pass the gossip streams on to the agent.
        let (stream_sender, gossip_streams) = mpsc::channel(CONVERSATIONS_WAITING_MAX);
        let gossip_streams = Incoming::Handed(gossip_streams);
        let agent = Agent::start_on_socket(socket, gate.clone(), gossip_streams, agent_config)
            .map_err(NodeError::Agent)?;
        let port = SharedPort::new(stream_sender);

        // `tell_links` needs every event since the links were started, so it subscribes before
        // that.
        let events = agent.subscribe();

        let identity = LinkIdentity {
            id: agent.id(),
            cluster: cluster.clone(),
            keys: link_keys(&keyring),
        };
        let members = Arc::new(Members {
            agent: agent.clone(),
            local_addr,
            closes_unused_links,
            checks_broken_links,
            admission,
        });
        let credentials = match &security {
            LinkSecurity::Tls(credentials) => Some(credentials.clone()),
            LinkSecurity::PlaintextOnLoopback => None,
        };
        let started = match security {
            LinkSecurity::Tls(credentials) => {
                let transport = Tls::on(listener, credentials).on_shared_port(port);
                start_links(transport, gate, identity, link_config, members)
            }
            LinkSecurity::PlaintextOnLoopback => {
                let transport = Tcp::on(listener).on_shared_port(port);
                start_links(transport, gate, identity, link_config, members)
            }
        };
        let links = match started {
            Ok(links) => links,
            Err(error) => {
                // A failed start must leave nothing running, and the agent has already started.
                agent.shutdown().await;
                return Err(match error {
                    LinksError::Config(error) => NodeError::Links(error),
                    other => NodeError::from_bind(local_addr, Protocol::Tcp, other.into()),
                });
            }
        };

        let replica = Replica::new(agent.id(), groups::SYNC_INTERVAL, fresh_seed())
            .with_entries_max(entries_max);
        let directory = Directory::new(system, replica, links.weak());
        let directory_actor = groups::server(directory.clone())
            .start(system, &links, "node/directory", groups::TARGET)
            .expect("nothing is exposed yet");
        groups::drain::serve(&links, &directory);
        groups::cycles::serve(&links, &directory);
        let groups = ClusterGroups::new(directory.clone());
        let topics = Hub::start(system, groups, &agent, &links, topic_limits);

        let has_joined = readiness.has_joined.subscribe();
        let elections = Elections::new(system, &cluster, &agent, founds, has_joined);

        let inner = Arc::new(Inner {
            elections,
            readiness,
            system: system.clone(),
            cluster,
            links,
            agent,
            local_addr,
            seeds,
            is_secondary,
            is_stopped_by_owner,
            initial_health_percent,
            is_retained: AtomicBool::new(false),
            attachment: OnceLock::new(),
            directory: directory.clone(),
            topics,
            consensus,
            credentials,
            file,
            reload_turn: tokio::sync::Mutex::default(),
        });

        // The tasks hold weak references, so that dropping the node ends them.
        if inner.consensus.is_some() {
            // This logs a warning if the program never starts the configured Raft store.
            task::detach(consensus::hint(Arc::downgrade(&inner)));
        }

        // This lets the messages of this node carry references to actors.
        groups::calls::add_site(&directory);
        let look = Membership(Arc::downgrade(&inner));
        task::detach(groups::run(
            directory,
            directory_actor,
            inner.agent.subscribe(),
            inner.agent.metadata_changes(),
            look,
        ));
        task::detach(tell_links(Arc::downgrade(&inner), events));
        keep_address(&inner);
        observe::show_figures(Arc::downgrade(&inner));
        readiness::start(&inner);
        actions::offer(&inner);
        overview::offer(&inner);
        secrets::watch(&inner, key_file, keyring);
        let events_to_report = inner.agent.subscribe();
        task::detach(observe::tell_events(
            Arc::downgrade(&inner),
            events_to_report,
        ));
        let suspicions = inner.agent.subscribe();
        task::detach(look_at_suspects(Arc::downgrade(&inner), suspicions));

        // This makes the node appear in the system's snapshot, and stop when the system shuts down.
        let root: Weak<dyn Root> = Arc::downgrade(&inner) as Weak<dyn Root>;
        let node = Self {
            attachment: Some(system.attach_root(root)),
            inner,
        };

        // A shutdown of the system that began before the attachment has missed the node.
        if system.is_closed() {
            node.shutdown().await;
            return Ok(node);
        }

        if let Some(ready_file) = ready_file {
            node.report_to_dev(ready_file, !founds);
        }
        Ok(node)
    }
}

/// Provides the membership view to the directory task.
struct Membership(Weak<Inner>);

impl groups::Look for Membership {
    fn look(&self) -> Option<(NodeId, Metadata, Vec<MemberInfo>)> {
        let agent = &self.0.upgrade()?.agent;
        Some((agent.id(), agent.metadata(), agent.members()))
    }
}

fn start_links(
    transport: impl Transport + 'static,
    gate: Option<Gate>,
    identity: LinkIdentity,
    config: LinkConfig,
    directory: Arc<Members>,
) -> Result<Links, LinksError> {
    match gate {
        Some(gate) => {
            let transport = GatedLinks::new(transport, gate);
            Links::start(transport, identity, config, directory)
        }
        None => Links::start(transport, identity, config, directory),
    }
}

/// Binds a TCP listener and a UDP socket to the same port.
async fn listen(addr: SocketAddr) -> Result<(TcpListener, UdpSocket), NodeError> {
    let addr = canonical(addr);
    let attempts_max = if addr.port() == 0 {
        PORT_ATTEMPTS_MAX
    } else {
        1
    };
    let mut attempt = 1;
    loop {
        let listener = TcpListener::bind(addr)
            .await
            .map_err(|error| NodeError::from_bind(addr, Protocol::Tcp, error))?;
        let both = listener
            .local_addr()
            .map_err(|error| NodeError::from_bind(addr, Protocol::Tcp, error))?;
        match UdpSocket::bind(both).await {
            Ok(socket) => return Ok((listener, socket)),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && attempt < attempts_max => {
                attempt += 1;
            }
            Err(error) => return Err(NodeError::from_bind(both, Protocol::Udp, error)),
        }
    }
}
