//! Backups that are restored into PostgreSQL and out of it.

use treewarden_test_support::{postgres, soak, temp_dir};

use super::fixtures::bank::*;

#[tokio::test]
async fn backup_is_restored_into_postgresql_and_out_of_it() {
    let Some(server) = postgres::Server::shared() else {
        return;
    };
    let first = temp_dir();
    let second = temp_dir();
    back_up(start_and_back_up_to(1, first.path()).await.system(0)).await;
    for nodes in soak(&[1][..], &[1, 3]) {
        let restore = from(first.path());
        let url = server.url();
        let schema = format!("restored{nodes}");
        let dir = second.path().join(nodes.to_string());
        let back = from(&dir);
        let configure = move |config| {
            restore(config)
                .database_url(&url)
                .database_schema(&schema)
                .backup_dir(&dir)
        };
        let bank = start((*nodes, false), configure).await.unwrap();
        check(&bank).await;
        back_up(bank.system(0)).await;
        check(&start((1, false), back).await.unwrap()).await;
    }
}
