//! The backup of the only app in a process.

use std::time::Duration;

use treewarden_runtime::{ActionOrder, Failure, System};

/// Takes a backup as `treewarden backup` does.
pub(crate) async fn back_up(system: &System) -> Result<(), Failure> {
    let act = async |verb: &str, value: &str| {
        let mut actions = system.actions().all().into_iter();
        let action =
            actions.find(|action| action.path.starts_with("backup/") && action.verb == verb);
        let action = action.expect("an app has this action");
        action.act(ActionOrder::by("benchmark").value(value)).await
    };
    let started = act("start", "incremental").await?;
    let run = started.rsplit(' ').next().unwrap_or_default();
    while !act("progress.json", run)
        .await?
        .contains(r#""is_done":true"#)
    {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
