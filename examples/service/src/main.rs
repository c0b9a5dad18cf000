//! An order service that survives overload and crashes. It responds with 503 when it is full, and
//! shuts down on SIGTERM without breaking a connection.
//!
//! Run `cargo run --release -p service [ADDRESS]`. In another terminal:
//!
//! ```sh
//! curl localhost:8080/products
//! curl -X POST localhost:8080/carts/1/2/3          # three cups into cart 1
//! curl -X POST localhost:8080/carts/1/checkout
//! curl -X POST localhost:8080/crash/payments; curl localhost:8080/tree
//! curl -X POST localhost:8080/bank/down; curl localhost:8080/readyz
//! wrk -t2 -c500 -d10s http://localhost:8080/products
//! ```
//!
//! Settings come from the environment: `SHOP__BANK_TAKES=1s`, `SHOP__TREE__SHOP__CARTS__WORKERS=8`.

use std::process::ExitCode;
use std::sync::Arc;

use order_service::{Bank, Settings, start};
use treewarden::config::{Config, Sources};
use treewarden::supervisor::run;

#[tokio::main]
async fn main() -> ExitCode {
    let mut charged = None;
    let code = run(async {
        let address = std::env::args_os().nth(1);
        let address = address.map(|address| ("SHOP__LISTEN".into(), address));
        let variables = std::env::vars_os().chain(address);
        let config: Config<Settings> = Sources::new().variables("SHOP", variables).read()?;
        let bank = Arc::new(Bank::new(config.bank_takes));
        charged = Some(bank.clone());
        start(&config, &bank).await
    });
    let code = code.await;
    if let Some((orders, cents)) = charged.map(|bank| bank.charged()) {
        println!("the bank has charged {orders} orders, {cents} cents");
    }
    code
}
