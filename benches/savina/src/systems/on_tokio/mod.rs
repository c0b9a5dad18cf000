//! Plain tokio tasks with channels of 1024 messages. Nothing is supervised, but a `JoinSet` holds
//! the tasks that other systems supervise.

mod coordination;
mod messaging;
mod services;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use tokio::sync::mpsc::{self, Receiver, Sender};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use crate::common::*;

type Outcome = u64;

crate::systems::define_run!();

fn channel<M>() -> (Sender<M>, Receiver<M>) {
    mpsc::channel(1024)
}

async fn ask<M, T>(to: &Sender<M>, question: impl FnOnce(oneshot::Sender<T>) -> M) -> T {
    let (reply, answer) = oneshot::channel();
    to.send(question(reply)).await.unwrap();
    answer.await.unwrap()
}

/// Counts the asks that it gets.
fn quiet() -> Sender<oneshot::Sender<u64>> {
    let (quiet, mut inbox) = channel::<oneshot::Sender<u64>>();
    tokio::spawn(async move {
        let mut count = 0;
        while let Some(reply) = inbox.recv().await {
            count += 1;
            let _ = reply.send(count);
        }
    });
    quiet
}
