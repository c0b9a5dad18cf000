//! The parts of the server that do not change.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::{Mutex, mpsc};
use tokio::time::timeout;

const QUEUE_CAPACITY: usize = 1024;
const RECORD_BYTES_MAX: u64 = 4096;
const READ_TIMEOUT: Duration = Duration::from_secs(20);

/// The application behind the server.
pub trait Store: Send + Sync + 'static {
    /// Counts an accepted connection.
    fn count_connection(&self);

    /// Converts a request to a record. Each connection calls it.
    fn parse(&self, request: &str) -> String;

    /// Writes a record. The background task calls it.
    fn write(&self, record: &str);
}

/// The state that the listener shares with its connections.
#[derive(Clone)]
pub struct Server {
    store: Arc<dyn Store>,
    queue: mpsc::Sender<String>,
}

/// The receiving end of the queue. Its mutex is tokio's, which a panic does not poison.
#[derive(Clone)]
pub struct Writer(Arc<Mutex<Backlog>>);

struct Backlog {
    store: Arc<dyn Store>,
    queue: mpsc::Receiver<String>,
    /// The record that is being written. It stays here if the write panics.
    current: Option<String>,
}

/// Creates the parts of a server.
pub fn open(store: Arc<dyn Store>) -> (Server, Writer) {
    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    let backlog = Backlog {
        store: store.clone(),
        queue: receiver,
        current: None,
    };
    let server = Server {
        store,
        queue: sender,
    };
    (server, Writer(Arc::new(Mutex::new(backlog))))
}

impl Server {
    /// Serves the request of one connection.
    pub async fn serve(self, mut socket: TcpStream) -> io::Result<()> {
        self.store.count_connection();

        let mut request = String::new();
        let mut reader = BufReader::new((&mut socket).take(RECORD_BYTES_MAX));
        timeout(READ_TIMEOUT, reader.read_line(&mut request)).await??;
        if request.is_empty() {
            return Ok(());
        }
        let record = self.store.parse(&request);
        self.queue.send(record).await.map_err(io::Error::other)?;
        socket.write_all(b"ok\n").await
    }
}

impl Writer {
    /// Writes records until the listener and all connections are gone.
    pub async fn run(self) {
        let mut backlog = self.0.lock().await;
        loop {
            if let Some(record) = &backlog.current {
                backlog.store.write(record);
            }
            backlog.current = None;
            let Some(record) = backlog.queue.recv().await else {
                return;
            };
            backlog.current = Some(record);
        }
    }
}
