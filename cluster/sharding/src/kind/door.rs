//! The doors of a kind: where messages of other nodes come in, one for each range, in the order in which they were sent.

use std::convert::Infallible;
use std::sync::Arc;

use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::plumbing::Letter;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{Actor, ActorRef, Context, Failure};

use super::letter::{Order, Parcel, ToDoor};
use super::{Part, RemoteKey};
use crate::holdings::Stage;
use crate::table::Range;

/// What other nodes can reach of a kind. Dropping it ends that.
pub(crate) struct Doors {
    node: Arc<Node>,
    open: Vec<(String, Box<dyn Fn() + Send + Sync>)>,
}

impl Doors {
    fn add<T: RemoteMessage>(&mut self, name: String, actor: ActorRef<T>) -> Result<(), Failure> {
        let exposed = self.node.expose(&name, &actor);
        self.open.push((name, Box::new(move || actor.kill())));
        Ok(exposed?)
    }
}

impl Drop for Doors {
    fn drop(&mut self) {
        for (name, kill) in &self.open {
            self.node.withdraw(name);
            kill();
        }
    }
}

pub(super) fn expose<K: RemoteKey, M: RemoteMessage>(
    part: &Arc<Part<K, M>>,
) -> Result<Doors, Failure> {
    let node = part.space.node.clone();
    let system = node.system().clone();
    let mut doors = Doors {
        node,
        open: Vec::new(),
    };
    doors.add(part.parcels_name(), system.spawn(Parcels(part.clone())))?;
    for range in Range::all() {
        let part = part.clone();
        let name = part.door_name(range);
        // The door before it may have.
        let has_parked = true;
        doors.add(
            name,
            system.spawn(Door {
                part,
                range,
                has_parked,
            }),
        )?;
    }
    Ok(doors)
}

/// Takes the messages of other nodes for one range.
struct Door<K, M> {
    part: Arc<Part<K, M>>,
    range: Range,
    /// False: nothing is parked for the range.
    has_parked: bool,
}

impl<K: RemoteKey, M: RemoteMessage> Actor for Door<K, M> {
    type Msg = ToDoor<K, M>;
    type Error = Infallible;

    async fn handle(
        &mut self,
        message: ToDoor<K, M>,
        cx: &mut Context<Self>,
    ) -> Result<(), Infallible> {
        let part = &self.part;
        match message {
            ToDoor::Letter {
                seen,
                key,
                message,
                guard,
            } => {
                let mut letter = Letter::new(key, message, None).guarded(guard);
                letter.travelling = Travelling::take(cx);
                part.receive(self.range, letter, seen, &mut self.has_parked)
                    .await;
            }
            // In boxes, since this future is moved for each message.
            ToDoor::Order(Order::Settle { asker, reply }) => {
                Box::pin(part.settle_line(self.range, &[], &asker)).await;
                reply.send(());
            }
            ToDoor::Order(Order::HandOver {
                token,
                asker,
                reply,
            }) => reply.send(Box::pin(part.hand_over(self.range, token, &asker)).await),
        }
        Ok(())
    }

    fn label(message: &ToDoor<K, M>) -> &'static str {
        match message {
            ToDoor::Letter { .. } => "Letter",
            ToDoor::Order(Order::Settle { .. }) => "Settle",
            ToDoor::Order(Order::HandOver { .. }) => "HandOver",
        }
    }
}

/// Takes what had been waiting at old owners, and never waits itself.
struct Parcels<K, M>(Arc<Part<K, M>>);

impl<K: RemoteKey, M: RemoteMessage> Actor for Parcels<K, M> {
    type Msg = Parcel<K, M>;
    type Error = Infallible;

    async fn handle(
        &mut self,
        parcel: Parcel<K, M>,
        cx: &mut Context<Self>,
    ) -> Result<(), Infallible> {
        let Parcel {
            range,
            token,
            letter,
        } = parcel;
        let ToDoor::Letter {
            key,
            message,
            guard,
            ..
        } = letter
        else {
            return Ok(());
        };
        let letter = Letter::new(key, message, Travelling::take(cx).into_context()).guarded(guard);
        let part = &self.0;
        if part.stage(range) == Stage::Taken(token) {
            let mut parcels = part.parcels.locked();
            parcels.entry((range, token)).or_default().push(letter);
        } else {
            // It came too late, or the range goes on to somebody else.
            part.line(range).left.locked().push_back(letter);
            part.pass_on_left(range);
        }
        part.changed();
        Ok(())
    }
}
