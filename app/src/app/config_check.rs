//! [`AppConfig::show`]: the effective settings, and their check without a start.

use serde_json::{Value, json};
use treewarden_operate::logs::Logs;

use super::run::notice;
use crate::base::memory::{default_budget, default_index_cache};
use crate::base::{AppConfig, AppError, Time};
use crate::deployment::Deployment;

impl AppConfig {
    /// Validates the settings, and returns them as TOML, with the memory sizes that this machine
    /// would use and without credentials. No port, data directory or connection is opened.
    ///
    /// # Errors
    ///
    /// Fails if a setting, the node file or an S3 variable is invalid.
    pub fn show(&self) -> Result<String, AppError> {
        self.check()?;
        Deployment::check(self)?;

        // The builder only validates the log levels. It is dropped without installing a logger.
        let logs = Logs::builder(&self.name).levels(&self.settings.log);
        drop(logs.map_err(AppError::invalid)?);

        // These defaults are computed at the start, and the operator needs the effective values.
        let mut settings = self.settings.clone();
        settings.data_dir = Some(self.dir());
        settings.notice = Some(Time(notice(&settings)));

        // Both defaults are in bytes, and the settings are in MiB and KiB.
        (settings.entity_memory_mib).get_or_insert_with(|| default_budget() >> 20);
        (settings.index_cache_kib).get_or_insert_with(|| default_index_cache() >> 10);

        // The other database settings stay unset without a URL, because `check` would reject them.
        if let Some(url) = &mut settings.database_url {
            *url = without_credentials(url);
            settings.database_connections = Some(self.connections());
            settings.database_schema = Some(self.schema());
        }

        // This fails for a path that is not UTF-8.
        let settings = serde_json::to_value(settings).map_err(AppError::invalid)?;
        let line = |(name, value): (&String, &Value)| {
            // `isize::MAX` is the default of `idempotency_keys_max`, and means that there is no
            // limit.
            if value.is_null() || *value == json!(isize::MAX) {
                format!("# {name} is not set\n")
            } else {
                format!("{name} = {value}\n")
            }
        };
        Ok(settings
            .as_object()
            .into_iter()
            .flatten()
            .map(line)
            .collect())
    }
}

fn without_credentials(url: &str) -> String {
    #[cfg(feature = "postgres")]
    if let Ok(address) = treewarden_postgres::Address::parse(url) {
        return address.place().into();
    }
    let _ = url;
    "(hidden)".into()
}
