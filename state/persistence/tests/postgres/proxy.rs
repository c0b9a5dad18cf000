//! A way to the server that can be cut.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

/// Forwards connections, and cuts each after some requests.
pub(crate) struct Proxy {
    pub(crate) port: u16,
    cuts: Arc<Mutex<Cuts>>,
    pub(crate) broken: Arc<AtomicU64>,
}

/// What happens next.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Cut {
    /// The server never gets the request.
    Before,
    /// The server does it, and nobody hears of that.
    After,
}

type Cuts = Vec<Cut>;

impl Proxy {
    pub(crate) fn to(server: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("an address").port();
        let proxy = Self {
            port,
            cuts: Arc::default(),
            broken: Arc::default(),
        };
        let (cuts, broken) = (proxy.cuts.clone(), proxy.broken.clone());
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let server =
                    TcpStream::connect(("127.0.0.1", server)).expect("the server is there");
                let (cuts, broken) = (cuts.clone(), broken.clone());
                thread::spawn(move || forward(&client, &server, &cuts, &broken));
            }
        });
        proxy
    }

    /// Cuts the connection that carries the next append.
    pub(crate) fn cut(&self, cut: Cut) {
        self.cuts.lock().expect("no panic").push(cut);
    }
}

/// From the client to the server here, and the answers beside it.
fn forward(client: &TcpStream, server: &TcpStream, cuts: &Mutex<Cuts>, broken: &AtomicU64) {
    thread::scope(|scope| {
        scope.spawn(|| {
            let _ = std::io::copy(&mut &*server, &mut &*client);
            let _ = client.shutdown(Shutdown::Both);
        });
        let mut bytes = vec![0; 64 << 10];
        while let Ok(read @ 1..) = (&*client).read(&mut bytes) {
            let request = &bytes[..read];
            let is_append = request.windows(11).any(|some| some == b"INSERT INTO");
            let cut = match is_append {
                true => cuts.lock().expect("no panic").pop(),
                false => None,
            };
            if cut.is_some() {
                broken.fetch_add(1, Ordering::Relaxed);
                let _ = client.shutdown(Shutdown::Both);
            }
            if matches!(cut, Some(Cut::Before)) || (&*server).write_all(request).is_err() {
                break;
            }
        }
        // The server answers what it has begun, and ends.
        let _ = server.shutdown(Shutdown::Write);
    });
}
