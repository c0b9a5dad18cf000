//! An ask as a tower service, and the layer for HTTP requests.

use std::future::poll_fn;
use std::task::Poll;

use tower_service::Service;
use treewarden_runtime::{Actor, AskError, Context, Failure, Reply, System};

struct Doubler;

impl Actor for Doubler {
    type Msg = (u32, Reply<u32>);
    type Error = Failure;

    async fn handle(
        &mut self,
        (n, reply): Self::Msg,
        _: &mut Context<Self>,
    ) -> Result<(), Failure> {
        match n {
            13 => return Err(Failure::msg("unlucky")),
            _ => reply.send(2 * n),
        }
        Ok(())
    }
}

#[tokio::test]
async fn service_call_performs_an_ask_and_returns_its_error() {
    let doubler = System::new("test").spawn(Doubler);
    let mut service = doubler.service(|n: u32, reply| (n, reply));
    let is_ready = poll_fn(|cx| Poll::Ready(Service::<u32>::poll_ready(&mut service, cx))).await;
    assert_eq!(is_ready, Poll::Ready(Ok(())));
    assert_eq!(service.clone().call(4).await, Ok(8));
    assert_eq!(service.call(13).await, Err(AskError::CrashedWhileHandling));
    doubler.closed().await;
    let is_ready = poll_fn(|cx| Poll::Ready(Service::<u32>::poll_ready(&mut service, cx))).await;
    assert_eq!(is_ready, Poll::Ready(Err(AskError::Dead)));
    assert_eq!(service.call(4).await, Err(AskError::Dead));
}

#[cfg(feature = "http")]
#[tokio::test(start_paused = true)]
async fn nested_request_layer_keeps_the_deadline_of_the_outer_one() {
    use std::{convert::Infallible, time::Duration};

    use futures_util::future::BoxFuture;
    use http::{Request, Response};
    use tokio::time::Instant;
    use tower_layer::Layer;
    use treewarden_runtime::{MessageContext, http::RequestLayer};

    /// Responds with the deadlines that its `call` and its future inherit.
    struct Deadlines;

    impl Service<Request<()>> for Deadlines {
        type Response = Response<[Option<Instant>; 2]>;
        type Error = Infallible;
        type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

        fn poll_ready(&mut self, _: &mut std::task::Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: Request<()>) -> Self::Future {
            let deadline = || MessageContext::inherited()?.deadline();
            let of_call = deadline();
            Box::pin(async move { Ok(Response::new([of_call, deadline()])) })
        }
    }

    let timeout = Duration::from_secs(1);
    let inner = RequestLayer::new().layer(Deadlines);
    let mut outer = RequestLayer::new().timeout(timeout).layer(inner);
    let response = outer.call(Request::new(())).await.unwrap();
    assert_eq!(response.into_body(), [Some(Instant::now() + timeout); 2]);
}
