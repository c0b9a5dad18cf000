//! The recent samples of each series.

use std::{
    collections::{BTreeMap, VecDeque},
    time::{Duration, SystemTime},
};

/// The label names and values of a series, without the metric name.
pub(super) type Labels = BTreeMap<String, String>;

/// The maximum number of series. Further ones are counted.
pub(super) const SERIES_MAX: usize = 20_000;

/// The age at which a sample becomes stale and is ignored.
const STALE: Duration = Duration::from_secs(5 * 60);

/// A sample: its Unix time in seconds, and its value.
pub(super) type Point = (f64, f64);

#[derive(Debug, Default)]
pub(super) struct History {
    metrics: BTreeMap<String, BTreeMap<Labels, VecDeque<Point>>>,
    count: usize,
    left_out: u64,
}

pub(super) fn seconds(at: SystemTime) -> f64 {
    let since = at.duration_since(SystemTime::UNIX_EPOCH);
    since.map_or(0.0, |since| since.as_secs_f64())
}

impl History {
    /// Adds a scrape in the Prometheus text format. `node` becomes the `instance` label.
    pub(super) fn add(&mut self, now: SystemTime, node: Option<&str>, text: &str) {
        let now = seconds(now);
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let Some((name, mut labels, value)) = sample(line) else {
                continue;
            };
            if let Some(node) = node {
                labels.insert("instance".to_owned(), node.to_owned());
            }
            let series = self.metrics.entry(name).or_default();
            if !series.contains_key(&labels) {
                if self.count >= SERIES_MAX {
                    self.left_out += 1;
                    continue;
                }
                self.count += 1;
            }
            let points = series.entry(labels).or_default();
            // If the clock was set back, this drops the samples that are now in the future.
            while points.back().is_some_and(|(at, _)| *at >= now) {
                points.pop_back();
            }
            points.push_back((now, value));
        }
    }

    /// Removes the samples that are older than both `keep` and `STALE`, and then any empty series.
    pub(super) fn forget(&mut self, now: SystemTime, keep: Duration) {
        let oldest = seconds(now) - keep.max(STALE).as_secs_f64();
        for series in self.metrics.values_mut() {
            series.retain(|_, points| {
                let gone = points.partition_point(|(at, _)| *at < oldest);
                points.drain(..gone);
                !points.is_empty()
            });
        }
        self.metrics.retain(|_, series| !series.is_empty());
        self.count = self.metrics.values().map(BTreeMap::len).sum();
    }

    /// Forgets the series of one node.
    pub(super) fn forget_node(&mut self, node: &str) {
        for series in self.metrics.values_mut() {
            series.retain(|labels, _| {
                labels
                    .get("instance")
                    .is_none_or(|instance| instance != node)
            });
        }
        self.count = self.metrics.values().map(BTreeMap::len).sum();
    }

    /// Returns the number of samples that were dropped because of the series limit.
    pub(super) fn left_out(&self) -> u64 {
        self.left_out
    }

    /// Returns the samples of each series of `metric` between `from` and `to`, inclusive.
    pub(super) fn range(
        &self,
        metric: &str,
        from: f64,
        to: f64,
    ) -> impl Iterator<Item = (&Labels, Vec<Point>)> {
        let series = self.metrics.get(metric).into_iter().flatten();
        series.map(move |(labels, points)| {
            let first = points.partition_point(|(at, _)| *at < from);
            let end = points.partition_point(|(at, _)| *at <= to);
            (labels, points.range(first..end).copied().collect())
        })
    }

    /// Returns the newest value of each series of `metric`, unless it is stale.
    pub(super) fn last(&self, metric: &str, now: f64) -> impl Iterator<Item = (&Labels, f64)> {
        let range = self.range(metric, now - STALE.as_secs_f64(), now);
        range.filter_map(|(labels, points)| Some((labels, points.last()?.1)))
    }
}

/// Parses one line of the text format. Returns `None` if the line is not a sample.
fn sample(line: &str) -> Option<(String, Labels, f64)> {
    let mut labels = Labels::new();
    let end = line.find(['{', ' '])?;
    let (name, mut rest) = line.split_at(end);
    if let Some(inner) = rest.strip_prefix('{') {
        rest = inner;
        loop {
            rest = rest.trim_start_matches([',', ' ']);
            if let Some(after) = rest.strip_prefix('}') {
                rest = after;
                break;
            }
            let (label, after) = rest.split_once("=\"")?;
            let (value, after) = quoted(after)?;
            labels.insert(label.to_owned(), value);
            rest = after;
        }
    }
    let value = rest.split_whitespace().next()?;
    Some((name.to_owned(), labels, value.parse().ok()?))
}

/// Parses a string up to its closing quote. Returns the unescaped value and the remaining text.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut letters = text.char_indices();
    while let Some((at, letter)) = letters.next() {
        match letter {
            '"' => return Some((value, &text[at + 1..])),
            '\\' => match letters.next()?.1 {
                'n' => value.push('\n'),
                other => value.push(other),
            },
            other => value.push(other),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrape_line_with_special_characters_in_labels_is_parsed() {
        let (name, labels, value) =
            sample(r#"treewarden_x{path="/a,b}",text="say \"hi\"\\\n"} 1.5e3 17"#).unwrap();
        assert_eq!((&*name, value), ("treewarden_x", 1500.0));
        assert_eq!(labels["path"], "/a,b}");
        assert_eq!(labels["text"], "say \"hi\"\\\n");
        assert_eq!(sample("up 1").unwrap().1, Labels::new());
        assert!(sample("x +Inf").unwrap().2.is_infinite());
        for broken in ["", "x", "x{a=\"", "x{a} 1", "x{a=\"b\"}", "x one"] {
            assert!(sample(broken).is_none(), "{broken}");
        }
    }

    #[test]
    fn old_series_are_removed_and_series_count_is_bounded() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000);
        let mut history = History::default();
        let text: String = (0..SERIES_MAX + 2)
            .map(|n| format!("x{{n=\"{n}\"}} 1\n"))
            .collect();
        history.add(now, None, &text);
        assert_eq!(history.left_out(), 2);
        history.forget(now + STALE * 2, Duration::ZERO);
        assert_eq!(history.count, 0);
    }
}
