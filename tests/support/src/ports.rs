//! Ports for servers that a test starts.

use std::net::SocketAddr;

/// Returns a loopback TCP port that stays reserved while its server starts or restarts.
///
/// The server must set `SO_REUSEADDR`, as the listeners of `std` and tokio do.
pub fn free_port() -> u16 {
    let socket = tokio::net::TcpSocket::new_v4().expect("failed to create a socket");
    socket
        .set_reuseaddr(true)
        .expect("failed to set SO_REUSEADDR");
    let any_port = SocketAddr::from(([127, 0, 0, 1], 0));
    socket.bind(any_port).expect("no port is free");
    let address = socket.local_addr().expect("a bound socket has an address");
    // Linux lets a server listen on the port of a socket that is only bound, but does not assign
    // that port to a socket that asks for any port.
    if cfg!(target_os = "linux") {
        std::mem::forget(socket);
    }
    address.port()
}
