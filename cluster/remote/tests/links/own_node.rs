//! Asks through a remote reference to the asker's own node.

use std::time::Duration;

use treewarden_remote::RemoteRef;
use treewarden_runtime::{Actor, Context, Failure};

use super::memory::Network;
use super::support::*;

/// Asks its target in the handler of an `Echo`, and replies with the outcome.
struct Asker(RemoteRef<Msg>);

impl Actor for Asker {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        if let Msg::Echo(_, reply) = msg {
            let asking = self.0.ask(Msg::Noted).timeout(Duration::from_secs(5));
            reply.send(format!("{:?}", asking.await));
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn only_an_ask_of_the_asker_itself_fails_with_self_ask() {
    let (a, b) = Network::new().pair();
    a.expose("other", Recorder::default());
    b.expose("asker", Recorder::default());

    for (target, expected) in [
        (a.remote(&a, "other"), "Ok([])"),
        (a.remote(&b, "asker"), "Ok([])"),
        (a.remote(&a, "asker"), "Err(Ask(SelfAsk))"),
    ] {
        let asker = a.system.spawn(Asker(target));
        a.links.expose("asker", &asker).unwrap();
        let outcome = asker.ask(|reply| Msg::Echo(String::new(), reply)).await;
        assert_eq!(outcome.unwrap(), expected);
        asker.kill();
        asker.closed().await;
    }
}
