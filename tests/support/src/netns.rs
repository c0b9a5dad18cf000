//! [`Lab`]: a test network of Linux network namespaces. Each node has its own namespace with one
//! Ethernet interface, connected to a switch in another namespace. The machine's own network is not
//! changed.
//!
//! It requires root and iproute2, which [`Lab::missing`] checks. Dropping the lab removes its
//! namespaces. If its process is killed, the next lab removes them.
//!
//! Latency and partial packet loss are not supported. `tc` could add them if the kernel has netem.

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

/// Prefix of every lab namespace's name. The process ID and the lab number follow it.
const PREFIX: &str = "twlab";
/// Each node has one address of 10.77.0.0/24.
const NODES_MAX: usize = 250;

/// A set of connected network namespaces.
#[derive(Debug)]
pub struct Lab {
    prefix: String,
    nodes: usize,
}

/// The total bytes that an interface has transferred. It includes all headers, but not the Ethernet
/// preamble and checksum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Bytes received.
    pub received_bytes: u64,
    /// Bytes sent.
    pub sent_bytes: u64,
}

impl Lab {
    /// Returns the prerequisite that this machine lacks for a lab, if any.
    pub fn missing() -> Option<String> {
        // All probes of a process use one name, so they must not overlap.
        static PROBING: std::sync::Mutex<()> = std::sync::Mutex::new(());
        let _probing = PROBING.lock();
        let name = format!("{PREFIX}-{}-try", std::process::id());
        let tried = ip(&["netns", "add", &name]);
        let _ = ip(&["netns", "del", &name]);
        tried
            .err()
            .map(|error| format!("network namespaces (root and iproute2): {error}"))
    }

    /// Creates a lab of `nodes` nodes that can all reach each other.
    ///
    /// # Errors
    /// Fails if an `ip` command fails. No namespaces are left behind.
    pub fn new(nodes: usize) -> io::Result<Self> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        assert!(nodes <= NODES_MAX, "a lab has room for {NODES_MAX} nodes");
        remove_orphans();
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let lab = Self {
            prefix: format!("{PREFIX}-{}-{number}", std::process::id()),
            nodes,
        };
        let switch = lab.switch();
        ip(&["netns", "add", &switch])?;
        for bridge in ["main", "other"] {
            ip(&["-n", &switch, "link", "add", bridge, "type", "bridge"])?;
            ip(&["-n", &switch, "link", "set", bridge, "up"])?;
        }
        for node in 0..nodes {
            lab.plug_in(node)?;
        }
        Ok(lab)
    }

    fn plug_in(&self, node: usize) -> io::Result<()> {
        let switch = self.switch();
        let home = self.home(node);
        let port = port(node);
        let addr = format!("{}/24", self.addr(node));
        ip(&["netns", "add", &home])?;
        ip(&[
            "-n", &switch, "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns",
            &home,
        ])?;
        ip(&["-n", &switch, "link", "set", &port, "master", "main"])?;
        ip(&["-n", &switch, "link", "set", &port, "up"])?;
        // Without IPv6, the only traffic is ARP and what the programs send.
        ip(&["-n", &home, "link", "set", "eth0", "addrgenmode", "none"])?;
        ip(&["-n", &home, "addr", "add", &addr, "dev", "eth0"])?;
        ip(&["-n", &home, "link", "set", "eth0", "up"])?;
        ip(&["-n", &home, "link", "set", "lo", "up"])
    }

    /// Returns the number of nodes.
    pub fn nodes(&self) -> usize {
        self.nodes
    }

    /// Returns a node's IP address.
    pub fn addr(&self, node: usize) -> Ipv4Addr {
        Ipv4Addr::new(10, 77, 0, node as u8 + 1)
    }

    /// Binds a listener on the switch, for use in this process. Connected nodes can reach it, but
    /// [partitioned](Self::part) nodes cannot.
    ///
    /// # Errors
    /// Fails if an `ip` command or a system call fails.
    pub fn listen(&self) -> io::Result<TcpListener> {
        let switch = self.switch();
        let addr = Ipv4Addr::new(10, 77, 0, NODES_MAX as u8 + 1);
        // This fails harmlessly if an earlier listener has added the address.
        let _ = ip(&[
            "-n",
            &switch,
            "addr",
            "add",
            &format!("{addr}/24"),
            "dev",
            "main",
        ]);
        let space = File::open(format!("/run/netns/{switch}"))?;
        // A socket belongs to the namespace of the thread that makes it.
        let made = std::thread::spawn(move || {
            move_into_link_name_space(space.as_fd(), Some(LinkNameSpaceType::Network))?;
            TcpListener::bind((addr, 0))
        });
        made.join()
            .unwrap_or_else(|_| Err(io::Error::other("the thread panicked")))
    }

    /// Returns the command prefix that runs a program in a node's namespace. The program replaces
    /// the started process.
    pub fn enter(&self, node: usize) -> [String; 4] {
        ["ip", "netns", "exec", &self.home(node)].map(str::to_owned)
    }

    /// Partitions `nodes` from the others by moving them to a second switch. Their links stay up,
    /// but packets between the two sides are lost.
    ///
    /// # Errors
    /// Fails if an `ip` command fails.
    pub fn part(&self, nodes: &[usize]) -> io::Result<()> {
        self.plug_into(nodes, "other")
    }

    /// Moves `nodes` back to the main switch.
    ///
    /// # Errors
    /// Fails if an `ip` command fails.
    pub fn join(&self, nodes: &[usize]) -> io::Result<()> {
        self.plug_into(nodes, "main")
    }

    fn plug_into(&self, nodes: &[usize], bridge: &str) -> io::Result<()> {
        for node in nodes {
            let port = port(*node);
            ip(&["-n", &self.switch(), "link", "set", &port, "master", bridge])?;
        }
        Ok(())
    }

    /// Unplugs or reconnects a node's cable. An unplugged interface reports no carrier.
    ///
    /// # Errors
    /// Fails if an `ip` command fails.
    pub fn set_cable(&self, node: usize, plugged_in: bool) -> io::Result<()> {
        let state = if plugged_in { "up" } else { "down" };
        ip(&["-n", &self.switch(), "link", "set", &port(node), state])
    }

    /// Starts or stops dropping packets from `from` to `to`. The reverse direction is unaffected.
    ///
    /// # Errors
    /// Fails if an `ip` command fails.
    pub fn set_mute(&self, from: usize, to: usize, muted: bool) -> io::Result<()> {
        let deed = if muted { "add" } else { "del" };
        let home = self.home(from);
        let to = format!("{}/32", self.addr(to));
        ip(&["-n", &home, "route", deed, "blackhole", &to])
    }

    /// Returns the traffic counters of a node's interface.
    ///
    /// # Errors
    /// Fails if the counters cannot be read.
    pub fn traffic(&self, node: usize) -> io::Result<Traffic> {
        let text =
            run(Command::new("ip").args(["-n", &self.home(node), "-s", "link", "show", "eth0"]))?;
        let counter = |heading: &str| {
            let below = text.split(heading).nth(1)?.lines().nth(1)?;
            below.split_whitespace().next()?.parse().ok()
        };
        match (counter("RX:"), counter("TX:")) {
            (Some(received_bytes), Some(sent_bytes)) => Ok(Traffic {
                received_bytes,
                sent_bytes,
            }),
            _ => Err(io::Error::other(format!("no counters in {text:?}"))),
        }
    }

    fn switch(&self) -> String {
        format!("{}-switch", self.prefix)
    }

    fn home(&self, node: usize) -> String {
        format!("{}-{node}", self.prefix)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        for name in namespaces().filter(|name| {
            name.strip_prefix(&self.prefix)
                .is_some_and(|rest| rest.starts_with('-'))
        }) {
            let _ = ip(&["netns", "del", &name]);
        }
    }
}

fn port(node: usize) -> String {
    format!("port{node}")
}

/// Removes the namespaces of labs whose process has exited.
fn remove_orphans() {
    for name in namespaces() {
        let owner = name
            .strip_prefix(PREFIX)
            .and_then(|rest| rest.split('-').nth(1));
        if owner.is_some_and(|pid| !std::path::Path::new("/proc").join(pid).exists()) {
            // Kill the orphaned processes in the namespace.
            let pids = run(Command::new("ip").args(["netns", "pids", &name])).unwrap_or_default();
            for pid in pids.split_whitespace() {
                let _ = run(Command::new("sh").args(["-c", "kill -KILL \"$1\"", "sh", pid]));
            }
            let _ = ip(&["netns", "del", &name]);
        }
    }
}

fn namespaces() -> impl Iterator<Item = String> {
    let listed = run(Command::new("ip").args(["netns", "list"])).unwrap_or_default();
    let names: Vec<String> = listed
        .lines()
        .filter_map(|line| line.split_whitespace().next())
        .map(str::to_owned)
        .collect();
    names.into_iter()
}

fn ip(arguments: &[&str]) -> io::Result<()> {
    run(Command::new("ip").args(arguments)).map(drop)
}

fn run(command: &mut Command) -> io::Result<String> {
    // Keep Ctrl-C from interrupting `ip`. The program handles the signal and removes its labs.
    command.process_group(0);
    let output = command.stdin(Stdio::null()).output()?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        return Err(io::Error::other(format!("{command:?}: {said}")));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
