//! What an operator sees of replicas.

use treewarden_test_support::postgres::Server;
use treewarden_test_support::until_blocking;

use super::fleet::{Process, serve_if_replica};

#[test]
fn own_certificates_and_stopped_replicas_are_not_reported() {
    serve_if_replica();
    let Some(server) = Server::start() else {
        return;
    };
    let [first, second] = [(); 2].map(|()| Process::replica(&server.url()).ready());
    first.until_owners(2);

    let audit = first.cli(&["audit"]);
    assert!(
        audit.contains("then ") && !audit.contains("certificates"),
        "{audit}"
    );

    let top = || first.cli(&["top", "--once"]);
    until_blocking("both replicas answer", || top().contains("covers 2 of 2"));
    second.stop();
    until_blocking("only one replica is listed", || {
        let text = top();
        text.contains("ENTITIES") && !text.contains("This view covers")
    });
}
