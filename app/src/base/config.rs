//! [`AppConfig`]: the settings that select a deployment.

use std::ffi::OsString;
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::secret;
#[cfg(feature = "cluster")]
use treewarden_cluster::NodeConfig;
use treewarden_persistence::backup::service::{Archive, BackupConfig};
use treewarden_supervisor::config::{self, Config, Sources};

use super::memory::default_index_cache;
use super::{AppError, Formats, NEWEST};

const PREFIX: &str = "TREEWARDEN";
/// The variable that names a configuration file.
const FILE_VARIABLE: &str = "TREEWARDEN_CONFIG";
/// The value of the setting `cluster`, and the name of such a cluster in its schema.
pub(crate) const ON_POSTGRES: &str = "postgres";
const NAME_BYTES_MAX: usize = 48;

/// The configuration of an [`App`](crate::App).
///
/// | Setting | Default | Meaning |
/// |---|---|---|
/// | `data_dir` | `data/NAME` | this process's own data directory |
/// | `database_url` | | the PostgreSQL server that stores the entities |
/// | `database_schema` | the app's name | the schema for the app's tables |
/// | `database_connections` | 10, or 3 with `cluster` | the most connections for the stores of one process |
/// | `cluster` | | `postgres` makes this process one of any number of [identical replicas](Self::cluster_on_postgres) |
/// | `cluster_listen` | the advertised address | where a replica listens for the others, with TCP and UDP |
/// | `cluster_advertise` | the interface to the database, and a free port | the `IP` or `IP:PORT` at which the others reach it |
/// | `cluster_secrets` | those in the database | a directory with `ca.pem`, `ca-key.pem` and `gossip.key` |
/// | `node_file` | | the [node's configuration](NodeConfig::from_file), which selects a cluster |
/// | `replicas` | 3, or 1 with a single voter | the number of replicas of each volume |
/// | `volumes` | 3 | the number of volumes of a new cluster |
/// | `session` | `"2.8s"` | how long a silent node keeps its ranges |
/// | `fast_failover` | `false` | whether a replica [can be evicted](Self::fast_failover) soon after a crash |
/// | `call_timeout` | `"30s"` | how long a call waits unless it has its own timeout |
/// | `handler_timeout` | `"600s"` | how long a handler may run before it is cancelled |
/// | `entity_memory_mib` | a quarter of the memory limit | the memory for active entities |
/// | `index_cache_kib` | an eighth of the memory limit, up to 128 MiB | the memory for the index of the stored keys |
/// | `idempotency_retention` | `"24h"` | how long an idempotency key is kept |
/// | `idempotency_keys_max` | no limit | the most idempotency keys in one process |
/// | `backlog_max` | 1,000,000 | the most undelivered messages in one process |
/// | `subscriptions_max` | 100,000 | the most open subscriptions in one process |
/// | `drain_timeout` | `"10s"` | how long a stopping process waits for its outbox calls |
/// | `suspects_wait` | `false` | whether all interrupted deliveries wait for a missing node |
/// | `disk_reserve_mib` | 256 | the most space that is held back for a full disk |
/// | `backup_dir` | | the directory or `s3://` URL for backups, which all nodes share |
/// | `backup_every` | | the time between scheduled backups |
/// | `backup_keep` | `"168h"` | how long each backup is kept at least |
/// | `restore_from` | | a directory of backups from which a new service starts |
/// | `restore_id` | the newest | the backup to restore |
/// | `listen` | `127.0.0.1:8080` | the address of the HTTP server |
/// | `operate` | `127.0.0.1:9464` | the address of metrics and probes; the dashboard has the next port |
/// | `notice` | `"5s"`, or 0 on loopback | how long the HTTP server keeps serving after `SIGTERM` |
/// | `http_drain_timeout` | `"15s"` | how long it then waits for its connections to close |
/// | `http_header_timeout` | `"30s"` | how long a client may take to send a request's headers |
/// | `http_idle_timeout` | `"75s"` | how long the server waits for a silent client |
/// | `http_connections_max` | half of the file descriptors | the most open connections |
/// | `log` | `info` | the log levels |
///
/// Only [`App::run`](crate::App::run) uses `listen` and the settings after it.
///
#[doc = include_str!("../../docs/deployments.md")]
#[must_use = "pass it to App::open"]
pub struct AppConfig {
    pub(crate) name: String,
    pub(crate) settings: Settings,
    /// The format level, which the app learns from its data.
    pub(crate) formats: Formats,
    #[cfg(feature = "cluster")]
    pub(crate) node: Option<NodeConfig>,
    /// What was read, including the settings for the supervision tree.
    pub(crate) read: Option<Config<Settings>>,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Settings {
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) database_url: Option<String>,
    pub(crate) database_schema: Option<String>,
    pub(crate) database_connections: Option<usize>,
    pub(crate) cluster: Option<String>,
    pub(crate) cluster_listen: Option<Listen>,
    pub(crate) cluster_advertise: Option<String>,
    pub(crate) cluster_secrets: Option<PathBuf>,
    pub(crate) node_file: Option<PathBuf>,
    pub(crate) replicas: Option<usize>,
    pub(crate) volumes: Option<u16>,
    pub(crate) session: Option<Time>,
    #[serde(deserialize_with = "super::config_values::switch")]
    pub(crate) fast_failover: bool,
    #[serde(with = "config::time")]
    pub(crate) call_timeout: Duration,
    pub(crate) handler_timeout: Time,
    #[serde(deserialize_with = "super::config_values::mebibytes")]
    pub(crate) entity_memory_mib: Option<u64>,
    #[serde(deserialize_with = "super::config_values::kibibytes")]
    pub(crate) index_cache_kib: Option<u64>,
    #[serde(with = "config::time")]
    pub(crate) idempotency_retention: Duration,
    pub(crate) idempotency_keys_max: usize,
    pub(crate) backlog_max: usize,
    pub(crate) subscriptions_max: usize,
    #[serde(with = "config::time")]
    pub(crate) drain_timeout: Duration,
    #[serde(deserialize_with = "super::config_values::switch")]
    pub(crate) suspects_wait: bool,
    #[serde(deserialize_with = "super::config_values::mebibytes")]
    pub(crate) disk_reserve_mib: u64,
    pub(crate) backup_dir: Option<PathBuf>,
    pub(crate) backup_every: Option<Time>,
    pub(crate) backup_keep: Option<Time>,
    pub(crate) restore_from: Option<PathBuf>,
    pub(crate) restore_id: Option<String>,
    #[serde(with = "treewarden_operate::address")]
    pub(crate) listen: SocketAddr,
    #[serde(with = "treewarden_operate::address")]
    pub(crate) operate: SocketAddr,
    pub(crate) notice: Option<Time>,
    #[serde(with = "config::time")]
    pub(crate) http_drain_timeout: Duration,
    #[serde(with = "config::time")]
    pub(crate) http_header_timeout: Duration,
    #[serde(with = "config::time")]
    pub(crate) http_idle_timeout: Duration,
    pub(crate) http_connections_max: Option<usize>,
    pub(crate) log: String,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Time(#[serde(with = "config::time")] pub(crate) Duration);

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Listen(#[serde(with = "treewarden_operate::address")] pub(crate) SocketAddr);

impl Default for Settings {
    fn default() -> Self {
        Self {
            data_dir: None,
            database_url: None,
            database_schema: None,
            database_connections: None,
            cluster: None,
            cluster_listen: None,
            cluster_advertise: None,
            cluster_secrets: None,
            node_file: None,
            replicas: None,
            volumes: None,
            session: None,
            fast_failover: false,
            call_timeout: Duration::from_secs(30),
            handler_timeout: Time(Duration::from_secs(600)),
            entity_memory_mib: None,
            index_cache_kib: None,
            idempotency_retention: Duration::from_secs(24 * 3600),
            // This value means that there is no limit, and `show` prints it as unset.
            idempotency_keys_max: isize::MAX as usize,
            backlog_max: 1_000_000,
            subscriptions_max: 100_000,
            drain_timeout: Duration::from_secs(10),
            suspects_wait: false,
            disk_reserve_mib: 256,
            backup_dir: None,
            backup_every: None,
            backup_keep: None,
            restore_from: None,
            restore_id: None,
            listen: ([127, 0, 0, 1], 8080).into(),
            operate: ([127, 0, 0, 1], 9464).into(),
            notice: None,
            http_drain_timeout: Duration::from_secs(15),
            http_header_timeout: Duration::from_secs(30),
            http_idle_timeout: Duration::from_secs(75),
            http_connections_max: None,
            log: "info".into(),
        }
    }
}

impl Settings {
    fn variable_names() -> Vec<String> {
        let defaults = serde_json::json!(Self::default());
        let fields = defaults.as_object().expect("the settings are a struct");
        fields.keys().map(|name| name.to_uppercase()).collect()
    }
}

impl AppConfig {
    /// Creates the default configuration: one process with the directory `data/NAME`.
    ///
    /// The name has up to 48 of the characters `a` to `z`, `0` to `9`, `_` and `-`, and starts with
    /// a letter. It is recorded with the data, so it cannot be changed later.
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            settings: Settings::default(),
            formats: Formats::new(NEWEST),
            #[cfg(feature = "cluster")]
            node: None,
            read: None,
        }
    }

    /// Reads the TOML file that `TREEWARDEN_CONFIG` names, if it is set, and then variables such as
    /// `TREEWARDEN__DATABASE_URL`, which take precedence. Relative paths start at the working
    /// directory.
    ///
    /// # Errors
    ///
    /// Fails if a setting is unknown or invalid, or if the file cannot be read.
    pub fn from_env(name: impl Into<String>) -> Result<Self, AppError> {
        Self::from_variables(name, std::env::vars_os())
    }

    /// Like [`from_env`](Self::from_env), with these variables instead of the environment.
    ///
    /// # Errors
    ///
    /// See [`from_env`](Self::from_env).
    pub fn from_variables(
        name: impl Into<String>,
        variables: impl IntoIterator<Item = (impl Into<OsString>, impl Into<OsString>)>,
    ) -> Result<Self, AppError> {
        let variables = variables.into_iter();
        let mut variables: Vec<(OsString, OsString)> = variables
            .map(|(name, value)| (name.into(), value.into()))
            .collect();

        // The database's URL can be in a file, and is then treated as if it were in its variable.
        let url_variable = format!("{PREFIX}__DATABASE_URL");
        let url = secret::read(&url_variable, |name| {
            let taken = variables.extract_if(.., |(other, _)| other == name);
            taken.last().map(|(_, value)| value)
        });
        if let Some(url) = url.map_err(AppError::Invalid)? {
            variables.push((url_variable.into(), url.into()));
        }
        let value_of = |name: &str| variables.iter().find(|(other, _)| other == name);

        // A variable with one underscore after the prefix is probably a mistyped setting. Ignoring
        // it could start the app without its data or its backups.
        let settings = Settings::variable_names().into_iter();
        for setting in settings.chain(["DATABASE_URL_FILE".into()]) {
            let wrong = format!("{PREFIX}_{setting}");
            let right = format!("{PREFIX}__{setting}");
            if value_of(&wrong).is_some() && value_of(&right).is_none() {
                return Err(AppError::Invalid(format!(
                    "{wrong} is not a setting; write {right}, with two underscores"
                )));
            }
        }

        let mut sources = Sources::new();
        if let Some((_, file)) = value_of(FILE_VARIABLE) {
            sources = sources.file(file);
        }
        let read = sources.variables(PREFIX, variables).read::<Settings>()?;
        Ok(Self {
            settings: Settings::clone(&read),
            read: Some(read),
            ..Self::new(name)
        })
    }

    /// Sets this process's own data directory.
    pub fn data_dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.settings.data_dir = Some(dir.into());
        self
    }

    /// Stores the entities in PostgreSQL.
    pub fn database_url(mut self, url: impl Into<String>) -> Self {
        self.settings.database_url = Some(url.into());
        self
    }

    /// Sets the PostgreSQL schema. The default is the app's name, with `_` for each `-`.
    pub fn database_schema(mut self, schema: impl Into<String>) -> Self {
        self.settings.database_schema = Some(schema.into());
        self
    }

    /// Limits the connections for the stores of this process. The default is 10, or 3 for a
    /// [replica](Self::cluster_on_postgres), which has one more connection for its leases.
    pub fn database_connections(mut self, connections: usize) -> Self {
        self.settings.database_connections = Some(connections);
        self
    }

    /// Makes this process one of any number of identical replicas, like the setting
    /// `cluster = "postgres"`. They coordinate through their [database](Self::database_url), and
    /// need no disk, name, seeds or certificates.
    ///
    /// A node configuration without voters replaces the generated name, address and secrets.
    pub fn cluster_on_postgres(mut self) -> Self {
        self.settings.cluster = Some(ON_POSTGRES.into());
        self
    }

    /// Sets the address on which a [replica](Self::cluster_on_postgres) listens for the others,
    /// with TCP and UDP. Port 0 selects a free port.
    pub fn cluster_listen(mut self, address: SocketAddr) -> Self {
        self.settings.cluster_listen = Some(Listen(address));
        self
    }

    /// Sets the address at which the other [replicas](Self::cluster_on_postgres) reach this one.
    /// Port 0 means the listening port.
    pub fn cluster_advertise(mut self, address: SocketAddr) -> Self {
        self.settings.cluster_advertise = Some(address.to_string());
        self
    }

    /// Makes a [replica](Self::cluster_on_postgres) read `ca.pem`, `ca-key.pem` and `gossip.key`
    /// from a directory, instead of keeping its secrets in the database.
    pub fn cluster_secrets(mut self, dir: impl Into<PathBuf>) -> Self {
        self.settings.cluster_secrets = Some(dir.into());
        self
    }

    /// Lets the other [replicas](Self::cluster_on_postgres) evict this one if its process crashes.
    /// Its callers then wait for less than a second instead of a whole [session](Self::session).
    /// A lone replica that is restarted at once takes up to about 1.1 seconds. The default is
    /// `false`.
    ///
    /// The replica sends about three times as many idle statements, and its reads wait after 0.3
    /// seconds without the database. If it is evicted while it still runs, the outside effects of
    /// its handlers can overlap with those of the next owner until its session would have expired.
    /// Replies, activities, outboxes and feeds keep their guarantees.
    pub fn fast_failover(mut self, is_enabled: bool) -> Self {
        self.settings.fast_failover = is_enabled;
        self
    }

    /// Makes this process a node of a cluster. It replaces the setting `node_file`. The node's
    /// configuration must name the [voters](NodeConfig::consensus).
    #[cfg(feature = "cluster")]
    pub fn node(mut self, node: NodeConfig) -> Self {
        self.node = Some(node);
        self
    }

    /// Sets the number of replicas of each volume. Use the same number on all nodes.
    pub fn replicas(mut self, replicas: usize) -> Self {
        self.settings.replicas = Some(replicas);
        self
    }

    /// Sets the number of volumes of a new cluster, from 1 to 256. The default is 3. Each volume
    /// has one leader, so use about one for each node. Only a restore can change the number.
    pub fn volumes(mut self, volumes: u16) -> Self {
        self.settings.volumes = Some(volumes);
        self
    }

    /// Sets how long a silent node keeps its ranges. See
    /// [`ShardingConfig::session`](treewarden_sharding::ShardingConfig::session).
    pub fn session(mut self, ttl: Duration) -> Self {
        self.settings.session = Some(Time(ttl));
        self
    }

    /// Sets how long a call waits unless it has [its own timeout](crate::Call::timeout).
    pub fn call_timeout(mut self, timeout: Duration) -> Self {
        self.settings.call_timeout = timeout;
        self
    }

    /// Cancels a handler that is still waiting after this time, unless its entity type has [its own
    /// timeout](crate::EntityOptions::handler_timeout). The default is ten minutes.
    pub fn handler_timeout(mut self, timeout: Duration) -> Self {
        self.settings.handler_timeout = Time(timeout);
        self
    }

    /// Limits the estimated memory of all active entities. Above it, idle ones are passivated.
    ///
    /// The default is a quarter of the container's limit or of the machine's memory on Linux, and
    /// 1 GiB elsewhere.
    pub fn entity_memory_mib(mut self, mebibytes: u64) -> Self {
        self.settings.entity_memory_mib = Some(mebibytes);
        self
    }

    /// Limits the memory for the index of the stored keys, which is otherwise on disk. The default
    /// is 128 MiB, or on Linux an eighth of the memory limit if that is less. A smaller cache causes
    /// more reads, and more and smaller files.
    pub fn index_cache_kib(mut self, kibibytes: u64) -> Self {
        self.settings.index_cache_kib = Some(kibibytes);
        self
    }

    pub(crate) fn index_cache(&self) -> treewarden_persistence::IndexCache {
        let bytes = self
            .settings
            .index_cache_kib
            .map(|kib| kib.saturating_mul(1024));
        treewarden_persistence::IndexCache::new(bytes.unwrap_or_else(default_index_cache))
    }

    /// Sets how long an [idempotency key](crate::Call::idempotency_key) is kept after its first
    /// use. The default is 24 hours. For work that the app retries, a key is kept until that work
    /// has ended.
    pub fn idempotency_retention(mut self, retention: Duration) -> Self {
        self.settings.idempotency_retention = retention;
        self
    }

    /// Limits the idempotency keys that one process keeps. By default there is no limit: they are
    /// on disk, and each takes about 3.3 bytes of memory.
    ///
    /// At the limit, calls with new keys fail with [`Busy`](crate::CallError::Busy).
    pub fn idempotency_keys_max(mut self, keys: usize) -> Self {
        self.settings.idempotency_keys_max = keys;
        self
    }

    /// Limits the undelivered messages of one process, including those in outboxes. Each takes
    /// about 300 bytes of memory. One receiver or outbox can have up to half of them. A command that
    /// would add to a full backlog fails with [`Busy`](crate::CallError::Busy).
    pub fn backlog_max(mut self, messages: usize) -> Self {
        self.settings.backlog_max = messages;
        self
    }

    /// Limits the open [subscriptions](crate::Subscribe) of one process. Further ones fail with
    /// [`TooMany`](crate::SubscriptionError::TooMany). The default is 100,000.
    pub fn subscriptions_max(mut self, subscriptions: usize) -> Self {
        self.settings.subscriptions_max = subscriptions;
        self
    }

    /// Sets how long a stopping process waits for the [outbox](crate::App::outbox) calls that are
    /// running. It serves its keys in the meantime. The remaining calls are cancelled, and repeated
    /// later. The default is 10 seconds.
    pub fn drain_timeout(mut self, timeout: Duration) -> Self {
        self.settings.drain_timeout = timeout;
        self
    }

    /// Makes all deliveries that were interrupted on a lost node wait until the cluster can lose
    /// another one. By default, only those wait that have a [recorded crash](crate::Suspect).
    ///
    /// This protects the majority from a handler that gets its process killed, for example by
    /// exhausting its memory. The price is that those deliveries do not fail over.
    pub fn suspects_wait(mut self, waits: bool) -> Self {
        self.settings.suspects_wait = waits;
        self
    }

    /// Limits the space that is held back so that a full process can start, delete and compact.
    /// The reserve starts at 32 MiB and grows with the data. The default limit is 256 MiB, and 0
    /// disables the reserve.
    pub fn disk_reserve_mib(mut self, mebibytes: u64) -> Self {
        self.settings.disk_reserve_mib = mebibytes;
        self
    }

    /// Sets the directory to which `treewarden backup` and the schedule write. In a cluster, it
    /// must be the same shared file system on all nodes. It is created if its parent exists.
    ///
    /// With the feature `s3`, it can also be a URL of the form `s3://BUCKET/PREFIX`.
    pub fn backup_dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.settings.backup_dir = Some(dir.into());
        self
    }

    /// Takes a backup whenever the newest one is this old. By default there is no schedule.
    pub fn backup_every(mut self, interval: Duration) -> Self {
        self.settings.backup_every = Some(Time(interval));
        self
    }

    /// Sets how long each backup is kept at least. The default is seven days.
    pub fn backup_keep(mut self, retention: Duration) -> Self {
        self.settings.backup_keep = Some(Time(retention));
        self
    }

    /// Makes a new service start with the data of the newest backup in `dir`. It has no effect once
    /// that restore has finished, and it is an error if the service has other data.
    pub fn restore_from(mut self, dir: impl Into<PathBuf>) -> Self {
        self.settings.restore_from = Some(dir.into());
        self
    }

    /// Selects the backup to [restore](Self::restore_from) by its ID.
    pub fn restore_id(mut self, id: impl Into<String>) -> Self {
        self.settings.restore_id = Some(id.into());
        self
    }

    /// Sets the address of the HTTP server of [`App::run`](crate::App::run).
    pub fn listen(mut self, address: SocketAddr) -> Self {
        self.settings.listen = address;
        self
    }

    /// Sets the address at which [`App::run`](crate::App::run) serves metrics and probes.
    pub fn operate(mut self, address: SocketAddr) -> Self {
        self.settings.operate = address;
        self
    }

    pub(crate) fn is_replica(&self) -> bool {
        self.settings.cluster.is_some()
    }

    pub(crate) fn connections(&self) -> usize {
        let default = if self.is_replica() { 3 } else { 10 };
        self.settings.database_connections.unwrap_or(default)
    }

    pub(crate) fn dir(&self) -> PathBuf {
        let default = || PathBuf::from("data").join(&self.name);
        self.settings.data_dir.clone().unwrap_or_else(default)
    }

    pub(crate) fn backups(&self) -> Option<BackupConfig> {
        let mut backups = BackupConfig::new(self.settings.backup_dir.as_ref()?);
        if let Some(Time(interval)) = self.settings.backup_every {
            backups = backups.every(interval);
        }
        if let Some(Time(retention)) = self.settings.backup_keep {
            backups = backups.keep(retention);
        }
        Some(backups)
    }

    pub(crate) fn schema(&self) -> String {
        let default = || self.name.replace('-', "_");
        self.settings
            .database_schema
            .clone()
            .unwrap_or_else(default)
    }

    /// Rejects settings that are empty, or that would have no effect without another one.
    pub(crate) fn check(&self) -> Result<(), AppError> {
        check_name("app", &self.name)?;
        self.check_not_empty()?;
        self.check_paths()?;

        match self.deployment_problem().or_else(|| self.value_problem()) {
            Some(problem) => Err(AppError::Invalid(format!("the setting {problem}"))),
            None => Ok(()),
        }
    }

    fn check_not_empty(&self) -> Result<(), AppError> {
        let settings = &self.settings;
        let is_empty_path = |path: &Option<PathBuf>| *path == Some(PathBuf::new());
        let is_empty = |text: &Option<String>| text.as_ref().is_some_and(|text| text.trim() == "");
        let empty = [
            ("data_dir", is_empty_path(&settings.data_dir)),
            ("node_file", is_empty_path(&settings.node_file)),
            ("cluster_secrets", is_empty_path(&settings.cluster_secrets)),
            ("backup_dir", is_empty_path(&settings.backup_dir)),
            ("restore_from", is_empty_path(&settings.restore_from)),
            ("restore_id", is_empty(&settings.restore_id)),
            ("database_url", is_empty(&settings.database_url)),
            ("database_schema", is_empty(&settings.database_schema)),
        ];

        if let Some((setting, _)) = empty.iter().find(|(_, is_empty)| *is_empty) {
            return Err(AppError::Invalid(format!(
                "the setting {setting} is empty; give it a value, or remove it"
            )));
        }
        Ok(())
    }

    fn check_paths(&self) -> Result<(), AppError> {
        let settings = &self.settings;
        super::typed_paths::check("data_dir", &self.dir(), false)?;
        if let Some(dir) = &settings.backup_dir {
            super::typed_paths::check("backup_dir", dir, true)?;
        }

        let archives = [
            ("backup_dir", &settings.backup_dir),
            ("restore_from", &settings.restore_from),
        ];
        for (setting, dir) in archives {
            if let Some(Err(error)) = dir.as_ref().map(|dir| Archive::at(dir).check()) {
                return Err(AppError::Invalid(format!(
                    "failed to use {setting}: {error}"
                )));
            }
        }
        Ok(())
    }

    /// Returns the first problem of the settings that select the cluster and the storage.
    ///
    /// "Replica" has two meanings here. `is_replica` is about the identical processes that the
    /// setting `cluster` selects. The setting `replicas` counts the copies of a volume, and only a
    /// cluster with a node configuration and without a database has volumes.
    fn deployment_problem(&self) -> Option<&'static str> {
        let settings = &self.settings;
        let has_node_config = settings.node_file.is_some();
        #[cfg(feature = "cluster")]
        let has_node_config = has_node_config || self.node.is_some();
        let has_database = settings.database_url.is_some();
        let configures_replica = settings.cluster_listen.is_some()
            || settings.cluster_advertise.is_some()
            || settings.cluster_secrets.is_some();
        let is_postgres = |value: &String| value.trim().eq_ignore_ascii_case(ON_POSTGRES);

        let problem = match settings.replicas {
            _ if !settings.cluster.as_ref().is_none_or(is_postgres) => {
                "cluster must be \"postgres\"; a cluster with voters is selected by node_file"
            }
            _ if self.is_replica() && !has_database => {
                "cluster is set, but database_url is not; replicas need both"
            }

            // A node configuration replaces the address and the secrets that these settings select.
            _ if configures_replica && (has_node_config || !self.is_replica()) => {
                "cluster_listen, cluster_advertise or cluster_secrets is set; they need cluster = \
                 \"postgres\", and no node_file"
            }
            _ if settings.fast_failover && !self.is_replica() => {
                "fast_failover is set, but only identical replicas have it; set cluster = \
                 \"postgres\", or remove it"
            }
            _ if settings.database_connections.is_some() && !has_database => {
                "database_connections is set, but database_url is not; set database_url, or \
                 remove database_connections"
            }
            _ if !(1..=1000).contains(&self.connections()) => {
                "database_connections must be from 1 to 1000"
            }
            _ if settings.volumes.is_some() && (has_database || !has_node_config) => {
                "volumes needs node_file, and has no effect with database_url; remove it"
            }
            _ if matches!(settings.volumes, Some(0 | 257..)) => "volumes must be from 1 to 256",
            Some(_) if self.is_replica() => {
                "replicas counts the copies of a volume; remove it, and start any number of processes"
            }
            Some(_) if !has_node_config => {
                "replicas is set, but node_file is not; a cluster needs both"
            }
            Some(_) if has_database => "replicas has no effect with database_url; remove one",
            Some(0) => "replicas is 0; it must be at least 1",
            _ if settings.database_schema.is_some() && !has_database => {
                "database_schema is set, but database_url is not; set database_url, or remove \
                 database_schema"
            }
            _ => return None,
        };
        Some(problem)
    }

    /// Returns the first problem of the settings that apply to every deployment.
    fn value_problem(&self) -> Option<&'static str> {
        let settings = &self.settings;
        // Two arms share this iterator. If the first arm takes an item, that arm matches, so the
        // second arm misses no item.
        let mut backup_times = settings.backup_every.iter().chain(&settings.backup_keep);

        // A `handler_timeout` of 0 is rejected when an entity type is added, because the type can
        // override it. The sharding raises a `session` that is too short to its minimum.
        let problem = match settings {
            _ if settings.call_timeout.is_zero() => "call_timeout is 0; it must be positive",
            _ if settings.index_cache_kib == Some(0) => "index_cache_kib is 0; it must be positive",
            _ if settings.entity_memory_mib == Some(0) => {
                "entity_memory_mib is 0; it must be positive"
            }
            _ if settings.idempotency_retention.is_zero() => {
                "idempotency_retention is 0; it must be positive"
            }
            _ if settings.idempotency_keys_max == 0 => {
                "idempotency_keys_max is 0; it must be positive"
            }
            _ if settings.backlog_max == 0 => "backlog_max is 0; it must be positive",
            _ if settings.subscriptions_max == 0 => "subscriptions_max is 0; it must be positive",
            _ if settings.backup_dir.is_none() && backup_times.next().is_some() => {
                "backup_dir is missing; backup_every and backup_keep need it"
            }
            _ if backup_times.any(|time| time.0.is_zero()) => {
                "backup_every or backup_keep is 0; both must be positive"
            }
            _ if settings.restore_id.is_some() && settings.restore_from.is_none() => {
                "restore_id is set, but restore_from is not; set restore_from, or remove restore_id"
            }
            _ if settings.http_header_timeout.is_zero() || settings.http_idle_timeout.is_zero() => {
                "http_header_timeout or http_idle_timeout is 0; both must be positive"
            }
            _ if settings.http_connections_max == Some(0) => {
                "http_connections_max is 0; it must be positive"
            }
            _ => return None,
        };
        Some(problem)
    }
}

/// Checks a name that becomes part of journal names, directory names and metric labels.
pub(crate) fn check_name(what: &str, name: &str) -> Result<(), AppError> {
    let is_allowed = |c: char| matches!(c, 'a'..='z' | '0'..='9' | '_' | '-');
    if name.len() <= NAME_BYTES_MAX
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(is_allowed)
    {
        return Ok(());
    }
    Err(AppError::Invalid(format!(
        "invalid {what} name {name:?}: a name starts with a letter, and has up to \
         {NAME_BYTES_MAX} of the characters a to z, 0 to 9, _ and -"
    )))
}

/// Leaves out the database URL, which may contain a password.
impl fmt::Debug for AppConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AppConfig")
            .field("name", &self.name)
            .field("data_dir", &self.dir())
            .field("node_file", &self.settings.node_file)
            .finish_non_exhaustive()
    }
}
