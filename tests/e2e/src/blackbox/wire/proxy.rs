//! [`Proxy`]: applies the [`Rules`] of one node to its connections, with two threads for each.

use std::io::{self, BufReader, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use treewarden_base::sync::MutexExt;

use super::rules::{Effect, Rules};
use super::statement::{SYNC_BYTES, Statement, Statements, failing_with};

const RETRANSMIT_EVERY: Duration = Duration::from_millis(200);

/// A proxy on loopback. It runs until the process exits.
pub(super) struct Proxy {
    pub(super) port: u16,
    pub(super) rules: Mutex<Rules>,
    upstream: u16,
    /// The connections whose end the server never notices.
    pub(super) dead: Mutex<Vec<TcpStream>>,
}

impl Proxy {
    pub(super) fn start(upstream: u16, rules: Rules) -> io::Result<Arc<Self>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let proxy = Arc::new(Self {
            port: listener.local_addr()?.port(),
            rules: Mutex::new(rules),
            upstream,
            dead: Mutex::default(),
        });

        let accepting = proxy.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let proxy = accepting.clone();
                // An error closes the connection, which is how the node learns of it.
                thread::spawn(move || proxy.serve(&client));
            }
        });
        Ok(proxy)
    }

    fn serve(&self, client: &TcpStream) -> io::Result<()> {
        let server = &TcpStream::connect((Ipv4Addr::LOCALHOST, self.upstream))?;
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;

        let is_dead = &Mutex::new(false);
        thread::scope(|scope| {
            scope.spawn(move || {
                let _ = io::copy(&mut &*server, &mut &*client);
                if !*is_dead.locked() {
                    let _ = client.shutdown(Shutdown::Both);
                }
            });

            let last = self.forward(client, server);
            if let Ok(Effect::Silence | Effect::Unfinished) = last {
                *is_dead.locked() = true;
                self.dead.locked().push(server.try_clone()?);
                return io::copy(&mut &*client, &mut io::sink()).map(drop);
            }
            server.shutdown(Shutdown::Write)
        })
    }

    /// Passes statements to the server, and returns the effect that has ended the connection.
    fn forward(&self, client: &TcpStream, mut server: &TcpStream) -> io::Result<Effect> {
        let mut statements = Statements::new(BufReader::new(client));
        server.write_all(&statements.read_untyped()?)?;

        loop {
            let statement = statements.read()?;
            let bytes = &statement.bytes;
            let effect = self.decide(&statement, client)?;
            match effect {
                Effect::Delay(time) => {
                    thread::sleep(time);
                    server.write_all(bytes)?;
                    continue;
                }
                Effect::Error(code) => {
                    server.write_all(&failing_with(code))?;
                    continue;
                }
                Effect::Cut => client.shutdown(Shutdown::Both)?,
                Effect::CutThenRun(time) => {
                    client.shutdown(Shutdown::Both)?;
                    thread::sleep(time);
                    server.write_all(bytes)?;
                }
                Effect::Unfinished => server.write_all(&bytes[..bytes.len() - SYNC_BYTES])?,
                Effect::Silence | Effect::Retransmit => {}
            }
            return Ok(effect);
        }
    }

    /// Waits while the statement is retransmitted, unless the client closes its connection.
    fn decide(&self, statement: &Statement, client: &TcpStream) -> io::Result<Effect> {
        loop {
            let effect = self.rules.locked().decide(statement);
            if effect != Effect::Retransmit {
                return Ok(effect);
            }

            thread::sleep(RETRANSMIT_EVERY);
            client.set_read_timeout(Some(Duration::from_millis(1)))?;
            let has_closed = matches!(client.peek(&mut [0]), Ok(0));
            client.set_read_timeout(None)?;
            if has_closed {
                return Ok(Effect::Cut);
            }
        }
    }
}
