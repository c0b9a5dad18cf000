//! Fan-out with a join: asks several suppliers for a quote, and keeps the lowest.

use super::*;

async fn quote(cx: ActivityContext, supplier: String) -> Result<u64, ActivityError> {
    cx.resource::<World>()
        .call(&supplier, cx.idempotency_key())
        .await?;
    Ok(100 * supplier.len() as u64)
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "comparison", version = 1)]
struct Comparison {
    waiting: usize,
    quotes: Vec<(u64, String)>,
    best: Option<(u64, String)>,
}

#[treewarden::entity(name = "comparisons", key = u64)]
impl Comparison {
    pub fn start(&mut self, cx: &mut Context<Self>, suppliers: Vec<String>) {
        self.waiting += suppliers.len();
        for supplier in suppliers {
            cx.activity("quote", quote, supplier.clone(), |comparison, outcome| {
                comparison.quoted(supplier, outcome)
            });
        }
    }

    pub fn quoted(&mut self, supplier: String, outcome: Outcome<u64>) {
        if let Outcome::Done(cents) = outcome {
            self.quotes.push((cents, supplier));
        }
        self.waiting -= 1;
        if self.waiting == 0 {
            self.best = self.quotes.iter().min().cloned();
        }
    }
}

#[test]
fn join_waits_for_each_branch_despite_a_crash_and_a_failure() {
    simulate_small(async || {
        let starting = TestCluster::start(1, |app| {
            let world = World::default();
            world.set_down(&["a"]);
            app.provide(world);
            app.activity("quote", quote)?;
            Ok(app.entities::<Comparison>()?)
        });
        let mut app = starting.await.unwrap();
        let suppliers = ["a", "bb", "ccc"].map(String::from);
        app.node(0).of(1).start(suppliers.into()).await.unwrap();
        app.kill(0);
        app.restart(0).await.unwrap();

        let joined = app
            .node(0)
            .of(1)
            .wait_until(|state| state.waiting == 0)
            .await
            .unwrap();
        assert_eq!(
            (joined.quotes.len(), joined.best),
            (2, Some((200, "bb".into())))
        );
    });
}
