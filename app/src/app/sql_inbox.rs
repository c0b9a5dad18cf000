//! Adds the SQL inbox to an [`App`].

use super::App;
use crate::base::AppError;
use crate::features::sql_inbox::{SqlInbox, SqlSender, install};

impl App {
    /// Lets the program's own PostgreSQL transactions send commands to entities:
    /// `SELECT treewarden.send('orders', '7', 'ship', '{"express": true}')`.
    ///
    /// A command takes effect exactly once if its transaction commits. It is then a
    /// [message](crate::Context::send). The app creates the function and its tables when it starts,
    /// and works in every deployment. See [Your data in your own database](https://github.com/treewarden/treewarden/blob/main/docs/guides/sql.md).
    ///
    /// # Errors
    ///
    /// Fails if an exposed command does not exist, if the schema's name breaks the [rules for an
    /// app's name](crate::AppConfig::new), or if the app already has an inbox.
    #[inline]
    #[cfg(feature = "postgres")]
    pub fn sql_inbox(&mut self, inbox: SqlInbox) -> Result<SqlSender, AppError> {
        if self.has_sql_inbox {
            let error = "the app already has an SQL inbox; expose all commands in that one";
            return Err(AppError::invalid(error));
        }
        let sender = install(&mut self.wiring, self.read_models.rivals.clone(), inbox)?;
        self.has_sql_inbox = true;
        Ok(sender)
    }
}
