//! An action reports what has happened, and not only that it has started or returned.

use std::fs;
use std::path::Path;

use treewarden_test_support::browser::Browser;
use treewarden_test_support::{built, free_port, temp_dir, until_blocking};

use super::{Counter, Variables, create_at_level_1, treewarden};
use crate::operate::actions::confirm;

fn start(dir: &Path, variables: Variables) -> Counter {
    let command = [built("test_node"), "mailer".into()];
    let app = Counter::start_program(&command, free_port(), &dir.join("data"), &variables);
    until_blocking("the app serves", || {
        fs::read_to_string(&app.log)
            .unwrap()
            .contains("serves HTTP")
    });
    app
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_waits_for_a_backup_and_a_format_upgrade() {
    let (Some(browser), dir) = (Browser::start(1200).await, temp_dir()) else {
        return;
    };
    let backups = dir.path().join("backups");
    let variables = vec![("TREEWARDEN__BACKUP_DIR", backups.display().to_string())];
    create_at_level_1("mailer", &dir.path().join("data"), &Vec::new()).await;
    let app = start(dir.path(), variables);
    crate::operate::open(&browser, app.dashboard.parse().unwrap(), "").await;
    confirm(&browser, "formats/mailer", "upgrade", "").await;
    browser
        .until_text("#actions", "Done: the service has format level")
        .await;
    confirm(&browser, "backup/mailer", "start", "full").await;
    browser
        .until_text("#actions", "Done: took the full backup 000001-")
        .await;

    fs::remove_dir_all(&backups).unwrap();
    fs::write(&backups, "not a directory").unwrap();
    confirm(&browser, "backup/mailer", "start", "full").await;
    browser.until_text("#actions .error", "backups").await;
}

#[test]
fn drain_that_leaves_ranges_behind_fails() {
    let dir = temp_dir();
    let node = dir.path().join("node.toml");
    let text = "cluster = 'shop'\nnode = 'a'\nkey_file = 'key'\nplaintext_links_on_loopback = true\n\
                [consensus]\nvoters = ['a']";
    fs::write(&node, text).unwrap();
    fs::write(dir.path().join("key"), "5a".repeat(32)).unwrap();
    let app = start(
        dir.path(),
        vec![("TREEWARDEN__NODE_FILE", node.display().to_string())],
    );
    let act = |words: &str| {
        treewarden(
            &format!("act {words} --yes --at {}", app.dashboard),
            &Vec::new(),
        )
    };
    // The list of keys needs all ranges.
    until_blocking("the node owns the ranges", || {
        act("entities/customers keys ").0 == Some(0)
    });
    let (code, text) = act("sharding/mailer drain");
    assert!(code == Some(1) && text.contains("did not move"), "{text}");
}
