//! The black-box app with two exports and an SQL inbox.

use serde_json::Value;
use treewarden::app::{PostgresTarget, SqlInbox};
use treewarden::cluster::Node;
use treewarden::prelude::{Failure, Tree};
use treewarden_tests::blackbox::{
    INBOX_SCHEMA, LIST_EXPORT, MIRROR_EXPORT, Request, TARGET_CONNECTIONS, TARGET_URL,
};
use treewarden_tests::nodes::NodeSettings;

use crate::app;

pub(crate) struct Service(app::Service);

impl crate::blackbox::Service for Service {
    async fn start(settings: &NodeSettings) -> Result<(Self, Tree), Failure> {
        let url = std::env::var(TARGET_URL)?;
        let target = PostgresTarget::with_connections(&url, TARGET_CONNECTIONS)?;

        let starting = app::Service::start_with(settings, |app, lists, mirrors| {
            app.export(lists, LIST_EXPORT, &target)?;
            app.export(mirrors, MIRROR_EXPORT, &target)?;
            let inbox = SqlInbox::new(&target).schema(INBOX_SCHEMA);
            app.sql_inbox(inbox.expose(mirrors, "receive"))?;
            Ok(())
        });
        let (service, tree) = starting.await?;
        Ok((Self(service), tree))
    }

    fn node(&self) -> Option<&Node> {
        self.0.node()
    }

    async fn handle(&self, request: Request) -> Value {
        self.0.handle(request).await
    }
}
