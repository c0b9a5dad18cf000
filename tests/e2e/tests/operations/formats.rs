//! `treewarden formats`.

use treewarden_test_support::postgres::Server;
use treewarden_test_support::temp_dir;

use super::{Counter, create_at_level_1, treewarden};

#[tokio::test]
async fn confirmed_upgrade_converts_a_running_service_to_rows() {
    let (Some(server), dir) = (Server::shared(), temp_dir()) else {
        return;
    };
    let variables = vec![
        ("TREEWARDEN__DATABASE_URL", server.url()),
        ("TREEWARDEN__DATABASE_SCHEMA", "formats_command".into()),
    ];
    create_at_level_1("counter", &dir.path().join("data"), &variables).await;
    let start = || Counter::start(&dir.path().join("data"), &variables);
    let counter = start();
    let formats = |arguments| {
        treewarden(
            &format!("formats {arguments} --at {}", counter.dashboard),
            &Vec::new(),
        )
    };
    counter.count_to(1);

    // Nothing confirms this command, because its input is empty.
    formats("upgrade");
    assert_eq!(formats("upgrade --yes --app other").0, Some(2));
    assert!(formats("status").1.contains("has format level 1"));

    for _repeated in 0..2 {
        let (code, text) = formats("upgrade --yes");
        assert!(code == Some(0) && text.contains("has format level 3"));
    }
    assert_eq!(server.sql("SELECT format FROM formats_command.store"), "3");
    // The idempotency keys were converted too.
    counter.count_to(1);
    drop(counter);
    start().count_to(2);
}
