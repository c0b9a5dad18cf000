//! The notification socket, and the thread that polls the health.

use std::{
    env,
    ffi::OsStr,
    io,
    os::unix::{
        ffi::OsStrExt,
        net::{SocketAddr, UnixDatagram},
    },
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

use treewarden_base::sync::MutexExt;

use super::machine::Notifier;
use crate::Operate;

/// How often the health is polled, unless the watchdog needs more frequent notifications.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The connection to the service manager.
pub(crate) struct Systemd {
    socket: UnixDatagram,
    address: SocketAddr,
    notifier: Mutex<Notifier>,
    is_stopping: AtomicBool,
    is_failing: AtomicBool,
}

impl Systemd {
    /// Announces the shutdown. The caller sends it, because the process may exit at any moment.
    pub(crate) fn stop(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
        self.send(|notifier| notifier.stop().to_owned());
    }

    /// Sends what `change` returns. If that fails, the change is undone so that it is repeated.
    fn send(&self, change: impl FnOnce(&mut Notifier) -> String) {
        let mut notifier = self.notifier.locked();
        let mut changed = notifier.clone();
        let datagram = change(&mut changed);
        if datagram.is_empty() {
            return;
        }
        let sent = self.socket.send_to_addr(datagram.as_bytes(), &self.address);
        if sent.is_ok() {
            *notifier = changed;
        }
        drop(notifier);
        if !self.is_failing.swap(sent.is_err(), Ordering::Relaxed)
            && let Err(error) = sent
        {
            tracing::warn!(%error, "failed to notify systemd at NOTIFY_SOCKET; retrying");
        }
    }
}

/// Starts the thread that notifies systemd. Does nothing if `NOTIFY_SOCKET` is unset or empty.
pub(super) fn start(operate: &Operate) -> io::Result<()> {
    let Some(path) = env::var_os("NOTIFY_SOCKET").filter(|path| !path.is_empty()) else {
        return Ok(());
    };

    let watchdog = watchdog_timeout()?;
    let systemd = Systemd {
        socket: UnixDatagram::unbound()?,
        address: address(&path)?,
        notifier: Mutex::new(Notifier::new(watchdog.is_some())),
        is_stopping: AtomicBool::new(false),
        is_failing: AtomicBool::new(false),
    };
    // `stop` sends on the thread of its caller, which a full socket must not block.
    systemd.socket.set_nonblocking(true)?;

    // If an earlier call has set the socket, a second thread must not start.
    if operate.shared.systemd.set(systemd).is_err() {
        return Ok(());
    }

    // systemd recommends a watchdog notification after half of the timeout.
    let interval = watchdog.map_or(POLL_INTERVAL, |timeout| POLL_INTERVAL.min(timeout / 2));
    let operate = operate.clone();
    let thread = thread::Builder::new().name("operate-systemd".into());
    thread.spawn(move || {
        // The socket was set above and is never removed, so this loop runs until the process exits.
        while let Some(systemd) = operate.shared.systemd.get() {
            // This also repeats an announcement that has failed. It precedes the update, so that a
            // process that is stopping does not report its first readiness.
            if operate.system().is_closed() || systemd.is_stopping.load(Ordering::Relaxed) {
                systemd.stop();
            }

            // Unlike `ready`, this call needs no runtime. It omits only the protections that block
            // calls, which never make a node unready.
            let ready = operate.ready_by_itself();
            let is_live = operate.live().is_ready();
            systemd.send(|notifier| notifier.update(&ready, is_live));
            thread::sleep(interval);
        }
    })?;
    Ok(())
}

fn address(path: &OsStr) -> io::Result<SocketAddr> {
    match path.as_bytes() {
        [b'/', ..] => SocketAddr::from_pathname(path),
        #[cfg(target_os = "linux")]
        [b'@', name @ ..] => {
            use std::os::linux::net::SocketAddrExt;
            SocketAddr::from_abstract_name(name)
        }
        _ => Err(invalid(format!(
            "NOTIFY_SOCKET is {path:?}, but must start with / or @"
        ))),
    }
}

/// Returns the watchdog's timeout, if the watchdog is enabled for this process.
fn watchdog_timeout() -> io::Result<Option<Duration>> {
    let is_for_another =
        env::var("WATCHDOG_PID").is_ok_and(|pid| pid.parse() != Ok(std::process::id()));
    match env::var("WATCHDOG_USEC") {
        Ok(micros) if !is_for_another => match micros.parse() {
            Ok(micros @ 1..) => Ok(Some(Duration::from_micros(micros))),
            _ => Err(invalid(format!(
                "WATCHDOG_USEC is {micros:?}, but must be a positive number"
            ))),
        },
        _ => Ok(None),
    }
}

fn invalid(message: String) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidInput,
        format!("cannot notify systemd: {message}"),
    )
}
