//! An app in a directory, with the history of an entity and an activity that has finished one of its
//! two steps.

use std::path::Path;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use treewarden::app::AppConfig;
use treewarden::app::prelude::*;
use treewarden::prelude::{Failure, Supervisor, System};
use treewarden::runtime::ActionOrder;
use treewarden::supervisor::Tree;

use super::eventually;

/// The name of the sample.
pub const NAME: &str = "steps";

/// The outside system, which records the steps that reach it.
#[derive(Clone)]
struct Supplier {
    can_ship: bool,
    requests: Arc<Mutex<Vec<&'static str>>>,
}

impl Supplier {
    fn new(can_ship: bool) -> Self {
        let requests = Arc::default();
        Self { can_ship, requests }
    }

    fn record(&self, request: &'static str) {
        self.requests.lock().unwrap().push(request);
    }

    fn requests(&self) -> Vec<&'static str> {
        self.requests.lock().unwrap().clone()
    }
}

async fn fulfill(cx: ActivityContext, cents: u64) -> Result<u64, ActivityError> {
    let supplier = cx.resource::<Supplier>();
    let charge = async |_| {
        supplier.record("charge");
        Ok::<_, ActivityError>(cents + 1)
    };
    let receipt = cx.step("charge", charge).await?;

    let ship = async |_| {
        supplier.record("ship");
        if supplier.can_ship {
            Ok(())
        } else {
            Err("the supplier is closed")
        }
    };
    cx.step("ship", ship).await?;
    Ok(receipt)
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Order {
    receipt: Option<u64>,
}

#[treewarden::entity(name = "orders", key = String)]
impl Order {
    pub(crate) fn place(&self, cx: &mut Context<Self>, cents: u64) {
        cx.activity("fulfillment", fulfill, cents, OrderClient::fulfilled);
    }

    pub(crate) fn fulfilled(&mut self, outcome: Outcome<u64>) {
        if let Outcome::Done(receipt) = outcome {
            self.receipt = Some(receipt);
        }
    }

    pub(crate) fn receipt(&self) -> Option<u64> {
        self.receipt
    }
}

struct Shop {
    system: System,
    order: OrderClient,
    _tree: Tree,
}

impl Shop {
    async fn start(dir: &Path, supplier: &Supplier) -> Result<Self, Failure> {
        let system = System::new("shop");
        let config = AppConfig::from_variables("shop", [("", ""); 0])?.data_dir(dir);
        let mut app = App::open(&system, config).await?;
        app.provide(supplier.clone());
        app.activity_with("fulfill", ActivityOptions::new().retry_forever(), fulfill)?;
        let orders = app.entities_with::<Order>(EntityOptions::new().command_history(true))?;

        let root = Supervisor::one_for_one("root").child(app.child());
        let _tree = root.start(&system).await?;
        let order = orders.of("a");
        Ok(Self {
            system,
            order,
            _tree,
        })
    }

    /// Returns the names of the commands in the order's history, the newest first.
    async fn history(&self) -> Result<Vec<Value>, Failure> {
        let mut actions = self.system.actions_at("entities/orders").into_iter();
        let status = actions.find(|action| action.verb == "status");
        let status = status.ok_or_else(|| Failure::msg("the orders have no status action"))?;
        let report: Value = status
            .act(ActionOrder::by("test").value("a"))
            .await?
            .parse()?;
        let entries = report["history"].as_array().into_iter().flatten();
        Ok(entries.map(|entry| entry["name"].clone()).collect())
    }
}

/// Places an order that is charged but cannot be shipped, and stops the app.
///
/// # Errors
///
/// Fails if the app does not work.
pub async fn write(dir: &Path) -> Result<(), Failure> {
    let supplier = Supplier::new(false);
    let shop = Shop::start(dir, &supplier).await?;
    shop.order.place(500).await?;
    eventually(true, async || supplier.requests().contains(&"ship")).await;
    assert_eq!(shop.history().await?, ["place"]);
    shop.system.shutdown().await;
    Ok(())
}

/// Asserts that the order in `dir` is shipped without a second charge, and keeps its history.
///
/// # Errors
///
/// Fails if the app does not work.
pub async fn verify(dir: &Path) -> Result<(), Failure> {
    let supplier = Supplier::new(true);
    let shop = Shop::start(dir, &supplier).await?;
    eventually(Some(501), async || shop.order.receipt().await.ok()?).await;
    assert_eq!(supplier.requests(), ["ship"]);
    assert_eq!(shop.history().await?, ["fulfilled", "place"]);
    shop.system.shutdown().await;
    Ok(())
}
