//! A node that you start by hand. It joins a cluster, greets the other nodes, and prints membership
//! changes.
//!
//! Every node has a supervised actor that replies to greetings, and it greets each node that joins.
//! A greeting is an ask to another process, written in the same way as an ask to a local actor. A
//! cluster singleton lists the greeters of all nodes.

use std::{ffi::OsString, fmt, net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::{
    cluster::{
        Node, NodeConfig, NodeError,
        membership::{DownReason, Event, NodeId},
        node::{Key, Preset},
        remote::RemoteMessage,
        singleton::SingletonConfig,
        transport::Credentials,
    },
    prelude::*,
    singleton,
};

/// The text that `--help` prints.
pub const HELP: &str = "\
Starts a cluster node, and prints what it sees of the others.

usage: node [--listen ADDRESS] [--seed ADDRESS...] [--name NAME] [--certs DIR]

  --listen ADDRESS  where to listen, UDP and TCP, on loopback (default 127.0.0.1:7001)
  --seed ADDRESS    a node to join; can be repeated (default: the two ports after its own)
  --name NAME       its name in the cluster (default: derived from the port)
  --certs DIR       encrypt with the key and certificates that `treewarden certs DIR` made
  --help            print this

exit codes: 0 stopped by Ctrl-C or SIGTERM, 1 the node failed, 2 invalid arguments
";

/// The name of the cluster: the default of `treewarden certs`.
const CLUSTER: &str = "dev";

/// The gossip key of nodes without certificates. It is public, so those nodes listen only on
/// loopback.
const KEY: [u8; 32] = *b"treewarden example: not a secret";

/// The name under which greeters are exposed.
const GREETER: &str = "greeter";

/// The group of all greeters.
const GREETERS: &str = "greeters";

/// How long a greeting may take.
const GREETING_TIME_MAX: Duration = Duration::from_secs(5);

/// The delay before a failed greeting is retried.
const GREETING_RETRY: Duration = Duration::from_millis(50);

/// The options of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The address to listen on.
    pub listen: SocketAddr,
    /// The addresses of nodes that are already running.
    pub seeds: Vec<SocketAddr>,
    /// The name in the cluster.
    pub name: Option<String>,
    /// The directory with the key and the certificates. With `None`, links are not encrypted.
    pub certs: Option<PathBuf>,
}

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Start a node.
    Run(Options),
    /// Print [`HELP`].
    Help,
}

/// The reason why no node was started.
#[derive(Debug)]
#[non_exhaustive]
pub enum BadInput {
    /// A flag is unknown, or its value is missing or invalid.
    Syntax(lexopt::Error),
    /// The address is not on loopback.
    NotLoopback(SocketAddr),
    /// The key or the certificates cannot be read.
    Certs(Failure),
    /// The node cannot be started with these settings: the port is in use, for example.
    Node(NodeError),
}

impl fmt::Display for BadInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syntax(error) => write!(f, "{error}; see --help"),
            Self::NotLoopback(address) => write!(
                f,
                "{address} is not on loopback, and this example is made for one machine: use 127.0.0.1"
            ),
            Self::Certs(failure) => write!(f, "--certs: {failure}"),
            Self::Node(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for BadInput {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Syntax(error) => Some(error),
            Self::Node(error) => Some(error),
            Self::NotLoopback(_) | Self::Certs(_) => None,
        }
    }
}

impl From<lexopt::Error> for BadInput {
    fn from(error: lexopt::Error) -> Self {
        Self::Syntax(error)
    }
}

/// Parses the arguments that follow the program's name.
///
/// # Errors
///
/// Returns an error for the first invalid argument.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Request, BadInput> {
    use lexopt::prelude::*;

    let mut options = Options {
        listen: ([127, 0, 0, 1], 7001).into(),
        seeds: Vec::new(),
        name: None,
        certs: None,
    };
    let mut parser = lexopt::Parser::from_args(arguments);
    while let Some(argument) = parser.next()? {
        match argument {
            Long("listen") => options.listen = parser.value()?.parse()?,
            Long("seed") => options.seeds.push(parser.value()?.parse()?),
            Long("name") => options.name = Some(parser.value()?.string()?),
            Long("certs") => options.certs = Some(parser.value()?.into()),
            Long("help") | Short('h') => return Ok(Request::Help),
            _ => return Err(argument.unexpected().into()),
        }
    }
    if !options.listen.ip().is_loopback() {
        return Err(BadInput::NotLoopback(options.listen));
    }
    Ok(Request::Run(options))
}

/// An actor that replies to greetings.
struct Greeter {
    name: String,
}

#[derive(Serialize, Deserialize)]
enum GreeterMsg {
    /// Replies to a greeting of the node `from`.
    Hello { from: String, reply: Reply<String> },
}

impl RemoteMessage for GreeterMsg {
    const NAME: &'static str = "by-hand/greeter";
    const VERSION: u32 = 1;
}

impl Actor for Greeter {
    type Msg = GreeterMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: GreeterMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        let GreeterMsg::Hello { from, reply } = msg;
        reply.send(format!("hello {from}, this is {}", self.name));
        Ok(())
    }
}

/// Secures the node with the key and certificates in `certs`. Without them, the node works only on
/// loopback.
fn protect(config: NodeConfig, name: &str, certs: Option<&PathBuf>) -> Result<NodeConfig, Failure> {
    let Some(certs) = certs else {
        return Ok(config
            .key(Key::from_bytes(KEY))
            .plaintext_links_on_loopback());
    };
    let credentials = Credentials::from_dir(certs, name)?;
    Ok(config
        .key_file(certs.join("gossip.key"))?
        .credentials(credentials))
}

/// Returns the addresses that this example suggests for the next two nodes.
///
/// The first node needs seeds too. Without any, it would be a cluster of its own after a restart,
/// and would run a second roll call until the others have found it.
fn default_seeds(listen: SocketAddr) -> Vec<SocketAddr> {
    // The others cannot find a node that restarts on a random port, so it starts a new cluster.
    if listen.port() == 0 {
        return Vec::new();
    }

    let ports = (1..=2).filter_map(|offset| listen.port().checked_add(offset));
    ports
        .map(|port| SocketAddr::new(listen.ip(), port))
        .collect()
}

/// Runs a node until `stop` resolves.
///
/// # Errors
///
/// The failure contains a [`BadInput`] if the node cannot start with these options.
pub async fn run(options: Options, stop: impl Future<Output = ()>) -> Result<(), Failure> {
    // Names must differ between nodes. Port 0 stands for any free port, so it cannot serve as one.
    let name = options.name.unwrap_or_else(|| match options.listen.port() {
        0 => format!("node-{}", std::process::id()),
        port => format!("node-{port}"),
    });
    let seeds = if options.seeds.is_empty() {
        default_seeds(options.listen)
    } else {
        options.seeds
    };

    let system = System::new(name.clone());
    let config = NodeConfig::new(CLUSTER, name.clone())
        .listen(options.listen)
        .seeds(seeds)
        .preset(Preset::Local);
    let config = protect(config, &name, options.certs.as_ref()).map_err(BadInput::Certs)?;
    let node = Node::start(&system, config).await.map_err(BadInput::Node)?;
    let node = Arc::new(node);
    let mut membership = node.events();
    // No event reports the members that joined before the subscription above.
    let known = node.members();

    let greeter_name = name.clone();
    let tree = Supervisor::one_for_one("app")
        .child(Child::actor(GREETER, move |_init| {
            let name = greeter_name.clone();
            async { Ok(Greeter { name }) }
        }))
        .child(roll_call(&node))
        .start(&system)
        .await?;
    let greeter = tree.actor::<GreeterMsg>(GREETER)?;
    // Other nodes reach the greeter by its name, and discover it through the group.
    node.expose(GREETER, &greeter)?;
    node.groups().join(GREETERS, &greeter)?;

    let here = node.local_addr();
    // This is only a suggestion for the next node. The fallback applies after the highest port.
    let other = SocketAddr::new(here.ip(), here.port().checked_add(1).unwrap_or(7001));
    println!("{name} listens on {here}; in another terminal:");
    let certs = options.certs.map_or(String::new(), |certs| {
        format!(" --certs {} --name NAME", certs.display())
    });
    println!(
        "  cargo run -p treewarden-examples --example node -- --listen {other} --seed {here}{certs}"
    );

    // A member that joined between the subscription and the listing is in both, so its event is
    // skipped.
    let watch = async {
        for member in &known {
            tell(&node, &name, Event::MemberJoined(member.clone())).await;
        }
        while let Some(event) = membership.next().await {
            let is_known = |id: &NodeId| known.iter().any(|member| member.id == *id);
            if !matches!(&event, Event::MemberJoined(member) if is_known(&member.id)) {
                tell(&node, &name, event).await;
            }
        }
    };
    let leave = async {
        tokio::select! {
            () = watch => println!("membership ended"),
            () = stop => println!("stopping: leaving the cluster"),
        }
    };

    // The node shuts down even if the tree has failed.
    let ended = tree.run_until(leave).await;
    node.shutdown().await;
    ended?;
    Ok(())
}

/// A cluster singleton, which runs on one node at a time. It lists the greeters whenever they
/// change.
fn roll_call(node: &Arc<Node>) -> Child {
    let groups = node.groups();
    let list = move || {
        let groups = groups.clone();
        async move {
            let mut changes = groups.changes();
            loop {
                let greeters = groups.addresses(GREETERS);
                let names: Vec<_> = greeters
                    .iter()
                    .filter(|greeter| greeter.is_reachable)
                    .map(|greeter| greeter.address.node.name.as_str())
                    .collect();
                println!("roll call: {}", names.join(", "));
                if changes.next().await.is_none() {
                    return;
                }
            }
        }
    };
    let config = SingletonConfig::default();
    singleton::child("roll-call", node.clone(), config, move |_term| {
        let list = Child::spawned("list", list.clone()).shutdown(Shutdown::BrutalKill);
        Supervisor::one_for_one("roll-call").child(list)
    })
}

/// Prints a membership event and the current supervision tree.
async fn tell(node: &Node, name: &str, event: Event) {
    match event {
        Event::MemberJoined(member) => {
            println!("{} joined, at {}", member.id, member.record.addr);
            greet(node, name, &member.id).await;
        }
        Event::MemberSuspected { id, accuser } => println!("{id} does not answer {accuser}"),
        Event::SuspicionRefuted { id } => println!("{id} answers after all"),
        Event::MemberUnreachable { id, .. } => println!("{id} is unreachable, and may come back"),
        Event::MemberReachable { id } => println!("{id} is back"),
        Event::MemberDown {
            id,
            reason: DownReason::Left,
            ..
        } => println!("{id} left"),
        Event::MemberDown { id, decider, .. } => println!("{id} is down, says {decider}"),
        Event::PartitionUndecided { .. } => {
            println!("of two nodes neither has a majority: neither declares the other down");
        }
        Event::SelfDown { decider, .. } => println!("this node was declared down by {decider}"),
        Event::Rejoined { id } => println!("this node is back, as {id}"),
        _ => return,
    }
    println!("{}", node.system().snapshot());
}

/// Greets a node. A new node may not have exposed its greeter yet, so errors that are safe to retry
/// are retried.
async fn greet(node: &Node, name: &str, other: &NodeId) {
    let greeter = node.remote::<GreeterMsg>(other, GREETER);
    let deadline = Instant::now() + GREETING_TIME_MAX;
    let answer = loop {
        let from = name.to_string();
        let answer = greeter
            .ask(|reply| GreeterMsg::Hello { from, reply })
            .deadline(deadline)
            .await;
        match answer {
            Err(error) if error.is_safe_to_retry() && Instant::now() < deadline => {
                sleep(GREETING_RETRY).await;
            }
            answer => break answer,
        }
    };
    match answer {
        Ok(greeting) => println!("  {}: {greeting}", other.name),
        Err(error) => println!("  {} was not greeted: {error}", other.name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str) -> Result<Request, BadInput> {
        parse(line.split_whitespace().map(OsString::from))
    }

    #[test]
    fn flags_are_read() {
        let line =
            "--listen 127.0.0.1:7003 --seed 127.0.0.1:7001 --seed [::1]:7 --name x --certs y";
        let expected = Options {
            listen: "127.0.0.1:7003".parse().unwrap(),
            seeds: vec![
                "127.0.0.1:7001".parse().unwrap(),
                "[::1]:7".parse().unwrap(),
            ],
            name: Some("x".into()),
            certs: Some("y".into()),
        };
        assert_eq!(typed(line).unwrap(), Request::Run(expected));
        assert_eq!(typed("--help").unwrap(), Request::Help);
    }

    #[test]
    fn first_node_has_the_next_nodes_as_seeds() {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        assert_eq!(default_seeds(at(7001)), [at(7002), at(7003)]);
        assert_eq!(default_seeds(at(0)), []);
    }

    #[test]
    fn invalid_arguments_produce_one_line_errors() {
        let check = |line: &str, expected: &str| {
            let text = typed(line).unwrap_err().to_string();
            assert!(text.contains(expected), "{line}: {text}");
            assert!(!text.contains('\n'), "{line}: {text}");
        };
        check("--listen here", "here");
        check("--listen", "--listen");
        check("--listen 0.0.0.0:7001", "not on loopback");
        check("--seed 127.0.0.1", "127.0.0.1");
        check("--nonsense", "--nonsense");
    }
}
