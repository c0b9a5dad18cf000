//! Indexes of views, and write tokens.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds};
use std::time::{Duration, UNIX_EPOCH};

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Path, Request, State};
use axum::routing::get;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tower_service::Service;
use treewarden::app::{
    App, Entities, Index, IndexKey, IndexQuery, PageRequest, ReadModelError, ReadModelOptions,
    Stored, View, WriteToken,
};
use treewarden::persistence::actor::cbor;
use treewarden::persistence::{Expected, NewEvent};
use treewarden::runtime::Failure;
use treewarden::testkit::{Simulation, TestCluster};

use crate::app::fixtures::accounts::open_store;
use crate::app::simulate_small;

/// The tags and the price. A lot without tags has no row.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "lot", version = 1)]
struct Lot(String, i64);

#[treewarden::entity(name = "lots", key = String)]
impl Lot {
    pub fn set(&mut self, tags: &str, price: i64) {
        *self = Self(tags.into(), price);
    }
}

#[derive(Clone)]
struct Market {
    lots: Entities<Lot>,
    offers: View<Lot, Lot>,
    by_tag: Index<Lot, Lot, String>,
    by_price: Index<Lot, Lot, (i64, String)>,
}

/// The view pauses for an hour after each update, so only a token makes it current.
fn market(price_index: &'static str) -> impl Fn(&mut App) -> Result<Market, Failure> {
    market_with(price_index, str::to_owned)
}

fn market_with(
    price_index: &'static str,
    tag: fn(&str) -> String,
) -> impl Fn(&mut App) -> Result<Market, Failure> {
    move |app| {
        let lots = app.entities::<Lot>()?;
        let options = ReadModelOptions::new("offers").interval(Duration::from_secs(3600));
        let offers = app.view(&lots, options, |row, _, lot| {
            assert!(lot.0 != "poison", "the lot is poisoned");
            *row = (!lot.0.is_empty()).then(|| lot.clone());
        })?;
        let tags = move |lot: &Lot| lot.0.split(' ').map(tag).collect::<Vec<_>>();
        Ok(Market {
            by_tag: app.index_many(&offers, "tag", tags)?,
            by_price: app.index(&offers, price_index, |lot| (lot.1, lot.0.clone()))?,
            lots,
            offers,
        })
    }
}

impl Market {
    async fn set(&self, key: &str, tags: &str, price: i64) {
        let written = self.lots.of(key).set(tags, price).with_token().await;
        self.offers.wait_for(&written.unwrap().0).await.unwrap();
    }
}

fn numbered_tags(count: usize) -> String {
    (0..count)
        .map(|number| format!("#{number}"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns the keys of all pages, and checks that the other direction agrees.
async fn keys(query: &dyn Fn() -> IndexQuery<Lot, Lot>, limit: usize) -> Vec<String> {
    let mut found = [Vec::new(), Vec::new()];
    let directions = [std::convert::identity, IndexQuery::descending];
    for (keys, direction) in found.iter_mut().zip(directions) {
        let mut next = Some(String::new());
        while next.is_some() {
            let page = direction(query()).after(next.as_deref()).limit(limit);
            let page = page.await.unwrap();
            assert!(page.rows.len() == limit || page.next.is_none());
            keys.extend(page.rows.into_iter().map(|row| row.0));
            next = page.next;
        }
    }
    let [ascending, descending] = found;
    assert!(descending.iter().rev().eq(&ascending));
    ascending
}

#[test]
fn queries_agree_with_a_sorted_list_through_changes_and_a_failover() {
    simulate_small(async || {
        let mut app = TestCluster::start(3, market("price")).await.unwrap();
        let mut model = BTreeMap::new();
        let mut token = WriteToken::default();
        for step in 0..90 {
            let lots = &app.node(0).lots;
            let key = Simulation::random(0..50).to_string();
            let tags = ["a", "ab", "b a", "b", ""][Simulation::random(0..5) as usize];
            let price = Simulation::random(0..5) as i64 - 2;
            let call = match tags {
                "" if price < 0 => lots.delete(&key),
                _ => lots.of(&key).set(tags, price),
            };
            token.merge(&call.with_token().await.unwrap().0);
            model.insert(key, (price, tags.to_owned()));
            if step == 45 {
                app.kill(2);
                app.ready().await;
            }
        }
        model.retain(|_, lot| !lot.1.is_empty());
        let market = app.node(1);
        let tagged = |tag| {
            let lots = model
                .iter()
                .filter(|lot| lot.1.1.split(' ').any(|word| word == tag));
            lots.map(|lot| lot.0.clone()).collect::<Vec<_>>()
        };
        let found = keys(&|| market.by_tag.find("a").including(&token), 4).await;
        assert_eq!(found, tagged("a"));
        let mut families = app.system(1).metrics().read();
        families.retain(|family| family.name == "app_index_rows_read_total");
        let read = families
            .iter()
            .flat_map(|family| &family.samples)
            .map(|sample| sample.value);
        assert_eq!(read.sum::<f64>() as usize, 2 * found.len());
        let found = keys(&|| market.by_tag.prefix("a"), 9).await;
        assert_eq!(found, [tagged("a"), tagged("ab")].concat());

        let mut sorted: Vec<_> = model.iter().collect();
        sorted.sort_by_key(|lot| lot.1);
        let priced = |has: &dyn Fn(&(i64, String)) -> bool| {
            sorted
                .iter()
                .filter(|lot| has(lot.1))
                .map(|lot| lot.0.clone())
                .collect::<Vec<_>>()
        };
        let found = keys(&|| market.by_price.prefix(&-1), 3).await;
        assert_eq!(found, priced(&|lot| lot.0 == -1));
        let low = sorted[5].1;
        let high = sorted[sorted.len() - 5].1;
        for range in [
            (Bound::Included(low), Bound::Excluded(high)),
            (Bound::Excluded(low), Bound::Included(high)),
            (Bound::Included(high), Bound::Included(low)),
            (Bound::Unbounded, Bound::Unbounded),
        ] {
            let found = keys(&|| market.by_price.range(range), 11).await;
            assert_eq!(found, priced(&|lot| range.contains(lot)));
        }
    });
}

#[test]
fn encoded_keys_sort_like_their_values() {
    fn check<K: IndexKey>(ascending: &[K]) {
        for pair in ascending.windows(2) {
            let mut lower = Vec::new();
            let mut higher = Vec::new();
            pair[0].encode_key(&mut lower);
            pair[1].encode_key(&mut higher);
            assert!(
                lower < higher && !higher.starts_with(&lower),
                "{lower:?} {higher:?}"
            );
        }
    }
    check(&["", "\0", "a", "a\0", "ab", "é", "\u{10ffff}"]);
    check(&[i64::MIN, -256, -1, 0, 255, 256, i64::MAX]);
    check(&[f64::NEG_INFINITY, -2.5, -1.0, 0.0, 0.5, 3.0, f64::INFINITY]);
    check(&[None, Some(0), Some(usize::MAX)]);
    check(&[("a", true), ("ab", false), ("ab", true)]);
    check(&["b", "ab", "a"].map(Reverse));
    let tick = Duration::from_micros(1);
    check(&[UNIX_EPOCH - tick, UNIX_EPOCH, UNIX_EPOCH + tick]);
}

#[test]
fn long_keys_are_indexed_and_invalid_queries_are_typed_errors() {
    use ReadModelError::{InvalidCursor, InvalidLimit};
    simulate_small(async || {
        for name in ["tag", "No/name"] {
            TestCluster::start(1, market(name)).await.unwrap_err();
        }
        let app = TestCluster::start(1, market("price")).await.unwrap();
        let market = app.node(0);
        let by_tag = &app.node(0).by_tag;
        let long_key = "é./".repeat(254);
        let tag = "t".repeat(255);
        market.set("short", &tag, 1).await;
        market.set(&long_key, &tag.repeat(9), 1).await;
        assert_eq!(keys(&|| by_tag.find(&tag), 1).await, ["short"]);
        assert_eq!(keys(&|| by_tag.prefix(&tag), 1).await, ["short", &long_key]);

        let two = tag.repeat(2);
        let nine = tag.repeat(9);
        market.set("two", &two, 1).await;
        assert_eq!(keys(&|| by_tag.find(&two), 9).await, ["two"]);
        assert_eq!(
            keys(&|| by_tag.prefix(&tag.repeat(3)), 9).await,
            [&*long_key]
        );
        assert_eq!(
            keys(&|| by_tag.range(..nine.clone()), 9).await,
            ["short", "two"]
        );
        let above = (Bound::Excluded(&two), Bound::Included(&nine));
        assert_eq!(keys(&|| by_tag.range(above), 9).await, [&*long_key]);

        assert_eq!(by_tag.range(..).limit(0).await, Err(InvalidLimit(0)));
        let next = by_tag.range(..).limit(1).await.unwrap().next;
        let reversed = by_tag.range(..).descending();
        assert_eq!(reversed.after(next.as_deref()).await, Err(InvalidCursor));
    });
}

#[test]
fn page_that_repeats_a_large_row_is_limited_by_its_size() {
    simulate_small(async || {
        let app = TestCluster::start(1, market("price")).await.unwrap();
        let tags = numbered_tags(300) + " " + &"x".repeat(64 << 10);
        app.node(0).set("1", &tags, 1).await;
        let query = || app.node(0).by_tag.prefix("#").limit(1000);
        let first = query().await.unwrap();
        assert!(first.rows.len() <= 256, "{}", first.rows.len());
        let second = query().after(first.next.as_deref()).await.unwrap();
        assert_eq!(
            (first.rows.len() + second.rows.len(), second.next),
            (300, None)
        );
    });
}

#[test]
fn query_with_a_token_fails_while_the_view_lacks_the_write() {
    simulate_small(async || {
        let app = TestCluster::start(1, market("price")).await.unwrap();
        let market = app.node(0);
        market.set("1", "a", 1).await;
        assert_eq!(keys(&|| market.by_tag.find("a"), 9).await, ["1"]);
        let poisoned = market.lots.of("2").set("poison", 1);
        let (token, ()) = poisoned.with_token().await.unwrap();
        let error = market.by_tag.find("a").including(&token).await.unwrap_err();
        assert!(error.to_string().contains("poisoned"), "{error}");
        assert_eq!(keys(&|| market.by_tag.find("a"), 9).await, ["1"]);
    });
}

#[test]
fn tokens_and_cursors_travel_through_http() {
    simulate_small(async || {
        let app = TestCluster::start(1, market("price")).await.unwrap();
        let set = async |market: State<Market>, Path(key): Path<String>| {
            market.lots.of(key).set("a", 1).with_token().await
        };
        let list = async |market: State<Market>, page: PageRequest| {
            market.by_tag.find("a").page(page).await
        };
        let routes = Router::new()
            .route("/", get(list))
            .route("/{key}", get(set));
        let routes: Router = routes.with_state(app.node(0).clone());
        let send = async |uri: &str, token: &str| {
            let request = Request::get(uri).header("write-token", token);
            let response = routes.clone().call(request.body(Body::empty()).unwrap());
            response.await.unwrap()
        };
        let write = async |uri: &str| {
            let response = send(uri, "").await;
            response.headers()["write-token"]
                .to_str()
                .unwrap()
                .to_owned()
        };
        let list = async |uri: &str, token: &str| {
            let body = to_bytes(send(uri, token).await.into_body(), usize::MAX).await;
            serde_json::from_slice::<Value>(&body.unwrap()).unwrap()
        };
        assert_eq!(list("/", &write("/x&y").await).await["rows"][0][0], "x&y");
        let token = write("/z").await;
        let first = list(&format!("/?limit=1&write_token={token}"), "").await;
        let second = list(&format!("/?after={}", first["next"].as_str().unwrap()), "").await;
        assert_eq!(second["rows"].to_string(), r#"[["z",["a",1]]]"#);
        let tokens = [write("/u").await, write("/v").await].join(", ");
        assert_eq!(list("/", &tokens).await["rows"][1][0], "v");
        for query in ["after=x", "limit=-1", "limit=1001", "write_token=w1-256"] {
            assert_eq!(send(&format!("/?{query}"), "").await.status(), 400);
        }
    });
}

/// Stops the app, and returns the journals of rows and entries without their secondary keys.
async fn stored(app: &mut TestCluster<Market>) -> String {
    app.stop(0).await;
    let store = open_store(app).await;
    let mut found = Vec::new();
    for name in store.journals("$range/") {
        match name.split(['/', '.']).collect::<Vec<_>>()[2..] {
            ["view", _, key] => found.push(format!("row:{key}")),
            ["view", _, "index", index, _, key] => found.push(format!("{index}:{key}")),
            _ => {}
        }
    }
    store.close().await.unwrap();
    found.sort();
    found.join(" ")
}

#[tokio::test]
async fn entries_are_built_from_the_rows_and_deleted_with_them() {
    let mut app = TestCluster::start(1, market("price")).await.unwrap();
    for key in ["1", "2", "3"] {
        app.node(0).set(key, "a b", 1).await;
    }
    app.node(0).lots.delete("1").await.unwrap();
    app.node(0).set("2", "", 1).await;
    app.node(0).set("3", "c", 2).await;
    assert_eq!(stored(&mut app).await, "price:3 row:3 tag:3");

    app.restart_with(0, market("cost")).await.unwrap();
    assert_eq!(keys(&|| app.node(0).by_price.prefix(&2), 9).await, ["3"]);
    assert_eq!(stored(&mut app).await, "cost:3 row:3 tag:3");

    // The view fails before this deletion, and its rebuild does not receive it.
    app.restart(0).await.unwrap();
    let node = app.node(0);
    node.lots.of("4").set("poison", 1).await.unwrap();
    node.lots.delete("3").await.unwrap();
    node.lots.of("4").set("a", 1).await.unwrap();
    node.offers.rebuild().await.unwrap();
    node.offers.caught_up().await.unwrap();
    assert_eq!(stored(&mut app).await, "cost:4 row:4 tag:4");
}

#[tokio::test]
async fn index_is_built_again_after_release_0_1_2_has_updated_the_view() {
    #[derive(Serialize, Deserialize)]
    struct ReleasedCheckpoint {
        version: u32,
        generation: u64,
        cursor: String,
        is_built: bool,
    }
    let mut app = TestCluster::start(1, market("price")).await.unwrap();
    app.node(0).set("1", "a", 1).await;
    app.node(0).set("2", "a", 1).await;
    app.stop(0).await;
    // This is how that release removes a row.
    let store = open_store(&app).await;
    let checkpoint = store.journal("$range/0/view/offers");
    let saved = checkpoint.snapshot(u64::MAX).await.unwrap().unwrap();
    let released = cbor::decode::<ReleasedCheckpoint>(&saved.payload);
    let mut bytes = Vec::new();
    cbor::encode(&released.unwrap(), &mut bytes).unwrap();
    let mut names = store.journals("$range/").into_iter();
    let row = store.journal(names.find(|name| name.ends_with("/offers/1")).unwrap());
    let transaction = (store.transaction())
        .put(&row, Expected::Any, NewEvent::new("view-row", 1, &[]))
        .put(
            &checkpoint,
            Expected::Any,
            NewEvent::new(&saved.name, 1, &bytes),
        );
    transaction.commit().await.unwrap();
    store.close().await.unwrap();

    app.restart(0).await.unwrap();
    let listed = app.node(0).offers.list(None, 1).await.unwrap();
    assert_eq!((&*listed.rows[0].0, listed.next), ("2", None));
    assert_eq!(keys(&|| app.node(0).by_tag.find("a"), 1).await, ["2"]);
    assert_eq!(stored(&mut app).await, "price:2 row:2 tag:2");
}

#[test]
fn cursor_stays_valid_when_a_bound_moves_past_it() {
    simulate_small(async || {
        let app = TestCluster::start(1, market("price")).await.unwrap();
        for key in ["a", "b", "c", "d"] {
            app.node(0).set(key, key, 1).await;
        }
        let from = |tag: &str| app.node(0).by_tag.range(tag.to_owned()..).limit(2);
        let next = from("a").await.unwrap().next;
        assert_eq!(
            from("d").after(next.as_deref()).await.unwrap().rows[0].0,
            "d"
        );
        let next = from("a").descending().await.unwrap().next;
        assert_eq!(
            from("d")
                .descending()
                .after(next.as_deref())
                .await
                .unwrap()
                .rows,
            []
        );
    });
}

#[test]
fn row_that_an_index_cannot_take_is_set_aside_until_it_is_corrected() {
    simulate_small(async || {
        // The function panics for a tag with one letter.
        let mut app = TestCluster::start(
            1,
            market_with("price", |text| [&text[..2], &text[2..]].concat()),
        )
        .await
        .unwrap();
        for bad in [numbered_tags(1001), "x".into()] {
            app.node(0).set("bad", &bad, 1).await;
            for _ in 0..2 {
                app.node(0).set("good", "aa", 1).await;
                assert_eq!(keys(&|| app.node(0).by_tag.range(..), 9).await, ["good"]);
                assert_eq!(keys(&|| app.node(0).by_price.range(..), 9).await.len(), 2);
                let problems = format!("{:?}", app.system(0).health().read());
                assert!(
                    problems.contains("bad") && problems.contains("index tag"),
                    "{problems}"
                );
                app.kill(0);
                app.restart(0).await.unwrap();
            }
            app.node(0).set("bad", "aa", 1).await;
            assert_eq!(
                keys(&|| app.node(0).by_tag.find("aa"), 9).await,
                ["bad", "good"]
            );
            assert!(app.system(0).health().read().is_empty());
        }
    });
}

#[test]
fn index_is_rebuilt_when_its_function_changes() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, market("price")).await.unwrap();
        app.node(0).set("1", "tea Tea", 1).await;
        // The first change only removes a key, and the second one only adds it.
        for (tag, count) in [
            (str::to_lowercase as fn(&str) -> String, 1),
            (str::to_owned, 2),
        ] {
            app.stop(0).await;
            app.restart_with(0, market_with("price", tag))
                .await
                .unwrap();
            assert_eq!(keys(&|| app.node(0).by_tag.range(..), 1).await.len(), count);
        }
    });
}

#[test]
fn rows_of_another_release_are_a_retryable_error_during_a_rollout() {
    #[derive(Default, Serialize, Deserialize, Stored)]
    #[stored(name = "offer", version = 1)]
    struct Offer {
        is_open: bool,
    }
    type Count = Box<dyn Fn() -> BoxFuture<'static, Result<usize, ReadModelError>> + Send>;
    fn release<Row: Stored + Default + 'static, const VERSION: u32>(
        app: &mut App,
    ) -> Result<(Entities<Lot>, Count), Failure> {
        let lots = app.entities::<Lot>()?;
        let options = ReadModelOptions::new("offers").version(VERSION);
        let view = app.view(&lots, options, |row, _, _| *row = Some(Row::default()))?;
        Ok((
            lots,
            Box::new(move || {
                let view = view.clone();
                Box::pin(async move { Ok(view.list(None, 99).await?.rows.len()) })
            }),
        ))
    }
    simulate_small(async || {
        let mut app = TestCluster::start(3, release::<Lot, 1>).await.unwrap();
        for key in 0..30 {
            app.node(0).0.of(key.to_string()).set("a", 1).await.unwrap();
        }
        for upgraded in 0..3 {
            app.stop(upgraded).await;
            app.restart_with(upgraded, release::<Offer, 2>)
                .await
                .unwrap();
            app.ready().await;
            tokio::time::sleep(Duration::from_secs(5)).await;
            for node in [0, 2] {
                match app.node(node).1().await {
                    Err(ReadModelError::Unavailable(cause)) if upgraded < 2 => {
                        assert!(cause.contains("rollout"), "{cause}")
                    }
                    rows => assert_eq!(rows, Ok(30)),
                }
            }
        }
    });
}
