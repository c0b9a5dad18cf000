//! A bounded mailbox slows a fast sender down to the pace of its actor, so that no queue grows.
//!
//! If the senders cannot wait, shed load instead, as the example `overload` does.
//!
//! ```text
//! $ cargo run -p basics --example backpressure
//! queued page 1
//! queued page 2
//! the mailbox is full, so page 3 waits
//! queued page 3
//! the mailbox is full, so page 4 waits
//!     printed page 1
//! queued page 4
//! the mailbox is full, so page 5 waits
//!     printed page 2
//! queued page 5
//!     printed page 3
//!     printed page 4
//!     printed page 5
//! ```

use std::time::Duration;

use tokio::time::sleep;
use treewarden::prelude::*;

struct Printer;

impl Actor for Printer {
    type Msg = u32;
    type Error = Failure;

    async fn handle(&mut self, page: u32, _cx: &mut Context<Self>) -> Result<(), Failure> {
        sleep(Duration::from_millis(100)).await;
        println!("    printed page {page}");
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    // The default capacity is 1024. The shutdown waits for the queued pages.
    let printer =
        Child::actor("printer", |_init| async { Ok(Printer) }).mailbox(Mailbox::bounded(2));
    let tree = Supervisor::one_for_one("office")
        .child(printer)
        .start(&System::new("office"))
        .await?;
    let printer: ActorRef<u32> = tree.actor("printer")?;

    for page in 1..=5 {
        // `tell` alone is enough: it waits for capacity. `try_tell` returns the message instead,
        // which makes the wait visible here.
        match printer.try_tell(page) {
            Err(TellError::Full(page)) => {
                println!("the mailbox is full, so page {page} waits");
                printer.tell(page).await?;
            }
            other => other?,
        }
        println!("queued page {page}");
    }

    tree.shutdown().await;
    Ok(())
}
