//! A one-for-all supervisor restarts all its children when one fails. Use it for children whose
//! states must agree.
//!
//! Here, an index remembers positions in a log. After a restart of the log alone, those positions
//! would point to other lines.
//!
//! ```text
//! $ cargo run -p basics --example one_for_all
//! log starts
//! index starts
//! apple is at position 0
//! pear is at position 1
//! log crashes
//! log starts
//! index starts
//! pear is at position 0
//! ```

use std::collections::HashMap;

use treewarden::prelude::*;

struct Log {
    lines: Vec<&'static str>,
}

enum LogMsg {
    /// Appends a line, and replies with its position.
    Append(&'static str, Reply<usize>),
    Ping(Reply<()>),
    Crash,
}

impl Actor for Log {
    type Msg = LogMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: LogMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            LogMsg::Append(line, reply) => {
                self.lines.push(line);
                reply.send(self.lines.len() - 1);
            }
            LogMsg::Ping(reply) => reply.send(()),
            LogMsg::Crash => return Err(Failure::msg("the log is damaged")),
        }
        Ok(())
    }
}

struct Index {
    log: ActorRef<LogMsg>,
    positions: HashMap<&'static str, usize>,
}

/// Replies with the position of a line, and appends the line to the log if it is new.
struct Locate(&'static str, Reply<usize>);

impl Actor for Index {
    type Msg = Locate;
    type Error = Failure;

    async fn handle(&mut self, msg: Locate, _cx: &mut Context<Self>) -> Result<(), Failure> {
        let Locate(line, reply) = msg;
        if !self.positions.contains_key(line) {
            let position = self.log.ask(|reply| LogMsg::Append(line, reply)).await?;
            self.positions.insert(line, position);
        }
        reply.send(self.positions[line]);
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    let log = Child::actor("log", |_init| async {
        println!("log starts");
        Ok(Log { lines: Vec::new() })
    });
    let index = Child::using("log").actor("index", |_init, log| async {
        println!("index starts");
        let positions = HashMap::new();
        Ok(Index { log, positions })
    });

    // With `one_for_one`, the index would survive, and would still report `pear` at position 1.
    let tree = Supervisor::one_for_all("storage")
        .child(log)
        .child(index)
        .start(&System::new("storage"))
        .await?;
    let log: ActorRef<LogMsg> = tree.actor("log")?;
    let index: ActorRef<Locate> = tree.actor("index")?;

    for line in ["apple", "pear"] {
        let position = index.ask(|reply| Locate(line, reply)).await?;
        println!("{line} is at position {position}");
    }

    println!("log crashes");
    log.tell(LogMsg::Crash).await?;

    // The references stay valid. The new log replies only after the old index has stopped.
    log.ask(LogMsg::Ping).await?;
    let position = index.ask(|reply| Locate("pear", reply)).await?;
    println!("pear is at position {position}");

    tree.shutdown().await;
    Ok(())
}
