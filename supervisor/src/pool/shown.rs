//! Registers a pool's metrics and its resize action with the system.

use std::sync::Arc;

use treewarden_base::plural::counted;
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::{Inner, Workers};

/// The limit for the resize action: above any practical size, but small enough to start at once.
const WORKERS_MAX: u64 = 10_000;

pub(super) fn show<M: Send + 'static>(pool: &Arc<Inner<M>>) {
    let system = pool.resizer.tree.system();
    let path = pool.resizer.tree.path().clone();
    pool.router.register_metrics(system, path.clone());
    let pool = Arc::downgrade(pool);
    system.actions().add(move || {
        let now = Workers::new(pool.upgrade()?).count();
        let pool = pool.clone();
        let resize = move |order: ActionOrder| {
            let pool = pool.clone();
            async move {
                let after = order.number(1, WORKERS_MAX)?;
                let inner = pool.upgrade().ok_or_else(|| Failure::msg("the pool is gone"))?;
                let workers = Workers::new(inner);
                let before = workers.count();
                workers.resize(after as usize).await?;
                let after = counted(after, "worker", "workers");
                Ok(format!("was resized from {before} to {after}"))
            }
        };
        let effect = "Changes the number of workers. New ones start at once. Removed workers get no new messages, finish their pending work, and stop; \
            that can take a while.";
        let resize = Action::new(path.clone(), "resize", effect, resize);
        Some(vec![
            resize.input(format!("workers, from 1 to {WORKERS_MAX}"), now),
        ])
    });
}
