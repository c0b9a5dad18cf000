//! The order service, run as its users run it.

use std::thread;

use treewarden_test_support::built;
use treewarden_test_support::run::Run;
use treewarden_test_support::soak;
use treewarden_test_support::until_blocking;

use treewarden_test_support::http;

struct Shop {
    run: Run,
    address: String,
}

struct Answer {
    status: u16,
    text: String,
}

impl Answer {
    /// Returns the number that follows `"name":`.
    fn number(&self, name: &str) -> u64 {
        let key = format!("\"{name}\":");
        let at = self
            .text
            .find(&key)
            .unwrap_or_else(|| panic!("{name} in {}", self.text));
        let digits = self.text[at + key.len()..].split(|c: char| !c.is_ascii_digit());
        digits.into_iter().next().unwrap().parse().unwrap()
    }
}

impl Shop {
    fn open() -> Shop {
        // There is no load balancer, so the shutdown needs no notice period.
        let settings = ["SHOP__NOTICE=0s", "SHOP__BANK_TAKES=5ms"];
        let program = built("order_server");
        let service = [&*program, "127.0.0.1:0"];
        let mut run = Run::start("env", settings.iter().chain(&service));
        let line = run.line_with("serving on http://");
        let address = line.trim().rsplit('/').next().unwrap().to_string();
        Shop { run, address }
    }

    fn ask(&self, request: &str) -> Answer {
        ask(&self.address, request)
    }

    /// Waits until each of these orders is reported as paid.
    fn settle(&self, orders: &[u64]) {
        for order in orders {
            until_blocking("the order is settled", || {
                let order = self.ask(&format!("GET /orders/{order}"));
                order.text.contains("\"state\":\"paid\"")
            });
        }
    }

    /// Returns the remaining stock of tea.
    fn stock(&self) -> u64 {
        self.ask("GET /products").number("stock")
    }
}

fn ask(address: &str, request: &str) -> Answer {
    let text = http::request(address, request).expect("the service responds");
    Answer {
        status: http::status(&text).unwrap_or_else(|| panic!("no status in {text:?}")),
        text,
    }
}

#[test]
fn a_cart_is_filled_paid_and_becomes_an_order() {
    let shop = Shop::open();
    let before = shop.stock();
    assert_eq!(shop.ask("POST /carts/7/1/2").status, 204);
    assert!(shop.ask("GET /carts/7").text.contains("[[1,2]]"));
    let paid = shop.ask("POST /carts/7/checkout");
    assert_eq!(paid.status, 201, "{}", paid.text);
    assert_eq!(paid.number("cents"), 2 * 450);
    let order = shop.ask(&format!("GET /orders/{}", paid.number("order")));
    assert!(order.text.contains("\"state\":\"paid\""), "{}", order.text);
    assert_eq!(shop.stock(), before - 2);
    assert_eq!(
        shop.ask("POST /carts/7/checkout").status,
        404,
        "it is empty"
    );
    // An invalid quantity is rejected, and a product that is not in stock is not sold.
    assert_eq!(shop.ask("POST /carts/8/1/0").status, 400);
    shop.ask("POST /carts/8/1/1");
    shop.ask("POST /carts/8/99/1");
    let refused = shop.ask("POST /carts/8/checkout");
    assert_eq!((refused.status, refused.number("out_of_stock")), (409, 99));
    assert!(
        shop.ask("GET /carts/8").text.contains("[[1,1],[99,1]]"),
        "it was put back"
    );
    assert_eq!(shop.stock(), before - 2);
}

#[test]
fn an_overloaded_shop_answers_503_with_retry_after_and_sells_nothing_twice() {
    const CUSTOMERS: u64 = 64;
    let rounds: u64 = soak(8, 30);
    let shop = Shop::open();
    let before = shop.stock();
    let customers: Vec<_> = (0..CUSTOMERS)
        .map(|customer| {
            let address = shop.address.clone();
            thread::spawn(move || {
                let mut paid = 0;
                let mut pending = Vec::new();
                let mut refused = 0;
                for round in 0..rounds {
                    let cart = customer * rounds + round;
                    if ask(&address, &format!("POST /carts/{cart}/1/1")).status != 204 {
                        refused += 1;
                        continue;
                    }
                    let answer = ask(&address, &format!("POST /carts/{cart}/checkout"));
                    match answer.status {
                        201 => paid += 1,
                        202 => pending.push(answer.number("order")),
                        503 => {
                            assert!(answer.text.contains("retry-after: 1"), "{}", answer.text);
                            refused += 1;
                        }
                        status => panic!("{status}: {}", answer.text),
                    }
                }
                (paid, pending, refused)
            })
        })
        .collect();
    let mut paid = 0;
    let mut pending = Vec::new();
    let mut refused = 0;
    for customer in customers {
        let mut sums = customer.join().unwrap();
        paid += sums.0;
        pending.append(&mut sums.1);
        refused += sums.2;
    }
    let orders = paid + pending.len() as u64;
    println!("{paid} paid, {} pending, {refused} refused", pending.len());
    assert_eq!(
        orders + refused,
        CUSTOMERS * rounds,
        "everybody was answered"
    );
    assert!(paid > 0);
    // Once the pending orders are settled, the stock and the charges must match.
    shop.settle(&pending);
    assert_eq!(shop.stock(), before - orders);
    shop.run.signal("TERM");
    let output = shop.run.finish();
    assert!(output.status.success());
    let text = String::from_utf8_lossy(&output.stdout);
    let charged = format!("the bank has charged {orders} orders");
    assert!(text.contains(&charged), "{text}");
}

#[test]
fn a_crash_in_the_middle_leaves_an_order_that_is_settled_and_charged_once() {
    let shop = Shop::open();
    let before = shop.stock();
    // The payment actor crashes during a checkout. The customer must always learn the outcome.
    let mut orders = Vec::new();
    for cart in 0..20 {
        shop.ask(&format!("POST /carts/{cart}/1/1"));
        let crash = {
            let address = shop.address.clone();
            thread::spawn(move || ask(&address, "POST /crash/payments").status)
        };
        let answer = shop.ask(&format!("POST /carts/{cart}/checkout"));
        match answer.status {
            201 | 202 => orders.push(answer.number("order")),
            503 => {}
            status => panic!("{status}: {}", answer.text),
        }
        crash.join().unwrap();
    }
    shop.settle(&orders);
    let orders = orders.len() as u64;
    assert!(orders > 0);
    until_blocking("what was sold is what is missing", || {
        shop.stock() == before - orders
    });
    assert!(shop.ask("GET /tree").text.contains("restarts"));
    shop.run.signal("TERM");
    let output = shop.run.finish();
    let text = String::from_utf8_lossy(&output.stdout);
    let charged = format!(
        "the bank has charged {orders} orders, {} cents",
        450 * orders
    );
    assert!(text.contains(&charged), "{orders}: {text}");
}

#[test]
fn while_the_bank_is_down_checkouts_are_refused_and_nothing_stays_reserved() {
    let shop = Shop::open();
    let before = shop.stock();
    assert_eq!(shop.ask("POST /bank/down").status, 202);
    for cart in 0..50 {
        shop.ask(&format!("POST /carts/{cart}/1/1"));
        assert_eq!(
            shop.ask(&format!("POST /carts/{cart}/checkout")).status,
            503
        );
    }
    assert_eq!(shop.stock(), before);
    assert_eq!(
        shop.ask("GET /products").status,
        200,
        "the rest of the shop is open"
    );
    shop.ask("POST /bank/up");
    until_blocking("the breaker lets a checkout through", || {
        shop.ask("POST /carts/1/checkout").status == 201
    });
    shop.run.signal("TERM");
    let output = shop.run.finish();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("charged 1 orders, 450 cents"), "{text}");
}

#[test]
fn a_crash_of_the_catalogue_or_the_carts_closes_nothing() {
    let shop = Shop::open();
    for actor in ["catalogue", "carts"] {
        assert_eq!(shop.ask(&format!("POST /crash/{actor}")).status, 202);
        assert_eq!(shop.ask("GET /products").status, 200);
        assert_eq!(shop.ask("POST /carts/1/2/1").status, 204);
    }
    assert_eq!(shop.ask("POST /crash/nobody").status, 404);
}

#[test]
fn an_order_after_a_restart_has_a_number_that_was_not_used_before() {
    let order = || {
        let shop = Shop::open();
        shop.ask("POST /carts/1/1/1");
        let number = shop.ask("POST /carts/1/checkout").number("order");
        shop.run.signal("TERM");
        assert!(shop.run.finish().status.success());
        number
    };
    let before = order();
    let after = order();
    assert!(
        after > before,
        "{after} after {before}: the bank would take it for the same"
    );
}

#[test]
fn shop_is_degraded_but_ready_while_the_bank_is_down() {
    let shop = Shop::open();
    let ready = shop.ask("GET /readyz");
    assert_eq!(ready.status, 200, "{}", ready.text);
    assert!(ready.text.contains("\"status\":\"ok\""), "{}", ready.text);
    shop.ask("POST /bank/down");
    until_blocking("it says that the bank is away", || {
        shop.ask("POST /carts/1/1/1");
        shop.ask("POST /carts/1/checkout");
        let ready = shop.ask("GET /readyz");
        // All nodes use the same bank, so this node stays ready.
        assert_eq!(ready.status, 200, "{}", ready.text);
        ready.text.contains("degraded") && ready.text.contains("bank")
    });
}

#[test]
fn an_address_that_cannot_be_listened_on_is_an_error_in_one_line() {
    let output = Run::start(&built("order_server"), ["nowhere"]).finish();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(
        errors.contains("nowhere") && errors.lines().count() == 1,
        "{errors}"
    );
}

#[test]
fn generated_service_serves_logs_and_shuts_down_gracefully() {
    let service = &*built("my-service");
    let settings = [
        "MY_SERVICE__LISTEN=127.0.0.1:0",
        "MY_SERVICE__OPERATE=127.0.0.1:0",
        "MY_SERVICE__NOTICE=0s",
    ];
    let mut run = Run::start("env", settings.iter().chain(&[service]));
    let line = run.line_with("serves HTTP");
    let (_, address) = line.split_once("127.0.0.1:").expect("it says where");
    let port = address.split(|c: char| !c.is_ascii_digit()).next().unwrap();
    let order = ask(&format!("127.0.0.1:{port}"), "POST /orders/tea");
    assert_eq!((order.status, order.number("left")), (201, 99));
    run.signal("TERM");
    let output = run.finish();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    assert!(errors.contains("/my-service ended (shutdown)"), "{errors}");

    for (args, expected) in [
        (["MY_SERVICE__LISTN=1", service, "--show"], "did you mean"),
        (
            ["MY_SERVICE__LISTEN=x", service, "--show"],
            "MY_SERVICE__LISTEN",
        ),
        (["A=1", service, "no.toml"], "no.toml"),
    ] {
        let output = Run::start("env", args).finish();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(
            errors.contains(expected) && errors.lines().count() == 1,
            "{errors}"
        );
    }
    let output = Run::start(service, ["--show"]).finish();
    let shown = String::from_utf8_lossy(&output.stdout);
    assert!(shown.contains("# mailbox = 1024"), "{shown}");
}
