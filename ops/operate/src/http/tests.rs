use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::Barrier,
};
use treewarden_runtime::Action;
use treewarden_test_support::soon;

use super::*;

/// The server runs on the test's runtime, so that the test can advance its clock.
#[tokio::test]
async fn idle_timeout_spares_a_connection_that_waits_for_its_action() {
    let system = System::new("test");
    let meeting = Arc::new(Barrier::new(2));
    let met = meeting.clone();
    let purge = Action::new("app", "purge", "", move |_| {
        let met = met.clone();
        async move {
            met.wait().await;
            met.wait().await;
            Ok("purged".into())
        }
    });
    system.actions().add(move || Some(vec![purge.clone()]));
    let router = Operate::attach(&system).page(Vec::new(), Access::Local, None);
    let port = Arc::new(Port::bind(([127, 0, 0, 1], 0).into()).unwrap());
    let address = port.address();
    let (_stop, stopped) = watch::channel(());
    tokio::spawn(run(vec![(Connections::new(port, None), router)], stopped));

    let mut idle = TcpStream::connect(address).await.unwrap();
    let mut waiting = TcpStream::connect(address).await.unwrap();
    let body = r#"{"path":"app","verb":"purge"}"#;
    let request = format!(
        "POST /api/actions HTTP/1.1\r\nhost: localhost\r\ntreewarden-action: 1\r\n\
         connection: close\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    waiting.write_all(request.as_bytes()).await.unwrap();
    soon(meeting.wait()).await;
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(200)).await;
    tokio::time::resume();

    let mut response = String::new();
    assert_eq!(soon(idle.read_to_string(&mut response)).await.unwrap(), 0);
    soon(meeting.wait()).await;
    soon(waiting.read_to_string(&mut response)).await.unwrap();
    assert!(response.ends_with("{\"done\":\"purged\"}\n"), "{response}");
}
