//! What a program gains when its loops become children of a tree, and what docs/guides/embedding.md says of it.

use std::fs;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::time::sleep;
use treewarden_examples::adopting::{after, before, shop::Db};

/// How often the prices were read in ten minutes, with the database away for one of them; and whether the mail server was closed.
async fn outcome<E>(run: impl AsyncFnOnce(Db, TcpListener) -> Result<(), E>) -> (u64, bool) {
    let db = Db::default();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let outage = tokio::spawn({
        let db = db.clone();
        async move {
            sleep(Duration::from_secs(65)).await;
            db.set_away(true);
            sleep(Duration::from_secs(60)).await;
            db.set_away(false);
        }
    });
    // The mails of the one before have failed by then, too.
    let _ = run(db.clone(), listener).await;
    outage.await.expect("it does not panic");
    (
        db.executed("select prices"),
        db.executed("close the mail server") == 1,
    )
}

#[tokio::test(start_paused = true)]
async fn loops_in_a_tree_outlive_an_outage_that_ends_those_on_tokio_alone() {
    let ten_minutes = || sleep(Duration::from_secs(600));
    let run = async |db, listener| before::run(db, listener, ten_minutes()).await;
    assert_eq!(outcome(run).await, (7, false), "they ended with the outage");
    let run = async |db, listener| after::run(db, listener, ten_minutes()).await;
    let (read, is_closed) = outcome(run).await;
    // Every ten seconds but for a minute; after that within half a minute again.
    assert!((50..=56).contains(&read), "{read}");
    assert!(is_closed);
}

#[test]
fn the_page_shows_both_programs_as_they_are() {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let read = |file: &str| fs::read_to_string(format!("{root}/{file}")).expect("it is there");
    let page = read("docs/guides/embedding.md");
    for program in ["before", "after"] {
        let source = read(&format!("examples/src/adopting/{program}.rs"));
        let lines = source.lines().skip_while(|line| !line.contains(") -> "));
        let body: Vec<_> = lines.skip(1).take_while(|line| *line != "}").collect();
        assert!(body.len() > 5);
        for line in body {
            assert!(page.contains(line.trim()), "{program}: {line}");
        }
    }
}
