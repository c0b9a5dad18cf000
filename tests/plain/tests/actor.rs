//! The behavior of the code that `#[actor]` generates.
// The generated code must not trigger the lints of a strict user.
#![deny(warnings, clippy::all, unreachable_pub)]

use std::{collections::HashMap, hash::Hash, num::ParseIntError, sync::mpsc, time::Duration};

use tokio::time::sleep;
use treewarden::{
    prelude::*,
    runtime::{Monitor, Tell},
};

#[derive(Debug, PartialEq)]
struct DivideError;

struct Counter {
    total: u64,
    waiting: Vec<Reply<u64>>,
}

#[treewarden::actor]
impl Counter {
    #[tell]
    fn add(&mut self, n: u64) {
        self.total += n;
        for reply in self.waiting.drain(..) {
            reply.send(self.total);
        }
    }

    #[tell]
    async fn add_slowly(&mut self, n: u64) {
        sleep(Duration::from_millis(10)).await;
        self.total += n;
    }

    #[tell]
    #[rustfmt::skip]
    fn parse(&mut self, text: String) -> Result<(), ParseIntError> { // the line that a failure names
        self.total += text.parse::<u64>()?;
        Ok(())
    }

    #[tell]
    fn stop(&mut self, cx: &mut Context<Self>) {
        cx.stop();
    }

    #[ask]
    fn total(&self) -> u64 {
        self.total
    }

    #[ask]
    async fn total_slowly(&mut self, cx: &mut Context<Self>) -> (u64, u64) {
        sleep(Duration::from_millis(10)).await;
        (self.total, cx.incarnation())
    }

    #[ask]
    fn divide(&mut self, by: u64) -> Result<u64, DivideError> {
        self.total = self.total.checked_div(by).ok_or(DivideError)?;
        Ok(self.total)
    }

    #[ask(fails)]
    async fn take(&mut self, n: u64) -> Result<u64, Failure> {
        self.total = self
            .total
            .checked_sub(n)
            .ok_or(Failure::msg("less than nothing"))?;
        Ok(self.total)
    }

    /// Answers after the next change.
    #[ask]
    fn changed(&mut self, reply: Reply<u64>) {
        self.waiting.push(reply);
    }

    #[ask]
    fn changed_from(&mut self, reply: Reply<u64>, old: u64) -> Result<(), Failure> {
        if old > self.total {
            return Err(Failure::msg("from the future"));
        }
        if old == self.total {
            self.waiting.push(reply);
        } else {
            reply.send(self.total);
        }
        Ok(())
    }

    #[ask]
    fn reset(&mut self) {
        self.total = 0;
    }
}

fn spawn() -> CounterClient {
    let counter = Counter {
        total: 0,
        waiting: Vec::new(),
    };
    System::new("test").spawn(counter).into()
}

/// Returns the actor's exit reason.
async fn end(mut monitor: Monitor) -> ExitReason {
    monitor.next().await.unwrap().reason().clone()
}

#[tokio::test(start_paused = true)]
async fn generated_client_sends_tells_and_asks() {
    let counter = spawn();
    counter.add(3).await.unwrap();
    counter.try_add(4).unwrap();
    counter.add_slowly(5).await.unwrap();
    counter.parse("6".into()).await.unwrap();
    assert_eq!(counter.total().await, Ok(18));
    assert_eq!(counter.total_slowly().await, Ok((18, 1)));
    assert_eq!(counter.reset().await, Ok(()));
    assert_eq!(counter.total().await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn client_returns_the_tell_and_ask_types_of_actor_ref() {
    let counter = spawn();
    let telling: Tell<'_, CounterMsg> = counter.add(1);
    assert!(telling.cancel().is_none());
    let asking = counter.total_slowly().timeout(Duration::from_millis(1));
    assert_eq!(asking.await, Err(AskError::Timeout));
    assert_eq!(counter.actor_ref().ask(CounterMsg::Total).await, Ok(1));
    counter.stop().await.unwrap();
    counter.actor_ref().closed().await;
    let TellError::Gone(CounterMsg::Add(7)) = counter.try_add(7).unwrap_err() else {
        panic!("the message comes back");
    };
}

#[tokio::test(start_paused = true)]
async fn a_result_is_an_answer_and_not_a_crash() {
    let counter = spawn();
    counter.add(6).await.unwrap();
    assert_eq!(counter.divide(0).await, Ok(Err(DivideError)));
    assert_eq!(counter.divide(2).await, Ok(Ok(3)));
}

#[tokio::test(start_paused = true)]
async fn an_error_of_a_tell_fails_the_actor_at_the_line_of_the_method() {
    let counter = spawn();
    let monitor = counter.actor_ref().monitor();
    counter.parse("six".into()).await.unwrap();
    let ExitReason::Failed(failure) = end(monitor).await else {
        panic!("it has failed");
    };
    assert!(failure.downcast_ref::<ParseIntError>().is_some());
    let line = include_str!("actor.rs")
        .lines()
        .position(|line| line.ends_with("// the line that a failure names"));
    assert!(failure.location().file().ends_with("actor.rs"));
    assert_eq!(failure.location().line() as usize, line.unwrap() + 1);
}

#[tokio::test(start_paused = true)]
async fn fallible_ask_replies_on_ok_and_crashes_on_err() {
    let counter = spawn();
    let monitor = counter.actor_ref().monitor();
    counter.add(6).await.unwrap();
    assert_eq!(counter.take(2).await, Ok(4));
    assert_eq!(counter.take(5).await, Err(AskError::CrashedWhileHandling));
    let reason = end(monitor).await;
    assert_eq!(reason.to_string(), "failed: less than nothing");
}

#[tokio::test(start_paused = true)]
async fn a_client_outlives_a_restart() {
    let child = Child::actor("counter", |_| async {
        Ok(Counter {
            total: 0,
            waiting: Vec::new(),
        })
    });
    let system = System::new("test");
    let supervisor = Supervisor::one_for_one("app").child(child);
    let tree = supervisor.start(&system).await.unwrap();
    let counter = CounterClient::from(tree.actor::<CounterMsg>("counter").unwrap());
    counter.parse("six".into()).await.unwrap();
    counter.add(1).await.unwrap();
    assert_eq!(counter.total_slowly().await, Ok((1, 2)));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_reply_can_be_kept_and_sent_later() {
    let counter = spawn();
    let (changed, ()) = tokio::join!(counter.changed(), async {
        sleep(Duration::from_secs(1)).await;
        counter.add(2).await.unwrap();
    });
    assert_eq!(changed, Ok(2));
    assert_eq!(counter.changed_from(1).await, Ok(2));
    let future = counter.changed_from(9).await;
    assert_eq!(future, Err(AskError::CrashedWhileHandling));
}

#[tokio::test(start_paused = true)]
async fn a_client_is_a_reference() {
    let counter = spawn();
    let other = counter.clone();
    counter.add(1).await.unwrap();
    assert_eq!(other.total().await, Ok(1));
    assert_eq!(Counter::label(&CounterMsg::Add(1)), "Add");
    let name = counter.actor_ref().path();
    assert_eq!(format!("{counter:?}"), format!("ActorRef({name})"));
    let actor: ActorRef<CounterMsg> = counter.into();
    assert!(actor == *other.actor_ref());
}

struct Hooked(mpsc::Sender<String>);

#[treewarden::actor]
impl Hooked {
    #[tell]
    fn panics(&mut self) {
        panic!("as it was told");
    }

    #[tell]
    fn nothing(&mut self) {}

    #[hook]
    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.note(format!("started {}", cx.incarnation()))
    }

    /// A hook does not have to be async.
    #[hook]
    fn stopped(&mut self, reason: &ExitReason, _cx: &mut Context<Self>) {
        self.note(format!("stopped {reason}")).unwrap();
    }

    #[hook]
    fn label(msg: &HookedMsg) -> &'static str {
        match msg {
            HookedMsg::Panics => "bang",
            HookedMsg::Nothing => "nothing",
        }
    }

    /// A method without an attribute stays a plain method.
    fn note(&self, line: String) -> Result<(), Failure> {
        Ok(self.0.send(line)?)
    }
}

#[tokio::test(start_paused = true)]
async fn hooks_are_methods_of_the_trait() {
    let (notes, noted) = mpsc::channel();
    let system = System::new("test");
    let hooked = HookedClient::from(system.spawn(Hooked(notes.clone())));
    hooked.nothing().await.unwrap();
    hooked.actor_ref().drain();
    hooked.actor_ref().closed().await;
    let hooked = HookedClient::from(system.spawn(Hooked(notes)));
    let monitor = hooked.actor_ref().monitor();
    hooked.panics().await.unwrap();
    assert_eq!(end(monitor).await.kind(), "panicked");
    assert_eq!(Hooked::label(&HookedMsg::Panics), "bang");
    let noted: Vec<_> = noted.try_iter().collect();
    assert_eq!(noted, ["started 1", "stopped normal", "started 1"]);
}

struct Cache<K, V, F, const N: usize> {
    known: HashMap<K, [V; N]>,
    load: F,
}

#[treewarden::actor]
impl<K, V: Clone + PartialEq, F, const N: usize> Cache<K, V, F, N>
where
    K: Hash + Eq + Send + 'static,
    V: Send + 'static + for<'a> From<&'a K>,
    F: Fn(&K, V) -> V + Send + 'static,
    [V; N]: Default,
{
    #[ask]
    fn get(&mut self, key: K) -> [V; N] {
        if let Some(known) = self.known.get(&key) {
            return known.clone();
        }
        let mut values = <[V; N]>::default();
        for value in &mut values {
            *value = (self.load)(&key, V::from(&key));
        }
        self.known.insert(key, values.clone());
        values
    }

    #[tell]
    fn forget(&mut self, which: Box<dyn Fn(&K) -> bool + Send>) {
        self.known.retain(|key, _| !which(key));
    }

    #[ask]
    fn len(&self) -> usize {
        self.known.len()
    }
}

#[derive(Clone, Debug, PartialEq)]
struct Text(String);

impl From<&u8> for Text {
    fn from(n: &u8) -> Self {
        Self(n.to_string())
    }
}

/// Calls the client from generic code.
async fn fetch<K, V>(cache: &CacheClient<K, V, 2>, key: K) -> [V; 2]
where
    K: Hash + Eq + Send + 'static,
    V: Clone + PartialEq + Send + 'static + for<'a> From<&'a K>,
    [V; 2]: Default,
{
    cache.get(key).await.unwrap()
}

impl Default for Text {
    fn default() -> Self {
        Self("none".into())
    }
}

#[tokio::test(start_paused = true)]
async fn client_has_the_generics_that_its_messages_use() {
    let cache = Cache {
        known: HashMap::new(),
        load: |_: &u8, Text(text)| Text(text + "!"),
    };
    let cache: CacheClient<u8, Text, 2> = System::new("test").spawn(cache).into();
    let seven = Text("7!".into());
    assert_eq!(fetch(&cache, 7).await, [seven.clone(), seven]);
    cache.forget(Box::new(|key| *key == 7)).await.unwrap();
    assert_eq!(cache.len().await, Ok(0));
}

/// None of its parameters is named by a message.
struct Sink<W>(W);

#[treewarden::actor]
impl<W: std::io::Write + Send + 'static> Sink<W> {
    #[tell]
    fn write(&mut self, line: Vec<u8>) -> std::io::Result<()> {
        self.0.write_all(&line)
    }

    /// `Self` in a message is the actor.
    #[tell]
    fn fork(&mut self, other: Option<Box<SinkIn<W>>>) {
        let _ = other;
    }
}

type SinkIn<W> = (Sink<W>, u8);

struct Tree {
    depth: usize,
}

#[treewarden::actor]
impl Tree {
    #[ask]
    fn grow(&mut self, other: Vec<Self>) -> Option<Self> {
        let deepest = other.into_iter().map(|tree| tree.depth).max()?;
        Some(Self {
            depth: self.depth + deepest,
        })
    }

    #[ask]
    #[allow(clippy::needless_arbitrary_self_type)]
    fn depth(self: &Self) -> usize {
        self.depth
    }

    #[tell]
    fn skip(&mut self, past: <Self as Iterator>::Item) {
        self.depth = past;
    }
}

impl Iterator for Tree {
    type Item = usize;

    fn next(&mut self) -> Option<usize> {
        Some(self.depth)
    }
}

#[tokio::test(start_paused = true)]
async fn self_in_a_message_is_the_actor() {
    let tree = TreeClient::from(System::new("test").spawn(Tree { depth: 1 }));
    let grown = tree.grow(vec![Tree { depth: 4 }]).await.unwrap();
    assert_eq!(grown.map(|tree| tree.depth), Some(5));
    assert_eq!(tree.depth().await, Ok(1));
    tree.skip(7).await.unwrap();
    assert_eq!(tree.depth().await, Ok(7));
    let sink = SinkClient::from(System::new("test").spawn(Sink(Vec::new())));
    sink.write(vec![1]).await.unwrap();
    sink.fork(None::<Box<SinkIn<Vec<u8>>>>).await.unwrap();
}

/// One implementation of a generic type.
struct Of<T>(T);

#[treewarden::actor(message = OfU8Msg, client = OfU8)]
impl Of<u8> {
    #[ask]
    fn get(&self) -> u8 {
        self.0
    }
}

mod inner {
    //! Tests name collisions, reserved words and visibility.
    #![allow(dead_code, non_camel_case_types)]

    pub(crate) use treewarden as elsewhere;

    struct Result;
    struct Option;
    struct Actor;
    struct Reply;
    struct Tell;
    struct Clone;
    struct From;

    #[derive(Debug)]
    pub(crate) struct Broken;

    impl core::convert::From<Broken> for elsewhere::runtime::Failure {
        fn from(broken: Broken) -> Self {
            Self::msg(format!("{broken:?}"))
        }
    }

    pub(crate) struct Odd;

    #[treewarden::actor(
        message = Words,
        client = Speaker,
        error = Broken,
        vis = pub(crate),
        derive(Debug, PartialEq),
        crate = crate::actor::inner::elsewhere,
    )]
    impl Odd {
        #[tell]
        pub(super) fn reply(&mut self, reply: u8, msg: u8, cx: u8, mut f: u8) {
            f += 1;
            let _ = (reply, msg, cx, f);
        }

        #[tell]
        pub(super) fn r#type(&mut self, r#fn: u8) {
            let _ = r#fn;
        }

        #[tell]
        pub(crate) fn breaks(&mut self) -> core::result::Result<(), Broken> {
            Err(Broken)
        }

        #[tell]
        #[cfg(any())]
        fn never(&mut self, what: NoSuchType) {}

        #[deprecated]
        #[tell]
        fn handle(&mut self, _unused: u8) {}
    }
}

#[tokio::test(start_paused = true)]
async fn name_collisions_and_keywords_are_supported() {
    let odd = inner::Speaker::from(System::new("test").spawn(inner::Odd));
    let monitor = odd.actor_ref().monitor();
    odd.reply(1, 2, 3, 4).await.unwrap();
    odd.r#type(1).await.unwrap();
    odd.try_type(1).unwrap();
    assert_eq!(inner::Words::Type(1), inner::Words::Type(1));
    odd.breaks().await.unwrap();
    assert_eq!(end(monitor).await.to_string(), "failed: Broken");
}

#[tokio::test(start_paused = true)]
async fn a_block_for_one_type_of_a_generic_actor_has_no_parameters() {
    let of = OfU8::from(System::new("test").spawn(Of(7)));
    assert_eq!(of.get().await, Ok(7));
}

mod odd {
    //! Tests unusual syntax for types and names.
    #![allow(non_camel_case_types, dead_code)]

    use super::{Context, Reply};

    pub(crate) struct r#match {
        pub(crate) total: usize,
    }

    pub(crate) trait Visitor<'a> {
        fn visit(&mut self, text: &'a str) -> usize;
    }

    #[treewarden::actor]
    impl r#match {
        const LENGTH: usize = 3;

        /// `Self` in the length of an array is the actor as well.
        #[ask]
        pub(crate) fn sum(&mut self, numbers: [usize; Self::LENGTH]) -> [usize; Self::LENGTH + 1] {
            let [a, b, c] = numbers;
            [a, b, c, a + b + c]
        }

        /// Higher-ranked lifetimes in a bound do not count as borrows.
        #[ask]
        pub(crate) fn visit(
            &mut self,
            mut visitor: Box<dyn for<'a> Visitor<'a> + Send>,
            measure: Box<dyn for<'a> Fn(&'a str) -> &'a str + Send>,
        ) -> usize {
            visitor.visit(measure("four"))
        }

        #[tell]
        pub(crate) fn self_(&mut self) {
            self.total += 1;
        }
    }

    /// A type that a macro passes on is recognized, although it is wrapped in an invisible group.
    macro_rules! counter {
        ($name:ident, $actor:ty, $answer:ty, $reply:ty, $context:ty, $result:ty, $unit:ty) => {
            pub(crate) struct $name(pub(crate) u64);

            #[treewarden::actor]
            impl $actor {
                #[ask]
                pub(crate) fn get(&self) -> $answer {
                    self.0
                }

                #[ask]
                pub(crate) fn later(&mut self, reply: $reply, _cx: $context) -> $result {
                    reply.send(self.0);
                    Ok(())
                }

                #[tell]
                pub(crate) fn nothing(&mut self) -> $unit {}
            }
        };
    }

    counter!(
        Made,
        Made,
        u64,
        Reply<u64>,
        &mut Context<Made>,
        Result<(), std::fmt::Error>,
        ()
    );
}

impl odd::Visitor<'_> for u8 {
    fn visit(&mut self, text: &str) -> usize {
        text.len()
    }
}

#[tokio::test(start_paused = true)]
async fn types_and_names_can_be_written_in_any_way() {
    let system = System::new("test");
    let odd = odd::matchClient::from(system.spawn(odd::r#match { total: 0 }));
    assert_eq!(odd.sum([1, 2, 3]).await, Ok([1, 2, 3, 6]));
    let length = odd.visit(Box::new(0_u8), Box::new(|text| &text[1..]));
    assert_eq!(length.await, Ok(3));
    odd.self_().await.unwrap();
    let made = odd::MadeClient::from(system.spawn(odd::Made(7)));
    made.nothing().await.unwrap();
    assert_eq!((made.get().await, made.later().await), (Ok(7), Ok(7)));
}

mod hidden_parameters {
    //! Tests messages that rely on a bound with a parameter that they do not name.

    pub(crate) trait Job<C>: Send + 'static {
        type Output: Send + 'static;

        fn run(&self, context: &C) -> Self::Output;
    }

    impl Job<u8> for u32 {
        type Output = u32;

        fn run(&self, context: &u8) -> u32 {
            self * u32::from(*context)
        }
    }

    pub(crate) struct Worker<J, C>(pub(crate) Option<J>, pub(crate) C);

    #[treewarden::actor]
    impl<J: Job<C>, C: Send + 'static> Worker<J, C> {
        #[ask]
        pub(crate) fn replace(&mut self, job: J) -> Option<J> {
            self.0.replace(job)
        }
    }

    pub(crate) struct Runner<J, C>(pub(crate) J, pub(crate) C);

    #[treewarden::actor]
    impl<J: Job<C>, C: Send + 'static> Runner<J, C> {
        #[ask]
        pub(crate) fn run(&mut self) -> J::Output {
            self.0.run(&self.1)
        }
    }

    pub(crate) struct Source<I>(pub(crate) I);

    #[treewarden::actor]
    impl<I, T> Source<I>
    where
        I: Iterator<Item = T> + Send + 'static,
        T: Send + 'static,
    {
        #[ask]
        pub(crate) fn pull(&mut self) -> Option<I::Item> {
            self.0.next()
        }
    }
}

#[tokio::test(start_paused = true)]
async fn messages_can_rely_on_bounds_with_other_parameters() {
    use hidden_parameters::*;

    let system = System::new("test");
    let worker: WorkerClient<u32> = system.spawn(Worker(Some(1), 2)).into();
    assert_eq!(worker.replace(3).await, Ok(Some(1)));
    let runner: RunnerClient<u32, u8> = system.spawn(Runner(3, 2)).into();
    assert_eq!(runner.run().await, Ok(6));
    let source = SourceClient::from(system.spawn(Source(5..9)));
    assert_eq!(source.pull().await, Ok(Some(5)));
}

mod partial_names {
    //! Tests types that the macro can recognize only by their context.

    pub(crate) trait Store {
        type Key: Send + 'static;
        type Error;
    }

    pub(crate) trait Named {}

    impl Store for u8 {
        type Key = u32;
        type Error = String;
    }

    impl Named for u8 {}

    pub(crate) struct Cache<S>(pub(crate) std::marker::PhantomData<S>);

    #[treewarden::actor]
    impl<S: Store<Error = E> + Named + Send + 'static, E: Send + 'static> Cache<S> {
        #[ask]
        pub(crate) fn echo(&self, key: S::Key) -> S::Key {
            key
        }
    }

    pub(crate) struct Mirror<S>(pub(crate) std::marker::PhantomData<S>);

    #[treewarden::actor]
    impl<S, E> Mirror<S>
    where
        S: Store<Error = E> + Named + Send + 'static,
        E: Send + 'static,
    {
        #[ask]
        pub(crate) fn echo(&self, key: <S as Store>::Key) -> <S as Store>::Key {
            key
        }
    }

    pub(crate) mod job {
        pub(crate) struct Reply<T>(pub(crate) T);
    }

    pub(crate) struct Archive;

    #[treewarden::actor]
    impl Archive {
        #[ask]
        pub(crate) fn store(&self, reply: job::Reply<u8>) -> u8 {
            reply.0
        }

        #[ask(fails)]
        pub(crate) fn check(&self, reply: job::Reply<u8>) -> std::io::Result<u8> {
            Ok(reply.0)
        }
    }
}

#[tokio::test(start_paused = true)]
async fn associated_type_keeps_a_bound_that_binds_an_omitted_parameter() {
    use std::marker::PhantomData;

    use partial_names::*;

    let system = System::new("test");
    let cache: CacheClient<u8> = system.spawn(Cache(PhantomData)).into();
    assert_eq!(cache.echo(7).await, Ok(7));
    let mirror: MirrorClient<u8> = system.spawn(Mirror(PhantomData)).into();
    assert_eq!(mirror.echo(7).await, Ok(7));
}

#[tokio::test(start_paused = true)]
async fn ask_that_returns_its_reply_can_take_another_reply_type() {
    use partial_names::*;

    let archive = ArchiveClient::from(System::new("test").spawn(Archive));
    assert_eq!(archive.store(job::Reply(1)).await, Ok(1));
    assert_eq!(archive.check(job::Reply(2)).await, Ok(2));
}

mod unusual_signatures {
    //! Tests signatures whose generics or types are only partly those of a message.

    use std::{error::Error, fmt::Display, io, marker::PhantomData};

    pub(crate) struct Source<I>(pub(crate) I);

    #[treewarden::actor]
    impl<I, T> Source<I>
    where
        I: Iterator<Item = T> + Display + Send + 'static,
        T: Send + 'static,
    {
        #[ask]
        pub(crate) fn pull(&mut self) -> Option<I::Item> {
            self.0.next()
        }
    }

    pub(crate) trait Labelled {}

    impl Labelled for std::ops::Range<u8> {}

    pub(crate) struct LabelledSource<I>(pub(crate) I);

    #[treewarden::actor]
    impl<I: Iterator<Item = T> + Labelled + Send + 'static, T: Send + 'static> LabelledSource<I> {
        #[ask]
        pub(crate) fn pull(&mut self) -> Option<I::Item> {
            self.0.next()
        }
    }

    pub(crate) struct Qualified<I>(pub(crate) I);

    #[treewarden::actor]
    impl<I: Iterator<Item = T> + Send + 'static, T: Send + 'static> Qualified<I> {
        #[ask]
        pub(crate) fn pull(&mut self) -> Option<<I as Iterator>::Item> {
            self.0.next()
        }
    }

    pub(crate) struct Printer<I>(pub(crate) PhantomData<I>);

    #[treewarden::actor]
    impl<I, T> Printer<I>
    where
        I: Iterator<Item = T> + Send + 'static,
        I::Item: Display,
        String: From<<I as Iterator>::Item>,
    {
        #[ask]
        pub(crate) fn print(&self, items: I) -> String {
            items.map(|item| item.to_string()).collect()
        }
    }

    pub(crate) struct Namesake<Error, Item>(pub(crate) PhantomData<(Error, Item)>);

    #[treewarden::actor]
    impl<Error: Send + 'static, Item: Send + 'static> Namesake<Error, Item> {
        #[ask]
        pub(crate) fn read(&self) -> Result<Box<dyn Iterator<Item = u8> + Send>, io::Error> {
            Ok(Box::new(0..3))
        }
    }

    pub(crate) struct Parser;

    macro_rules! parser {
        ($this:ty) => {
            #[treewarden::actor]
            impl Parser {
                #[ask(fails)]
                pub(crate) fn parse(
                    self: $this,
                    text: String,
                ) -> Result<u8, impl Error + Send + Sync + use<>> {
                    text.parse()
                }
            }
        };
    }
    parser!(&Self);
}

#[tokio::test(start_paused = true)]
async fn only_the_types_in_a_message_shape_the_client() {
    use std::marker::PhantomData;

    use unusual_signatures::*;

    let system = System::new("test");
    let source = SourceClient::from(system.spawn(Source('a'.to_uppercase())));
    assert_eq!(source.pull().await, Ok(Some('A')));
    let labelled = LabelledSourceClient::from(system.spawn(LabelledSource(1..3)));
    assert_eq!(labelled.pull().await, Ok(Some(1)));
    let qualified = QualifiedClient::from(system.spawn(Qualified(5..9)));
    assert_eq!(qualified.pull().await, Ok(Some(5)));
    let printer: PrinterClient<_> = system.spawn(Printer(PhantomData)).into();
    assert_eq!(printer.print('a'..='c').await.unwrap(), "abc");

    let namesake: NamesakeClient = system.spawn(Namesake::<(), ()>(PhantomData)).into();
    assert_eq!(namesake.read().await.unwrap().unwrap().count(), 3);
    let parser = ParserClient::from(system.spawn(Parser));
    assert_eq!(parser.parse("7".to_owned()).await, Ok(7));
}

/// Its context and its hook exist only in another configuration.
struct Quiet;

#[treewarden::actor]
impl Quiet {
    #[ask]
    fn echo(&mut self, #[cfg(any())] cx: &mut Context<Self>, n: u8) -> u8 {
        n
    }

    #[tell]
    #[cfg(any())]
    fn stop(&mut self, cx: &mut Context<Self>) {}

    #[hook]
    #[cfg(any())]
    fn label(_: &QuietMsg) -> &'static str {
        "never"
    }
}

/// Its context and its hook exist in this configuration.
struct Loud;

#[treewarden::actor]
impl Loud {
    #[ask]
    fn incarnation(&mut self, #[cfg(test)] cx: &mut Context<Self>) -> u64 {
        cx.incarnation()
    }

    #[hook]
    #[cfg(test)]
    fn label(_: &LoudMsg) -> &'static str {
        "loud"
    }
}

#[tokio::test(start_paused = true)]
async fn context_and_label_can_depend_on_the_configuration() {
    let system = System::new("test");
    assert_eq!(QuietClient::from(system.spawn(Quiet)).echo(7).await, Ok(7));
    let loud = LoudClient::from(system.spawn(Loud));
    assert_eq!(loud.incarnation().await, Ok(1));

    let echo = QuietMsg::Echo(7, Reply::from_fn(drop));
    assert_eq!(Quiet::label(&echo), "Echo");
}

mod repeated_bound {
    //! The messages need `S: Store`, but the bound that names the omitted `E` is omitted.

    pub(crate) trait Store {
        type Key: Send + 'static;
        type Error;
    }

    pub(crate) trait Named {}

    impl Store for () {
        type Key = u8;
        type Error = ();
    }

    impl Named for () {}

    pub(crate) struct Request<S: Store>(pub(crate) S::Key);

    pub(crate) struct Keeper<S>(pub(crate) S);

    #[treewarden::actor]
    impl<S, E> Keeper<S>
    where
        S: Store + Store<Error = E> + Named + Send + 'static,
    {
        #[ask]
        pub(crate) fn key(&mut self, request: Request<S>) -> S::Key {
            request.0
        }
    }
}

#[tokio::test(start_paused = true)]
async fn bound_is_kept_if_it_is_repeated_without_the_omitted_parameter() {
    use repeated_bound::*;

    let system = System::new("test");
    let keeper = KeeperClient::from(system.spawn(Keeper(())));
    assert_eq!(keeper.key(Request(7)).await, Ok(7));
}

/// This compiles only if the generated code allows the lints that its source allows.
mod allowed_lints {
    #[deprecated]
    #[derive(serde::Serialize, serde::Deserialize)]
    struct Legacy;

    struct OnMethods;

    #[treewarden::actor(remote = "test/on-methods")]
    impl OnMethods {
        #[tell]
        #[allow(deprecated, non_snake_case)]
        fn put(&mut self, _Old: Legacy) {}

        #[ask]
        #[expect(deprecated)]
        fn get(&mut self) -> Legacy {
            Legacy
        }
    }

    struct OnBlock;

    #[allow(deprecated)]
    #[treewarden::actor(remote = "test/on-block")]
    impl OnBlock {
        #[tell]
        fn put(&mut self, _old: Legacy) {}

        #[hook]
        fn label(_: &OnBlockMsg) -> &'static str {
            std::any::type_name::<Legacy>()
        }
    }

    #[test]
    fn generated_code_allows_the_lints_that_its_source_allows() {
        use treewarden::prelude::*;

        fn is_actor(_: impl Actor) {}
        is_actor(OnMethods);
        is_actor(OnBlock);
    }
}

#[tokio::test]
async fn generic_context_of_the_user_is_an_ordinary_argument() {
    mod job {
        #[derive(Debug)]
        pub(super) struct Context<T>(pub(super) T);
    }

    struct Runner;

    #[treewarden::actor]
    impl Runner {
        #[ask]
        fn run(&self, context: job::Context<u32>, fixed: &'static job::Context<u32>) -> u32 {
            context.0 + fixed.0
        }
    }

    let system = System::new("test");
    let runner = RunnerClient::from(system.spawn(Runner));
    assert_eq!(runner.run(job::Context(7), &job::Context(1)).await, Ok(8));
}

/// Each `expect` fails the build unless the generated code causes its warning.
#[deny(unfulfilled_lint_expectations, deprecated)]
mod conditional_attributes {
    use treewarden::prelude::*;

    #[deprecated]
    struct Legacy;

    struct Conditional;

    #[treewarden::actor]
    impl Conditional {
        #[tell]
        #[cfg_attr(test, inline, cfg_attr(true, deprecated(note = "use `current`")))]
        fn old(&self) {}

        #[tell]
        #[cfg_attr(not(test), deprecated)]
        fn current(&self) {}

        #[tell]
        #[cfg_attr(test, expect(deprecated))]
        fn put(&self, _old: Legacy) {}

        #[tell]
        #[cfg_attr(test, cfg(false))]
        fn absent(&self, _missing: NoSuchType) {}

        #[tell]
        #[cfg_attr(not(test), cfg(false))]
        fn present(&self) {}

        #[hook]
        #[cfg_attr(test, cfg(false))]
        fn label(_: &ConditionalMsg) -> &'static str {
            "absent"
        }
    }

    #[tokio::test]
    async fn attributes_in_cfg_attr_apply_to_the_generated_code() {
        let client = ConditionalClient::from(System::new("test").spawn(Conditional));
        #[expect(deprecated)]
        client.old().await.unwrap();
        client.current().await.unwrap();
        client.present().await.unwrap();
        assert_eq!(Conditional::label(&ConditionalMsg::Present), "Present");
    }
}

/// Its methods have attributes that a plain `impl` block also accepts.
struct Annotated;

#[treewarden::actor]
impl Annotated {
    #[ask]
    fn documented_inside(&self) -> u8 {
        //! Returns seven.
        7
    }

    #[ask]
    fn either_context(
        &mut self,
        #[cfg(not(test))] other: &mut Context<Self>,
        n: u64,
        #[cfg(test)] cx: &mut Context<Self>,
    ) -> u64 {
        n + cx.incarnation()
    }
}

#[tokio::test(start_paused = true)]
async fn method_can_have_inner_docs_and_alternative_contexts() {
    let system = System::new("test");
    let annotated = AnnotatedClient::from(system.spawn(Annotated));
    assert_eq!(annotated.documented_inside().await, Ok(7));
    assert_eq!(annotated.either_context(2).await, Ok(3));
}
