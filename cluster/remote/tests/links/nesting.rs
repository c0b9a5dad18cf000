//! Deeply nested messages and replies are refused, and the link and the process survive.

use serde::{Deserialize, Serialize};
use treewarden_remote::{
    CodecError, DEPTH_MAX, LinkCount, Payload, RemoteAskError, RemoteMessage, RemoteRef,
    RemoteTellError,
};
use treewarden_runtime::{Actor, AskError, Context, Failure, Reply};

use super::support::{Node, pair, soon};

/// Each comment is two levels: the struct and its list.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Comment {
    replies: Vec<Comment>,
}

fn thread(comments: usize) -> Comment {
    (1..comments).fold(Comment::default(), |reply, _| Comment {
        replies: vec![reply],
    })
}

/// The longest thread that fits into a [`Msg`], which is one level itself.
const COMMENTS_MAX: usize = (DEPTH_MAX - 1) / 2;

#[derive(Debug, Serialize, Deserialize)]
enum Msg {
    Echo(Comment, Reply<Comment>),
    Post(Comment),
    Make(usize, Reply<Comment>),
    /// Replies with a thread of this length, as a node without the limit would.
    MakeUnchecked(usize, Reply<Unchecked>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/comments";
    const VERSION: u32 = 1;
}

/// A thread of this length. It is encoded flat, but to the same bytes, and decoded as a thread.
#[derive(Debug)]
struct Unchecked(usize);

impl Unchecked {
    fn bytes(&self) -> Vec<u8> {
        [vec![1; self.0 - 1], vec![0]].concat()
    }
}

impl Serialize for Unchecked {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        use serde::ser::SerializeTuple;
        let mut bytes = serializer.serialize_tuple(self.0)?;
        for byte in self.bytes() {
            bytes.serialize_element(&byte)?;
        }
        bytes.end()
    }
}

impl<'de> Deserialize<'de> for Unchecked {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Comment::deserialize(deserializer).map(|_| Self(1))
    }
}

/// [`Msg::Echo`] as a node without the limit sends it.
#[derive(Serialize, Deserialize)]
struct UncheckedEcho(Unchecked, Reply<Comment>);

impl RemoteMessage for UncheckedEcho {
    const NAME: &'static str = Msg::NAME;
    const VERSION: u32 = Msg::VERSION;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.extend(&[0])?;
        out.extend(&self.0.bytes())?;
        out.postcard(&self.1)
    }
}

struct Forum;

impl Actor for Forum {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Echo(comment, reply) => reply.send(comment),
            Msg::Post(_) => {}
            Msg::Make(comments, reply) => reply.send(thread(comments)),
            Msg::MakeUnchecked(comments, reply) => reply.send(Unchecked(comments)),
        }
        Ok(())
    }
}

async fn forum() -> (Node, Node, RemoteRef<Msg>) {
    let (a, b, _) = pair().await;
    b.links.expose("forum", &b.system.spawn(Forum)).unwrap();
    let forum = a.links.remote(&b.id, "forum");
    (a, b, forum)
}

/// Asserts that the deepest allowed message makes a round trip, over the first link.
async fn assert_link_survived(sender: &Node, forum: &RemoteRef<Msg>) {
    let echo = soon(forum.ask(|reply| Msg::Echo(thread(COMMENTS_MAX), reply))).await;
    assert!(echo == Ok(thread(COMMENTS_MAX)));
    assert_eq!(sender.count(LinkCount::LinksDialed), 1);
}

#[tokio::test]
async fn too_deep_message_is_returned_to_its_sender() {
    let (a, _b, forum) = forum().await;
    let told = soon(forum.tell(Msg::Post(thread(COMMENTS_MAX + 1)))).await;
    let Err(RemoteTellError::Unencodable { error, .. }) = told else {
        panic!("{told:?}");
    };
    assert!(error.contains("512 levels"), "{error}");
    let asked = soon(forum.ask(|reply| Msg::Echo(thread(2000), reply))).await;
    assert!(matches!(asked, Err(RemoteAskError::Unencodable { .. })));
    assert_link_survived(&a, &forum).await;
}

#[tokio::test]
async fn too_deep_message_is_refused_and_counted_by_its_receiver() {
    let (a, b, forum) = forum().await;
    let unchecked = a.links.remote::<UncheckedEcho>(&b.id, "forum");
    // The last one is so long that it is decoded on a blocking thread.
    for comments in [COMMENTS_MAX + 1, 100_000, 2_000_000] {
        let asked = soon(unchecked.ask(|reply| UncheckedEcho(Unchecked(comments), reply))).await;
        assert_eq!(asked, Err(RemoteAskError::Undecodable));
    }
    assert_eq!(b.count(LinkCount::MessagesUndecodable), 3);
    assert_eq!(a.count(LinkCount::MessagesNacked), 3);
    assert_link_survived(&a, &forum).await;
}

#[tokio::test]
async fn too_deep_reply_fails_its_ask_and_is_counted() {
    let (a, b, forum) = forum().await;
    let unsent = soon(forum.ask(|reply| Msg::Make(2000, reply))).await;
    assert_eq!(unsent, Err(AskError::NoReply.into()));
    assert_eq!(b.count(LinkCount::RepliesUnsent), 1);

    // Only the first reply of a type gets a trial, in which its sender would notice the depth.
    soon(forum.ask(|reply| Msg::MakeUnchecked(1, reply)))
        .await
        .unwrap();
    let undecoded = soon(forum.ask(|reply| Msg::MakeUnchecked(100_000, reply))).await;
    assert_eq!(undecoded.err(), Some(AskError::NoReply.into()));
    assert_eq!(a.count(LinkCount::MessagesUndecodable), 1);
    assert_link_survived(&a, &forum).await;
}
