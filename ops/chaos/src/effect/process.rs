//! Pauses or kills this process.
//!
//! A stopped process cannot resume itself. So a helper shell in its own process group stops it, and
//! resumes it when the time is over. If the process has exited by then, the helper sends no signal.

use std::{
    process::{Child, Command, Stdio},
    time::Duration,
};

use treewarden_runtime::{System, keys};

use super::{Effect, Plan};
use crate::order::Order;

/// A pause cannot be ended early, so it is short.
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// The helper's script. `$1` is the process ID, `$2` the signal, and `$3` the pause in seconds.
///
/// The script first waits for a second, so that the client gets its response. Where `/proc` exists,
/// the script checks that the process is still its parent.
const HELPER: &str = r#"
is_there() {
    read -r _ _ _ parent _ 2>/dev/null < /proc/$$/stat || parent=$1
    [ "$parent" = "$1" ]
}
sleep 1
is_there "$1" && kill -s "$2" "$1"
[ "$2" = STOP ] || exit 0
sleep "$3"
is_there "$1" && kill -s CONT "$1"
"#;

struct Helper(Option<Child>);

impl Effect for Helper {}

impl Drop for Helper {
    fn drop(&mut self) {
        // The helper may be about to stop this process, and only the helper can resume it. So the
        // helper is never killed, only reaped.
        if let Some(mut helper) = self.0.take() {
            let reaper = std::thread::Builder::new().name("chaos-helper".into());
            // If the thread cannot start, the helper stays a zombie until this process exits.
            let _ = reaper.spawn(move || helper.wait());
        }
    }
}

pub(super) fn pause(system: &System, order: &Order) -> Result<Plan, String> {
    if order.lasts > PAUSE_MAX {
        return Err("a pause lasts 60s at most, because it cannot be ended early".into());
    }
    check(system, order)?;
    let seconds = order.lasts.as_secs().max(1);
    let text = format!("pauses this process for {seconds} s, in a second");
    Ok(Plan::new("node", text, move |counter| {
        let helper = help("STOP", seconds)?;
        counter.note();
        Ok(Box::new(helper))
    }))
}

pub(super) fn kill(system: &System, order: &Order) -> Result<Plan, String> {
    check(system, order)?;
    let text = "kills this process in a second; its process manager has to restart it";
    Ok(Plan::new("node", text, |counter| {
        let helper = help("KILL", 0)?;
        counter.note();
        Ok(Box::new(helper))
    }))
}

/// Checks that the process can be signaled, and that other members can continue without it.
fn check(system: &System, order: &Order) -> Result<(), String> {
    if !cfg!(unix) {
        return Err("processes can be stopped only on Unix".into());
    }
    if std::process::id() == 1 {
        return Err(
            "this is process 1 of its container, which no signal from within can stop; start it below an init, as with docker run --init"
                .into(),
        );
    }
    if others_alive(system) == 0 && !order.may_hit_last {
        return Err(
            "no other node would keep running; add last=true to affect this one anyway".into(),
        );
    }
    Ok(())
}

/// Returns the number of other members that this node considers alive.
fn others_alive(system: &System) -> u64 {
    let figures = system.metrics().read();
    let members = figures
        .iter()
        .filter(|family| family.name == keys::members::METRIC);
    let alive = members.flat_map(|family| &family.samples).filter(|sample| {
        sample
            .labels
            .iter()
            .any(|(_, value)| value == keys::member_state::ALIVE)
    });
    alive.map(|sample| sample.value as u64).sum()
}

fn help(signal: &str, seconds: u64) -> Result<Helper, String> {
    let mut command = Command::new("sh");
    treewarden_base::secret::withhold(&mut command);
    command
        .args(["-c", HELPER, "chaos-helper"])
        .args([std::process::id().to_string(), signal.into()])
        .arg(seconds.to_string())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    let started = command.spawn();
    started
        .map(|helper| Helper(Some(helper)))
        .map_err(|error| format!("failed to start the helper shell: {error}"))
}
