//! A one-for-one supervisor restarts only the child that has failed.
//!
//! ```text
//! $ cargo run -p basics --example one_for_one
//! north has counted 2 in incarnation 1
//! south has counted 5 in incarnation 1
//! north crashes: CrashedWhileHandling
//! north has counted 1 in incarnation 2
//! south has counted 6 in incarnation 1
//! ```

use treewarden::prelude::*;

/// Counts the visitors at one gate. The gates share no state, so each can restart alone.
struct Gate {
    visitors: u32,
}

/// A number of visitors as text, and the channel for the new total.
struct Count(&'static str, Reply<u32>);

impl Actor for Gate {
    type Msg = Count;
    type Error = Failure;

    async fn handle(&mut self, msg: Count, _cx: &mut Context<Self>) -> Result<(), Failure> {
        let Count(text, reply) = msg;
        // An error or a panic ends this incarnation, and the supervisor starts the next one.
        self.visitors += text.parse::<u32>()?;
        reply.send(self.visitors);
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    let gate = |name| Child::actor(name, |_init| async { Ok(Gate { visitors: 0 }) });
    let tree = Supervisor::one_for_one("park")
        .child(gate("north"))
        .child(gate("south"))
        .start(&System::new("park"))
        .await?;

    let inputs = [
        ("north", "2"),
        ("south", "5"),
        ("north", "three"),
        ("north", "1"),
        ("south", "1"),
    ];
    for (name, text) in inputs {
        let gate: ActorRef<Count> = tree.actor(name)?;
        let total = gate.ask(|reply| Count(text, reply)).await;
        let incarnation = gate.incarnation();
        match total {
            Ok(total) => println!("{name} has counted {total} in incarnation {incarnation}"),
            Err(error) => println!("{name} crashes: {error:?}"),
        }
    }

    tree.shutdown().await;
    Ok(())
}
