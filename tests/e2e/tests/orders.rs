//! The examples `orders` and `counter`, as real processes in each deployment.
//!
//! Customers use only the HTTP API, and repeat every request that fails. Meanwhile processes are
//! killed and restarted, and in the cluster a node is added, so that ranges move.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use treewarden_base::sync::MutexExt;
use treewarden_test_support::built;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{TempDir, free_port, soak, temp_dir, until_blocking};

use treewarden_test_support::http;

const CUSTOMERS: u64 = 4;
const ITEMS: u64 = 3;
const CENTS_PER_ITEM: u64 = 500;

/// Returns a port for `treewarden dev`, which takes further ones within 1,500 of it. They are below
/// the ports that the system assigns, so no other socket gets one while its node is down.
fn first_port() -> u16 {
    let reserve = |port: u16| Some((port, TcpListener::bind(("127.0.0.1", port - 1)).ok()?));
    let reserved = (12_000..30_000).step_by(2000).find_map(reserve);
    let (port, reservation) = reserved.expect("too many copies of this test are running");
    std::mem::forget(reservation);
    port
}

/// One process of an example, or `treewarden dev` with several.
struct Deployment {
    command: Command,
    process: Option<Child>,
    /// Everything that the processes have printed.
    output: Arc<Mutex<String>>,
    ports: Vec<u16>,
    _dir: TempDir,
}

impl Deployment {
    fn single(program: &str, database: Option<(&Server, &str)>) -> Self {
        let dir = temp_dir();
        let port = free_port();
        let mut command = Command::new(program);
        command.env("TREEWARDEN__DATA_DIR", dir.path());
        command.env("TREEWARDEN__LISTEN", format!("127.0.0.1:{port}"));
        command.env("TREEWARDEN__OPERATE", "127.0.0.1:0");
        if let Some((server, schema)) = database {
            command.env("TREEWARDEN__DATABASE_URL", server.url());
            command.env("TREEWARDEN__DATABASE_SCHEMA", schema);
        }
        Self::start(command, dir, vec![port])
    }

    fn cluster(program: &str) -> Self {
        let dir = temp_dir();
        let mut command = Command::new(built("treewarden"));
        command.args(["dev", "--nodes", "3", "--port", &first_port().to_string()]);
        command.arg("--dir").arg(dir.path()).args(["--", program]);
        // Unoptimized nodes on a busy machine would keep losing sessions of the default length.
        command.env("TREEWARDEN__SESSION", "12s");
        let mut cluster = Self::start(command, dir, Vec::new());
        cluster.wait_for("all 3 nodes are ready", 1);
        let output = cluster.output.locked().clone();
        let rows = output.lines().filter(|line| line.contains(" starting  "));
        let address = |row: &str| row.split([' ', ':']).find_map(|word| word.parse().ok());
        cluster.ports = rows.filter_map(address).collect();
        assert_eq!(cluster.ports.len(), 3);
        cluster
    }

    fn start(mut command: Command, dir: TempDir, ports: Vec<u16>) -> Self {
        command.stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut deployment = Self {
            command,
            process: None,
            output: Arc::default(),
            ports,
            _dir: dir,
        };
        deployment.spawn();
        deployment
    }

    fn spawn(&mut self) {
        let process = self.process.insert(self.command.spawn().unwrap());
        let stdout: Box<dyn Read + Send> = Box::new(process.stdout.take().unwrap());
        for pipe in [stdout, Box::new(process.stderr.take().unwrap())] {
            let output = self.output.clone();
            thread::spawn(move || {
                for line in BufReader::new(pipe).lines().map_while(Result::ok) {
                    output.locked().extend([&line, "\n"]);
                }
            });
        }
    }

    fn wait_for(&self, text: &str, times: usize) {
        until_blocking(text, || self.output.locked().matches(text).count() >= times);
    }

    fn press(&mut self, key: char) {
        let input = self.process.as_mut().unwrap().stdin.as_mut().unwrap();
        write!(input, "{key}").unwrap();
    }

    fn kill_and_restart(&mut self) {
        let mut process = self.process.take().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
        self.spawn();
    }

    /// Sends `SIGTERM`, and returns whether the process has exited with code 0.
    fn stop(&mut self) -> bool {
        let mut process = self.process.take().unwrap();
        let kill = format!("kill -TERM {}", process.id());
        Command::new("sh").args(["-c", &kill]).status().unwrap();
        process.wait().unwrap().success()
    }

    fn client(&self) -> Client {
        Client {
            ports: self.ports.clone(),
            requests: AtomicU64::new(0),
        }
    }
}

impl Drop for Deployment {
    fn drop(&mut self) {
        if self.process.is_some() {
            self.stop();
        }
        if thread::panicking() {
            let output = self.output.locked();
            let is_news = |line: &&str| !line.contains("receipt ");
            let lines: Vec<&str> = output.lines().filter(is_news).collect();
            println!("{}", lines[lines.len().saturating_sub(200)..].join("\n"));
        }
    }
}

struct Client {
    ports: Vec<u16>,
    requests: AtomicU64,
}

impl Client {
    /// Repeats a request, on one node after another, until its status is below 500.
    fn send(&self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        let body = body.to_string();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: shop\r\nconnection: close\r\n\
             idempotency-key: \"{number}\"\r\ncontent-type: application/json\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut ports = self.ports.iter().cycle().skip(number as usize % 3);
        let mut response = None;
        until_blocking(path, || {
            response = attempt(*ports.next().unwrap(), &request);
            response.as_ref().is_some_and(|(status, _)| *status < 500)
        });
        response.unwrap()
    }

    fn get(&self, path: &str) -> Value {
        let (status, body) = self.send("GET", path, &Value::Null);
        assert_eq!(status, 200, "{path}");
        body
    }

    /// Returns the status of an order as soon as it is none of `passing`.
    fn status_after(&self, order: u64, passing: &[&str]) -> String {
        let mut status = String::new();
        until_blocking(&format!("order {order} to pass {passing:?}"), || {
            let found = self.get(&format!("/orders/{order}"));
            status = found["status"].as_str().unwrap().to_owned();
            !passing.contains(&&*status)
        });
        status
    }

    /// Returns the statuses in the read model.
    fn list(&self) -> BTreeMap<u64, String> {
        let mut all = BTreeMap::new();
        let mut path = "/orders".to_owned();
        loop {
            let page = self.get(&path);
            for row in page["rows"].as_array().unwrap() {
                let status = row[1]["status"].as_str().unwrap().to_owned();
                assert_eq!(all.insert(row[0].as_u64().unwrap(), status), None);
            }
            match page["next"].as_str() {
                Some(next) => path = format!("/orders?after={next}"),
                None => return all,
            }
        }
    }
}

fn attempt(port: u16, request: &str) -> Option<(u16, Value)> {
    let response = http::exchange(port, request).ok()?;
    let (head, body) = response.split_once("\r\n\r\n")?;
    let status = http::status(head)?;
    Some((status, serde_json::from_str(body).unwrap_or_default()))
}

fn customer_of(order: u64) -> u64 {
    order % CUSTOMERS
}

fn item_of(order: u64) -> u64 {
    order % ITEMS
}

fn quantity_of(order: u64) -> u64 {
    1 + order % 2
}

/// Every fifth order is never paid.
fn is_abandoned(order: u64) -> bool {
    order.is_multiple_of(5)
}

/// The first customer and the first item run out at once. The others never do.
fn initial(index: u64, scarce: u64) -> u64 {
    if index == 0 { scarce } else { 1_000_000_000 }
}

fn buy(client: &Client, order: u64) {
    let purchase = json!({
        "customer": customer_of(order).to_string(),
        "item": item_of(order).to_string(),
        "quantity": quantity_of(order),
        "pay_within_seconds": if is_abandoned(order) { 1 } else { 3600 },
    });
    let path = format!("/orders/{order}");
    assert_eq!(client.send("PUT", &path, &purchase).0, 202);
    if !is_abandoned(order) && client.status_after(order, &["reserving"]) == "awaiting_payment" {
        // Without its idempotency key, a repeated payment would get 409.
        let (status, body) = client.send("POST", &format!("{path}/pay"), &Value::Null);
        assert_eq!(status, 202, "order {order}: {body}");
    }
}

/// Sells while `disturb` runs, and then checks the books. `disturb` gets a function that waits
/// until some more orders have been placed.
fn sell_during(mut shop: Deployment, disturb: impl FnOnce(&mut Deployment, &dyn Fn())) {
    let client = shop.client();
    let stock = |item| initial(item, 4);
    let cents = |customer| initial(customer, 900);
    for item in 0..ITEMS {
        client.send("POST", &format!("/stock/{item}"), &json!(stock(item)));
    }
    for id in 0..CUSTOMERS {
        client.send("POST", &format!("/wallets/{id}"), &json!(cents(id)));
    }

    let next = AtomicU64::new(0);
    let is_open = AtomicBool::new(true);
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                while is_open.load(Ordering::Relaxed) {
                    buy(&client, next.fetch_add(1, Ordering::Relaxed));
                    thread::sleep(Duration::from_millis(20) * client.ports.len().pow(3) as u32 / 2);
                }
            });
        }
        let _closing = Close(&is_open);
        let some_orders = || {
            let goal = next.load(Ordering::Relaxed) + 20;
            until_blocking("more orders", || next.load(Ordering::Relaxed) >= goal);
        };
        some_orders();
        disturb(&mut shop, &some_orders);
        some_orders();
    });

    let open = ["reserving", "awaiting_payment", "charging"];
    let orders = (0..next.into_inner()).map(|order| (order, client.status_after(order, &open)));
    let orders: BTreeMap<u64, String> = orders.collect();
    for (&order, status) in &orders {
        let is_possible = match &**status {
            "out_of_stock" => item_of(order) == 0,
            "expired" => is_abandoned(order),
            "declined" => !is_abandoned(order) && customer_of(order) == 0,
            status => status == "paid" && !is_abandoned(order),
        };
        assert!(is_possible, "order {order} is {status}");
    }
    for outcome in ["out_of_stock", "expired", "declined", "paid"] {
        assert!(
            orders.values().any(|order| order == outcome),
            "none is {outcome}"
        );
    }
    let paid = orders.iter().filter(|(_, status)| *status == "paid");
    let paid: Vec<u64> = paid.map(|(order, _)| *order).collect();
    let sold = |is_counted: &dyn Fn(u64) -> bool| -> u64 {
        let counted = paid.iter().filter(|order| is_counted(**order));
        counted.map(|order| quantity_of(*order)).sum()
    };
    for id in 0..CUSTOMERS {
        let spent = CENTS_PER_ITEM * sold(&|order| customer_of(order) == id);
        assert_eq!(client.get(&format!("/wallets/{id}")), cents(id) - spent);
    }
    // The last compensations, rows and receipts may still be on their way.
    for item in 0..ITEMS {
        let left = stock(item) - sold(&|order| item_of(order) == item);
        let path = format!("/stock/{item}");
        until_blocking("the stock to add up", || client.get(&path) == left);
    }
    until_blocking("the read model", || client.list() == orders);
    for order in paid {
        shop.wait_for(&format!(" for order {order}\n"), 1);
    }
    assert!(shop.stop());
}

/// Stops the customers, also if the test panics.
struct Close<'a>(&'a AtomicBool);

impl Drop for Close<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

fn kill_repeatedly(shop: &mut Deployment, some_orders: &dyn Fn()) {
    for _ in 0..soak(5, 100) {
        shop.kill_and_restart();
        some_orders();
    }
}

#[test]
fn books_balance_in_a_directory_despite_kills() {
    sell_during(Deployment::single(&built("orders"), None), kill_repeatedly);
}

#[test]
fn books_balance_on_postgres_despite_kills() {
    let Some(server) = Server::shared() else {
        return;
    };
    let shop = Deployment::single(&built("orders"), Some((server, "orders_example")));
    sell_during(shop, kill_repeatedly);
}

#[test]
fn books_balance_on_a_cluster_despite_kills_and_range_moves() {
    sell_during(
        Deployment::cluster(&built("orders")),
        |shop, some_orders| {
            for (round, key) in ('1'..='3').cycle().take(soak(1, 12)).enumerate() {
                shop.press(key);
                shop.wait_for(" has exited ", round + 1);
                some_orders();
                shop.press(key);
                shop.wait_for("all 3 nodes are ready", round + 2);
            }
            shop.press('a');
            shop.wait_for("all 4 nodes are ready", 1);
        },
    );
}

#[test]
fn counter_example_keeps_counting_after_a_restart() {
    let on_postgres = Server::shared().map(|server| Some((server, "counter_example")));
    for database in [None].into_iter().chain(on_postgres) {
        let mut counter = Deployment::single(&built("counter_node"), database);
        let client = counter.client();
        let add = || client.send("POST", "/counters/alice", &Value::Null);
        assert_eq!(add(), (200, json!(1)));
        assert!(counter.stop());
        counter.spawn();
        assert_eq!(add(), (200, json!(2)));
    }
}
