//! The driver. A released node calls current nodes while they drain, hand over and leave, and then
//! hands over to one of them itself.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use treewarden::prelude::Failure;

pub fn play(released: &str, current: &str) -> Result<(), Failure> {
    // The singleton runs on the oldest node, so it moves from a to b, and then to c.
    let (mut a, seed) = Node::start(current, "a", None)?;
    let (mut b, _) = Node::start(released, "b", Some(&seed))?;
    let (mut c, _) = Node::start(current, "c", Some(&seed))?;

    // A check forwards replies between the other nodes, so those must know each other first.
    for node in [&mut a, &mut b, &mut c] {
        node.order("await 3")?;
    }
    for node in [&mut a, &mut b, &mut c] {
        node.order("check 3 a")?;
    }
    println!("three nodes of two versions call each other: ok");

    // A released router does not learn of a drain, so the released node calls the singleton.
    b.order("tell singleton")?;
    c.order("tell workers")?;
    a.order("restart-worker")?;
    let handled_by_a = a.count("leave")?;
    let accepted = b.count("stop-telling")? + c.count("stop-telling")?;
    for node in [&mut b, &mut c] {
        node.order("check 2 b")?;
    }

    let handled = handled_by_a + b.count("handled")? + c.count("handled")?;
    if handled != accepted || handled_by_a == 0 {
        return Err(Failure::msg(format!(
            "{handled} of {accepted} accepted tells were handled, {handled_by_a} of them by a"
        )));
    }
    println!(
        "a current node drains, hands over and leaves, and loses none of {accepted} tells: ok"
    );

    b.order("restart-worker")?;
    b.order("leave")?;
    c.order("check 1 c")?;
    c.order("leave")?;
    println!("a released node drains, hands over and leaves: ok");
    Ok(())
}

/// The process of a node. Dropping it kills the process.
struct Node {
    name: &'static str,
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Node {
    /// Starts a node, and also returns its address.
    fn start(
        program: &str,
        name: &'static str,
        seed: Option<&str>,
    ) -> Result<(Self, String), Failure> {
        let mut command = Command::new(program);
        command.args(["node", name]).args(seed);
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let mut node = Self {
            name,
            input: process.stdin.take().expect("it is piped"),
            output: BufReader::new(process.stdout.take().expect("it is piped")),
            process,
        };
        let address = node.order("address")?;
        Ok((node, address))
    }

    /// Returns the result of an order. The node limits the time of each.
    fn order(&mut self, order: &str) -> Result<String, Failure> {
        writeln!(self.input, "{order}")?;
        let mut line = String::new();
        self.output.read_line(&mut line)?;
        match line.strip_prefix("ok ") {
            Some(result) => Ok(result.trim().to_owned()),
            None => Err(Failure::msg(format!(
                "{order:?} failed on {}: {line:?}",
                self.name
            ))),
        }
    }

    fn count(&mut self, order: &str) -> Result<u64, Failure> {
        Ok(self.order(order)?.parse()?)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
