//! The actors of a node: [`Worker`]s that count words, and a [`Foreman`] that represents the node
//! to the coordinator.

use std::time::Duration;

use treewarden::runtime::{Actor, Context, Failure};

use super::{
    archive::SharedArchive,
    blob::Blob,
    chaos::Fault,
    messages::{Enlisted, ForemanMsg, WorkerMsg},
    tally::count_chunk,
};

/// How long a worker holds a chunk for `Fault::Hold` if its node is not killed.
const HOLD_TIME_MAX: Duration = Duration::from_secs(10);

/// An actor that counts the words of one chunk at a time.
///
/// It keeps no state between chunks, so a crash loses only the current chunk. The other chunks stay
/// in the mailbox for the next incarnation. The worker stores its counts in the node's archive
/// before it replies.
#[derive(Debug, Default)]
pub struct Worker {
    archive: SharedArchive,
    pace: Duration,
}

impl Worker {
    /// Creates a worker that stores counts in `archive`, and adds a delay of `pace` to each chunk.
    pub fn new(archive: SharedArchive, pace: Duration) -> Self {
        Self { archive, pace }
    }
}

impl Actor for Worker {
    type Msg = WorkerMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: WorkerMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        let WorkerMsg::Count {
            ticket,
            text,
            fault,
            reply,
        } = msg
        else {
            panic!("chaos: a panic that was asked for");
        };
        if let Err(superseded) = self.archive.with(|archive| archive.admit(ticket.epoch)) {
            reply.send(Err(superseded));
            return Ok(());
        }
        let counts = Blob::from(count_chunk(&text));
        if !self.pace.is_zero() {
            tokio::time::sleep(self.pace).await;
        }
        // This is the worst moment for a crash: the work is done, but not yet stored or reported.
        match fault {
            Fault::None => {
                self.archive.with(|archive| archive.keep(ticket, &counts));
                reply.send(Ok(counts));
                Ok(())
            }
            Fault::Panic => panic!("chaos: a panic with a chunk in hand"),
            Fault::Fail => Err(Failure::msg("chaos: an error with a chunk in hand")),
            Fault::Hold => {
                tokio::time::sleep(HOLD_TIME_MAX).await;
                Err(Failure::msg(
                    "chaos: a chunk was held and nobody killed the node",
                ))
            }
        }
    }

    fn label(msg: &WorkerMsg) -> &'static str {
        match msg {
            WorkerMsg::Count { .. } => "count",
            WorkerMsg::Crash => "crash",
        }
    }
}

/// An actor that replies to the coordinator for its node, even when all workers are busy.
#[derive(Debug)]
pub struct Foreman {
    workers: u32,
    archive: SharedArchive,
}

impl Foreman {
    /// Creates the foreman of a node with `workers` workers and this archive.
    pub fn new(workers: u32, archive: SharedArchive) -> Self {
        Self { workers, archive }
    }
}

impl Actor for Foreman {
    type Msg = ForemanMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: ForemanMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            ForemanMsg::Enlist { epoch, reply } => {
                let former = self.archive.with(|archive| archive.enlist(epoch));
                let workers = self.workers;
                reply.send(former.map(|former| Enlisted { workers, former }));
            }
            ForemanMsg::Counted { from, reply } => {
                reply.send(self.archive.with(|archive| archive.page(from)));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use treewarden::runtime::{AskError, System};

    use super::*;
    use crate::{
        archive::{Superseded, Ticket},
        tally::Tally,
    };

    const TICKET: Ticket = Ticket {
        epoch: 5,
        chunk: 7,
        print: 9,
    };

    async fn count(
        archive: &SharedArchive,
        text: &[u8],
        fault: Fault,
    ) -> Result<Result<Blob, Superseded>, AskError> {
        let system = System::new("test");
        let worker = system.spawn(Worker::new(archive.clone(), Duration::ZERO));
        let text = Blob::from(text.to_vec());
        worker
            .ask(|reply| WorkerMsg::Count {
                ticket: TICKET,
                text,
                fault,
                reply,
            })
            .await
    }

    #[tokio::test]
    async fn worker_replies_with_counts_and_archives_them() {
        let archive = SharedArchive::default();
        let answer = count(&archive, b"a b a", Fault::None).await;
        let counts = answer.unwrap().unwrap();
        let mut tally = Tally::default();
        tally.absorb(&counts).unwrap();
        assert_eq!((tally.count(b"a"), tally.count(b"b")), (2, 1));
        let page = archive.with(|archive| archive.page(0));
        let kept = &page.entries[0];
        assert_eq!((kept.chunk, kept.print), (TICKET.chunk, TICKET.print));
        assert_eq!(kept.counts, counts);
    }

    #[tokio::test]
    async fn crashed_worker_neither_replies_nor_archives() {
        for fault in [Fault::Panic, Fault::Fail] {
            let archive = SharedArchive::default();
            let answer = count(&archive, b"a", fault).await;
            assert_eq!(answer, Err(AskError::CrashedWhileHandling));
            assert_eq!(archive.with(|archive| archive.page(0)).entries, []);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn worker_holding_a_chunk_crashes_if_its_node_is_not_killed() {
        let answer = count(&SharedArchive::default(), b"a", Fault::Hold).await;
        assert_eq!(answer, Err(AskError::CrashedWhileHandling));
    }

    #[tokio::test]
    async fn node_works_only_for_the_newest_coordinator() {
        let archive = SharedArchive::default();
        let foreman = System::new("test").spawn(Foreman::new(7, archive.clone()));
        let enlist = |epoch| foreman.ask(move |reply| ForemanMsg::Enlist { epoch, reply });
        let enlisted = |former| Ok(Ok(Enlisted { workers: 7, former }));
        assert_eq!(enlist(4).await, enlisted(0));
        assert_eq!(enlist(6).await, enlisted(4));
        assert_eq!(enlist(5).await, Ok(Err(Superseded { by: 6 })));
        let answer = count(&archive, b"a", Fault::None).await;
        assert_eq!(answer, Ok(Err(Superseded { by: 6 })));
    }
}
