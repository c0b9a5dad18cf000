// The actor of the examples in the API documentation.

use treewarden_runtime::{Actor, Context, Failure, Reply, System};

struct Counter(u64);

enum Msg {
    Add(u64),
    Total(Reply<u64>),
}

impl Actor for Counter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Add(amount) => self.0 += amount,
            Msg::Total(reply) => reply.send(self.0),
        }
        Ok(())
    }
}
