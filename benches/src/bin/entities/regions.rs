//! Counters in two regions, each with a file store.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use treewarden_persistence::Store;
use treewarden_persistence::storage::Files;
use treewarden_regions::crdt::{Convergent, Counter};
use treewarden_regions::{
    Change, Regions, RegionsConfig, Replicated, ReplicatedEntities, ReplicatedKind,
};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_supervisor::Supervisor;

use crate::cluster::{CALLERS, callers, data_directory, settings};

#[derive(Clone, Default, Serialize, Deserialize)]
struct Likes(Counter);

impl Convergent for Likes {
    fn merge(&mut self, other: &Self) {
        self.0.merge(&other.0);
    }
}

impl Replicated for Likes {
    type Key = u64;
    type Msg = (i64, Reply<i128>);

    fn handle(
        &mut self,
        (more, reply): Self::Msg,
        cx: &mut Change<'_, Self>,
    ) -> Result<(), Failure> {
        self.0.add(cx.replica(), more);
        cx.reply(reply, self.0.value());
        Ok(())
    }
}

/// Measures the changes per second.
pub(crate) async fn changes(keys: u64) -> Result<f64, Failure> {
    const NAMES: [&str; 2] = ["eu", "us"];
    let folder = data_directory()?;
    let mut seed = None;
    let mut all = Vec::new();
    let mut trees = Vec::new();
    for name in NAMES {
        let system = System::new(name);
        let regions = Regions::join(
            &system,
            settings(name, seed),
            RegionsConfig::new(name, NAMES),
        )
        .await?;
        seed = Some(regions.node().local_addr());
        let store = Store::open(Files::at(folder.path().join(name))).await?;
        let (likes, child) = regions.kind(ReplicatedKind::new("likes"), &store);
        trees.push(
            Supervisor::one_for_one("bench")
                .child(child)
                .start(&system)
                .await?,
        );
        all.push(likes);
    }
    change(&all[0], &all[1], 1).await?;
    let begun = Instant::now();
    let each = keys / 2 / CALLERS;
    change(&all[0], &all[1], each).await?;
    Ok((each * CALLERS) as f64 / begun.elapsed().as_secs_f64())
}

/// Makes changes on `here`, and waits until all of them are replicated to `there`.
async fn change(
    here: &ReplicatedEntities<Likes>,
    there: &ReplicatedEntities<Likes>,
    each: u64,
) -> Result<(), Failure> {
    let likes = here.clone();
    callers(each, move |key| {
        let likes = likes.clone();
        async move { Ok(likes.ask(&key, |reply| (1, reply)).await.map(drop)?) }
    })
    .await?;
    for key in 0..CALLERS {
        let expected = here.ask(&key, |reply| (0, reply)).await?;
        while there.ask(&key, |reply| (0, reply)).await? != expected {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    Ok(())
}
