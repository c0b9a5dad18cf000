//! The example `auction` in virtual time. `operations::auction` tests its page.

#[path = "../src"]
mod example {
    pub(crate) mod appraisal;
    pub(crate) mod auction;
    pub(crate) mod market;
    pub(crate) mod report;
}

use std::time::Duration;

use tokio::time::timeout;
use treewarden::app::prelude::*;
use treewarden::testkit::{Simulation, TestCluster, simulate};

use self::example::appraisal::Appraisal;
use self::example::auction::{Event, Lot, Refused};
use self::example::market::build;

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 3600);
/// Noon of the day on which a simulation starts.
const NOON: u32 = 1_893_499_200;

fn lamp() -> Lot {
    Lot {
        seller: "ann".into(),
        title: "lamp".into(),
        ends: NOON,
    }
}

#[test]
fn auction_ends_on_time_and_appears_in_the_nightly_report() {
    simulate(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let market = app.node(0);
        let auction = market.auctions.of(1);
        let (token, _) = auction.open(lamp()).with_token().await.unwrap();
        let page = market.by_seller.find("ann").including(&token).await;
        assert_eq!(page.unwrap().rows, [(1, lamp())]);

        app.advance(DAY / 2 - MINUTE).await;
        assert_eq!(auction.bid("bob".into(), 5).await, Ok(Ok(())));
        assert_eq!(
            auction.bid("cy".into(), 5).await,
            Ok(Err(Refused::NotAbove(5)))
        );
        let mut events = auction.subscribe(2);
        let event = timeout(2 * MINUTE, events.recv()).await.unwrap();
        assert_eq!(event.unwrap().value, Event::Closed);
        assert_eq!(
            auction.bid("cy".into(), 6).await,
            Ok(Err(Refused::WrongState))
        );

        app.advance(2 * DAY).await;
        assert_eq!(market.by_seller.find("ann").await.unwrap().rows, []);
        assert_eq!(market.reports.of("sales").days().await, Ok(vec![0, 5]));
    });
}

#[test]
fn appraisal_can_fail_expire_or_be_cancelled() {
    simulate(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let [failing, ignored, cancelled] = [1, 2, 3].map(|id| app.node(0).appraisals.of(id));
        failing.start(String::new()).await.unwrap();
        ignored.start("lamp".into()).await.unwrap();
        cancelled.start("lamp".into()).await.unwrap();
        cancelled.cancel().await.unwrap();
        let failed = failing.wait_until(Appraisal::is_over).await.unwrap();
        assert_eq!(failed, Appraisal::Failed("the item has no title".into()));

        app.advance(29 * DAY).await;
        assert_eq!(cancelled.approve().await, Ok(Err(Refused::WrongState)));
        let mut states = ignored.states();
        assert_eq!(states.recv().await.unwrap().value, Appraisal::Proposed(40));
        app.advance(2 * DAY).await;
        assert_eq!(states.recv().await.unwrap().value, Appraisal::Cancelled);
    });
}

#[test]
fn appraisal_is_approved_although_its_owner_is_killed() {
    Simulation::new().ranges(&[8]).run(async || {
        let mut app = TestCluster::start(3, build).await.unwrap();
        let owner = app.owner(1).unwrap();
        let appraisal = app.node((owner + 1) % 3).appraisals.of(1);
        appraisal.start("lamp".into()).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        app.kill(owner);
        let answered = appraisal.wait_until(|appraisal| *appraisal != Appraisal::Asking);
        assert_eq!(
            timeout(2 * MINUTE, answered).await.unwrap().unwrap(),
            Appraisal::Proposed(40)
        );
        assert_eq!(appraisal.approve().await, Ok(Ok(())));
    });
}

/// The glue is the set-up, and the bodies of the handlers that stream, wait or query.
#[test]
fn example_has_at_most_30_lines_of_glue() {
    let bodies = |source: &str, first: &str, end: &str| {
        let lines = source.split_once(first).unwrap().1.lines();
        let lines = lines.take_while(|line| !line.starts_with(end));
        lines
            .filter(|line| line.starts_with(' ') && !line.trim().starts_with("//"))
            .count()
    };
    let market = include_str!("../src/market.rs");
    let http = include_str!("../src/http.rs");
    let glue = bodies(market, "fn build", "}") + bodies(http, "fn events", "impl");
    assert!(glue <= 30, "{glue}");
}
