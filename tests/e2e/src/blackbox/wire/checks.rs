//! What must hold while a fault lasts: service, bounded connections and true health.

use std::io;
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use crate::blackbox::database::server;
use crate::blackbox::driver::{Access, Driver};
use crate::blackbox::protocol::{
    Effects, INBOX_SCHEMA, Key, LIST_EXPORT, MIRROR_EXPORT, Request, TARGET_CONNECTIONS,
};
use crate::nodes::node_name;

/// The time in which an app must overcome a fault that is still there. It allows for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(90);
const POLL: Duration = Duration::from_secs(1);
/// Three connections for the stores and one for the leases. Each of the two pools may probe.
const STORE_CONNECTIONS_MAX: usize = 3 + 1 + 2;
/// The target's connections, four for the inbox and one for its notifications, in three pools.
const TARGET_CONNECTIONS_MAX: usize = TARGET_CONNECTIONS + 4 + 1 + 3;
/// Enough padding to make each commit larger than a packet.
const PADDING: usize = 2000;

impl Driver {
    /// Runs the clients until `problem` returns `None`, and counts the connections in the meantime.
    pub(super) fn require(
        &mut self,
        mut problem: impl FnMut(&mut Self) -> io::Result<Option<String>>,
    ) -> io::Result<()> {
        let since = Instant::now();
        loop {
            self.require_bounded_connections()?;
            match problem(self)? {
                None => return Ok(()),
                Some(problem) if since.elapsed() > TIMEOUT => {
                    return Err(io::Error::other(format!("after {TIMEOUT:?}, {problem}")));
                }
                Some(_) => self.run_for(POLL)?,
            }
        }
    }

    /// Runs the clients for this long, and counts the connections in the meantime.
    pub(super) fn observe_for(&mut self, time: Duration) -> io::Result<()> {
        let since = Instant::now();
        while since.elapsed() < time {
            self.run_for(POLL)?;
            self.require_bounded_connections()?;
        }
        Ok(())
    }

    /// A server process outlives its connection for a moment, so only a lasting excess counts.
    fn require_bounded_connections(&mut self) -> io::Result<()> {
        let mut excess = String::new();
        for _ in 0..8 {
            excess = self.excess_connections();
            if excess.is_empty() {
                return Ok(());
            }
            self.run_for(POLL)?;
        }
        Err(io::Error::other(format!("connections pile up: {excess}")))
    }

    fn excess_connections(&mut self) -> String {
        // The idle connections of a pooler are its own, and so are those that a proxy keeps open.
        let wire = self.wire();
        let has_pooler = wire.pooler.is_some();
        let proxies = wire.proxies.iter();
        let dead: usize = proxies.map(|proxy| proxy.dead.locked().len()).sum();

        server(self).sql(&format!(
            "SELECT application_name || ' has ' || count(*) FROM pg_stat_activity
             WHERE usename = 'trusted' AND (state <> 'idle' OR NOT {has_pooler})
             GROUP BY application_name
             HAVING count(*) - {dead} > CASE WHEN application_name LIKE 'stores%'
                 THEN {STORE_CONNECTIONS_MAX} ELSE {TARGET_CONNECTIONS_MAX} END"
        ))
    }

    /// Requires these nodes to write every key in use.
    pub(super) fn require_writes(&mut self, nodes: &[usize]) -> io::Result<()> {
        let mut keys = Self::hot_keys();
        self.require(|driver| {
            let open = driver.try_access(nodes, &keys, Access::Write(PADDING), TIMEOUT / 6)?;
            keys = open.iter().map(|id| driver.history()[*id].key).collect();
            Ok((!keys.is_empty()).then(|| format!("{keys:?} are still not served")))
        })
    }

    /// Commits the next message to the SQL inbox, on a direct connection.
    pub(super) fn send_to_inbox(&mut self) {
        self.wire().sent += 1;
        let value = self.wire().sent;
        server(self).sql(&format!(
            r#"SELECT {INBOX_SCHEMA}.send('mirrors', 'inbox', 'receive', '{{"value": {value}}}')"#
        ));
    }

    /// Requires a new message to pass the inbox, its entity and an export. All messages must be
    /// there once and in order.
    pub(super) fn require_inbox(&mut self) -> io::Result<()> {
        self.send_to_inbox();
        let sent: Vec<u64> = (1..=self.wire().sent).collect();
        self.require(|driver| {
            let exported = driver.exported(MIRROR_EXPORT, "inbox", "received")?;
            Ok((exported != sent)
                .then(|| format!("the inbox got {sent:?}, but the export has {exported:?}")))
        })
    }

    /// Requires the export to get the values that each list has now.
    pub(super) fn require_export(&mut self) -> io::Result<()> {
        let mut lists = Self::hot_keys();
        lists.retain(|key| matches!(key, Key::List(_)));

        for list in lists {
            let mut wanted: Option<Effects> = None;
            self.require(|driver| {
                if wanted.is_none() {
                    let reply = driver.inquire(0, &Request::Effects(list))?;
                    wanted = reply.and_then(Result::<Effects, String>::ok);
                }
                let Some(Effects { values, .. }) = &wanted else {
                    return Ok(Some(format!("{list} cannot be read")));
                };

                // The clients keep appending, so the export can have more.
                let exported = driver.exported(LIST_EXPORT, &list.to_string(), "values")?;
                let problem = || format!("{list} is {values:?}, but its export is {exported:?}");
                Ok((!exported.starts_with(values)).then(problem))
            })?;
        }
        Ok(())
    }

    fn exported(&self, table: &str, key: &str, field: &str) -> io::Result<Vec<u64>> {
        let values = server(self).sql(&format!(
            "SELECT coalesce((SELECT state->'{field}' FROM {table} WHERE key = '{key}'), '[]')"
        ));
        Ok(serde_json::from_str(&values)?)
    }

    /// Requires the health problems of a node to be as `expectation` describes them.
    pub(super) fn require_health(
        &mut self,
        node: usize,
        expectation: &str,
        is_expected: impl Fn(&[String]) -> bool,
    ) -> io::Result<()> {
        let name = node_name(node);
        self.require(|driver| {
            let problems: Option<Vec<String>> = driver.inquire(node, &Request::Health)?;
            let is_true = problems.as_deref().is_some_and(&is_expected);
            Ok((!is_true).then(|| format!("{name} {expectation}, but reports {problems:?}")))
        })
    }

    /// Requires calls, the inbox and the exports to work, and all nodes to report no problem.
    pub(in crate::blackbox) fn require_full_service(&mut self) -> io::Result<()> {
        self.require_writes(&self.nodes())?;
        self.require(|driver| {
            let missing = server(driver).sql(&format!(
                "SELECT name FROM unnest(ARRAY['{LIST_EXPORT}', '{MIRROR_EXPORT}', '{INBOX_SCHEMA}.inbox']) name
                 WHERE to_regclass(name) IS NULL"
            ));
            Ok((!missing.is_empty()).then(|| format!("these tables are missing: {missing}")))
        })?;
        self.require_inbox()?;
        self.require_export()?;

        for node in self.nodes() {
            self.require_health(node, "serves", <[String]>::is_empty)?;
        }
        Ok(())
    }
}
