//! Receives states from other regions, and passes each to its entity on any node of this region.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Key};
use treewarden_runtime::{Actor, Context, Failure, Reply};

use crate::crdt::Replica;
use crate::entity::{Input, Source};
use crate::record::Record;
use crate::regions::Shared;
use crate::replicated::Replicated;

/// This is shorter than the sender's timeout, so that the sender learns which entity is slow.
const MERGE_MAX: Duration = Duration::from_secs(20);

/// The message between regions. When all states are durable, the reply names the replica of each.
#[derive(Serialize, Deserialize)]
pub(crate) struct Merge {
    pub(crate) records: Vec<Record>,
    pub(crate) reply: Reply<Result<Vec<Replica>, String>>,
}

impl RemoteMessage for Merge {
    const NAME: &'static str = "treewarden/regions";
    const VERSION: u32 = 1;
}

pub(crate) fn target(kind: &str) -> String {
    format!("treewarden/regions/{kind}")
}

pub(crate) struct Receiver<S: Replicated> {
    pub(crate) shared: Arc<Shared>,
    pub(crate) entities: Entities<S::Key, Input<S::Msg>>,
    pub(crate) is_exposed: bool,
}

impl<S: Replicated> Actor for Receiver<S> {
    type Msg = Merge;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.shared
            .node
            .expose(&target(self.entities.kind()), &cx.myself())?;
        self.is_exposed = true;
        Ok(())
    }

    async fn handle(
        &mut self,
        Merge { records, reply }: Merge,
        cx: &mut Context<Self>,
    ) -> Result<(), Failure> {
        let entities = self.entities.clone();
        let merging = async move {
            let all = records
                .into_iter()
                .map(|record| merge::<S>(&entities, record));
            reply.send(join_all(all).await.into_iter().collect());
        };
        cx.spawn(merging).await;
        Ok(())
    }
}

impl<S: Replicated> Drop for Receiver<S> {
    fn drop(&mut self) {
        if self.is_exposed {
            self.shared.node.withdraw(&target(self.entities.kind()));
        }
    }
}

async fn merge<S: Replicated>(
    entities: &Entities<S::Key, Input<S::Msg>>,
    record: Record,
) -> Result<Replica, String> {
    let key = record.key::<S>().map_err(|why| {
        format!("failed to decode a key; the regions may use different key types: {why}")
    })?;
    let ask = entities.ask(&key, |reply| Input(Source::Region(record, reply)));
    let merged = ask
        .timeout(MERGE_MAX)
        .await
        .unwrap_or_else(|error| Err(error.to_string()));
    merged.map_err(|why| format!("{:?}: {why}", key.text()))
}
