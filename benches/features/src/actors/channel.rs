//! The counter as a tokio task behind a channel, which is the floor of the local rows.

use tokio::sync::{mpsc, oneshot};

use super::WORD;
use super::listener::receive;

/// The messages of a counter, with replies of type `R`.
pub(crate) enum Plain<R> {
    Add(String),
    Length(String, R),
    Take(R),
    Finish(R),
    /// A message of a topic.
    Line(String),
}

type Answer = oneshot::Sender<u64>;

#[derive(Clone)]
pub(crate) struct Channel(mpsc::Sender<Plain<Answer>>);

impl Channel {
    pub(crate) fn new(total: u64) -> Channel {
        Channel::spawn(total, false)
    }

    /// Creates a counter that handles each message in a span, with the fields that `Observed` has.
    pub(crate) fn with_spans() -> Channel {
        Channel::spawn(0, true)
    }

    fn spawn(mut total: u64, has_spans: bool) -> Channel {
        let (sender, mut inbox) = mpsc::channel::<Plain<Answer>>(1024);
        tokio::spawn(async move {
            while let Some(message) = inbox.recv().await {
                let _entered = has_spans.then(|| span().entered());
                match message {
                    Plain::Add(word) => total += word.len() as u64,
                    Plain::Length(word, reply) => reply.send(word.len() as u64).unwrap(),
                    Plain::Take(reply) => reply.send(std::mem::take(&mut total)).unwrap(),
                    Plain::Finish(reply) => return reply.send(total).unwrap(),
                    Plain::Line(line) => receive(&mut total, &line),
                }
            }
        });
        Channel(sender)
    }

    pub(crate) async fn tell(&self, message: Plain<Answer>) {
        assert!(self.0.send(message).await.is_ok());
    }

    pub(crate) async fn ask(&self, question: impl FnOnce(Answer) -> Plain<Answer>) -> u64 {
        let (reply, answer) = oneshot::channel();
        self.tell(question(reply)).await;
        answer.await.unwrap()
    }

    /// Asks for the length of [`WORD`].
    pub(crate) async fn length(&self) -> u64 {
        self.ask(|reply| Plain::Length(WORD.into(), reply)).await
    }
}

fn span() -> tracing::Span {
    tracing::info_span!(
        parent: None,
        "handle",
        actor = "features::actors::Counter",
        path = "/counter",
        label = "length",
        incarnation = 1
    )
}
