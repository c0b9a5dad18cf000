//! Reloads a node's certificates and gossip keys, and reports invalid files and expiry.

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::time::sleep;
use treewarden_base::task;
use treewarden_base::{clock::wall_clock, sync::MutexExt, text};
use treewarden_runtime::{Failure, HealthProblem, Severity, SystemEvent};

use super::{Inner, link_keys};
use crate::{
    agent::AgentCallError,
    datagram::{Key, Keyring},
    membership::Metadata,
    transport::Credentials,
};

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Files are replaced one by one, so only this many consecutive failures are a problem.
const FAILURES_MIN: u32 = 3;
/// A certificate is reported for the last fifth of its validity, but at most for this long.
const WARNING_MAX: Duration = Duration::from_secs(14 * 24 * 3600);
/// The metadata key for the expiry of a reloaded certificate, which open links have not seen.
const RENEWED_UNTIL: &str = "$certificate";

/// The file from which the keys were read.
pub(super) struct KeyFile(pub(super) Option<PathBuf>);

/// A configuration is printed in the same way wherever it comes from.
impl fmt::Debug for KeyFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KeyFile")
    }
}

pub(super) fn renewed_until(metadata: &Metadata) -> Option<Duration> {
    let seconds: u32 = metadata.values.get(RENEWED_UNTIL)?.parse().ok()?;
    Some(Duration::from_secs(seconds.into()))
}

/// Starts a task for each kind of secret that comes from files, which reloads it until the node has
/// stopped. Also publishes the expiry of a renewed certificate, and registers a health check for
/// the expiry.
///
/// `keys` are the gossip keys in use, with which each version of `key_file` is compared.
pub(super) fn watch(node: &Arc<Inner>, key_file: Option<PathBuf>, mut keys: Keyring) {
    if let Some(path) = key_file {
        let mut status = Status::new(node, "gossip keys");
        task::detach(async move {
            while status.next_check().await {
                let result = reload_keys(&status.node, &path, &mut keys).await;
                status.record(result.map_err(|error| format!("{}: {error}", path.display())));
            }
        });
    }

    // A node with plaintext links has no certificate.
    let Some(credentials) = node.credentials.clone() else {
        return;
    };
    let weak = Arc::downgrade(node);
    node.system.health().add(move || {
        let node = running(&weak)?;
        let credentials = node.credentials.as_ref()?;
        let starts = credentials.starts_at().unwrap_or_default();
        let reason = credentials
            .ends_at()
            .and_then(|ends| expiry(starts, ends, wall_clock()));
        let problem = |reason| {
            HealthProblem::degraded(component(&node), reason)
                .with_detail("renew it; other nodes refuse new links with an expired certificate")
        };
        Some(reason.map(problem).into_iter().collect())
    });

    let initial_expiry = credentials.ends_at();
    task::detach(keep_expiry_published(Arc::downgrade(node), initial_expiry));

    // Credentials from memory can expire too, but there is nothing to reload.
    if credentials.has_files() {
        let mut status = Status::new(node, "certificates");
        task::detach(async move {
            while status.next_check().await {
                let result = reload_certificates(&credentials).await;
                status.record(result.map_err(|error| error.to_string()));
            }
        });
    }
}

/// Returns the node unless it has stopped. A program can keep the handle of a stopped node.
fn running(node: &Weak<Inner>) -> Option<Arc<Inner>> {
    node.upgrade().filter(|node| !node.agent.has_stopped())
}

fn component(node: &Inner) -> String {
    format!("secrets/{}", node.cluster)
}

fn expiry(starts: Duration, ends: Duration, now: Duration) -> Option<&'static str> {
    let warning = WARNING_MAX.min(ends.saturating_sub(starts) / 5);
    match ends.checked_sub(now) {
        None => Some("this node's certificate has expired"),
        Some(left) => (left < warning).then_some("this node's certificate expires soon"),
    }
}

async fn reload_certificates(credentials: &Credentials) -> Result<bool, Failure> {
    let shared = credentials.clone();
    Ok(task::spawn_blocking(move || shared.reload()).await??)
}

impl super::Node {
    /// Continues with a renewed certificate of this node. Not part of the public API.
    #[doc(hidden)]
    pub async fn renew_credentials(&self, renewed: &Credentials) {
        if let Some(credentials) = &self.inner.credentials {
            credentials.replace(renewed);
            // `keep_expiry_published` retries after a failure, and logs it.
            let _ = publish_expiry(&self.inner).await;
        }
    }
}

/// Keeps the expiry of the certificate in the metadata, from its first change until the node stops.
///
/// The expiry is compared at each check, because the program can reload the credentials itself or
/// replace the metadata, and the agent can refuse a change.
async fn keep_expiry_published(node: Weak<Inner>, initial_expiry: Option<Duration>) {
    let mut is_renewed = false;
    let mut has_logged_refusal = false;
    loop {
        sleep(CHECK_EVERY).await;
        let Some(node) = running(&node) else {
            return;
        };

        // After a return to the initial certificate, open links may have seen the other one.
        is_renewed |= node.certificate_ends() != initial_expiry;
        if !is_renewed {
            continue;
        }

        match publish_expiry(&node).await {
            Ok(()) => has_logged_refusal = false,
            // A node that is down publishes the expiry after it has rejoined.
            Err(error) if !has_logged_refusal && !node.agent.state().is_down() => {
                has_logged_refusal = true;
                tracing::warn!(%error, "failed to tell other nodes when the new certificate expires; retrying");
            }
            Err(_) => {}
        }
    }
}

/// Writes the expiry of the certificate to the metadata, unless the metadata already has it.
async fn publish_expiry(node: &Inner) -> Result<(), AgentCallError> {
    let Some(ends) = node.certificate_ends() else {
        return Ok(());
    };
    let seconds = ends.as_secs().to_string();
    if node.agent.metadata().values.get(RENEWED_UNTIL) == Some(&seconds) {
        return Ok(());
    }

    let publish = |metadata: &mut Metadata| {
        metadata.values.insert(RENEWED_UNTIL.into(), seconds);
    };
    node.agent.change_metadata(publish).await
}

async fn reload_keys(node: &Weak<Inner>, path: &Path, old: &mut Keyring) -> Result<bool, Failure> {
    let path = path.to_owned();
    let new = Keyring::from_lines(&task::spawn_blocking(move || text::read(&path)).await??)?;
    let has_changed = !new.sealing_first().eq(old.sealing_first());
    let Some(node) = node.upgrade().filter(|_| has_changed) else {
        return Ok(false);
    };
    let has = |keys: &Keyring, key: &Key| keys.sealing_first().any(|other| other == key);
    if !has(old, new.sealing()) || !has(&new, old.sealing()) {
        return Err(Failure::msg(
            "this change would cut the node off from nodes that have the previous file; append the \
             new key on all nodes, then move it to the first line, and then remove the old key",
        ));
    }
    // Adding the old keys too makes their removal succeed if the program has removed them already.
    for key in new.sealing_first().chain(old.sealing_first()) {
        node.agent.add_key(key.clone()).await?;
    }
    node.agent.use_key(new.sealing().clone()).await?;
    for key in old.sealing_first() {
        if !has(&new, key) {
            node.agent.remove_key(key.clone()).await?;
        }
    }
    node.links.set_keys(link_keys(&new));
    *old = new;
    Ok(true)
}

/// Reports the results of reloading one kind of secret.
struct Status {
    node: Weak<Inner>,
    secret: &'static str,
    failures: u32,
    problem: Arc<Mutex<Option<HealthProblem>>>,
}

impl Status {
    fn new(node: &Arc<Inner>, secret: &'static str) -> Self {
        let problem = Arc::new(Mutex::new(None));
        let weak_problem = Arc::downgrade(&problem);
        let weak_node = Arc::downgrade(node);
        node.system.health().add(move || {
            running(&weak_node)?;
            Some(weak_problem.upgrade()?.locked().iter().cloned().collect())
        });
        Self {
            node: Arc::downgrade(node),
            secret,
            failures: 0,
            problem,
        }
    }

    /// Waits for the next check, and returns whether the node is still running.
    async fn next_check(&self) -> bool {
        sleep(CHECK_EVERY).await;
        running(&self.node).is_some()
    }

    /// Reports the result of one reload. `Ok(true)` means that the secret has changed.
    ///
    /// The health problem is set after [`FAILURES_MIN`] consecutive failures, and shows the latest
    /// error. A success clears it.
    fn record(&mut self, result: Result<bool, String>) {
        let secret = self.secret;
        let Some(node) = running(&self.node) else {
            return;
        };
        let emit = |kind, severity, text: String| {
            node.emit_event(|| SystemEvent::new("node", kind, text).severity(severity))
        };

        match result {
            Ok(has_changed) => {
                self.failures = 0;
                *self.problem.locked() = None;
                if has_changed {
                    let text = format!("reloaded the {secret}");
                    tracing::info!("{text}");
                    emit("secrets.reloaded", Severity::Info, text);
                }
            }
            Err(error) => {
                self.failures = self.failures.saturating_add(1);
                let reason =
                    format!("failed to reload the {secret}; the previous ones stay in use");

                // One failure may come from a file that was being replaced. A lasting one is logged
                // once.
                if self.failures == FAILURES_MIN {
                    tracing::warn!(error, "{reason}");
                    emit(
                        "secrets.refused",
                        Severity::Warn,
                        format!("{reason}: {error}"),
                    );
                }
                if self.failures >= FAILURES_MIN {
                    *self.problem.locked() =
                        Some(HealthProblem::degraded(component(&node), reason).with_detail(error));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warning_period_follows_the_validity() {
        let hours = |hours: u64| Duration::from_secs(hours * 3600);
        for (validity, last_quiet_hour) in [(365 * 24, 351 * 24), (25, 20)] {
            let at = |hour| expiry(hours(0), hours(validity), hours(hour));
            assert_eq!(at(last_quiet_hour), None);
            assert!(at(last_quiet_hour + 1).unwrap().ends_with("expires soon"));
            assert!(at(validity + 1).unwrap().ends_with("has expired"));
        }
    }
}
