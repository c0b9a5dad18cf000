//! Evaluates expressions over the history, with the same results as Prometheus.

use std::{borrow::Cow, collections::BTreeMap, time::SystemTime};

use super::{
    Expr, Fold, Operator, Series,
    history::{History, Labels, Point, seconds},
};

/// The result of an expression: a scalar, or a value for each label set.
#[derive(Clone, Debug)]
enum Value {
    Number(f64),
    Vector(BTreeMap<Labels, f64>),
}

/// Evaluates an expression at `now`, and returns the series for which it has a value.
pub(super) fn evaluate(expr: &Expr, history: &History, now: SystemTime) -> BTreeMap<Labels, f64> {
    match value(expr, history, seconds(now)) {
        Value::Vector(vector) => vector,
        Value::Number(number) => BTreeMap::from([(Labels::new(), number)]),
    }
}

/// Evaluates `expr` at `now`, in seconds since the Unix epoch.
fn value(expr: &Expr, history: &History, now: f64) -> Value {
    Value::Vector(match expr {
        Expr::Number(number) => return Value::Number(*number),
        Expr::Time => return Value::Number(now),

        Expr::Last(series) => history
            .last(&series.metric(), now)
            .filter(|(labels, _)| is_meant(series, labels))
            .map(|(labels, value)| (labels.clone(), value))
            .collect(),
        Expr::Increase(series, range) => rise(series, range.as_secs_f64(), history, now),
        Expr::Rate(series, range) => {
            let range = range.as_secs_f64();
            let increases = rise(series, range, history, now);
            let per_second = increases
                .into_iter()
                .map(|(labels, increase)| (labels, increase / range));
            per_second.collect()
        }

        Expr::By(fold, by, inner) => match value(inner, history, now) {
            Value::Number(number) => return Value::Number(number),
            Value::Vector(vector) => folded(*fold, by, vector),
        },
        Expr::Quantile(quantile, inner) => match value(inner, history, now) {
            // A scalar has no buckets, and therefore no quantile.
            Value::Number(_) => BTreeMap::new(),
            Value::Vector(buckets) => quantiles(*quantile, buckets),
        },
        Expr::Pair(left, operator, right) => {
            let left = value(left, history, now);
            let right = value(right, history, now);
            return pair(left, *operator, right);
        }
    })
}

fn is_meant(series: &Series, labels: &Labels) -> bool {
    series.labels.iter().all(|(label, values)| {
        let value = labels.get(&**label).map_or("", String::as_str);
        values.iter().any(|wanted| wanted == value)
    })
}

fn rise(series: &Series, range: f64, history: &History, now: f64) -> BTreeMap<Labels, f64> {
    let metric = series.metric();
    let ranges = history.range(&metric, now - range, now);
    let risen = ranges.filter(|(labels, _)| is_meant(series, labels));
    risen
        .filter_map(|(labels, points)| Some((labels.clone(), extrapolated(&points, range, now)?)))
        .collect()
}

/// Extrapolates a counter's increase to the whole range. Returns `None` for fewer than two samples.
fn extrapolated(points: &[Point], range: f64, now: f64) -> Option<f64> {
    let ([first, .., last], count) = (points, points.len()) else {
        return None;
    };
    let rises = points.windows(2).map(|pair| match pair[1].1 - pair[0].1 {
        rise if rise >= 0.0 => rise,
        // The counter was reset.
        _ => pair[1].1,
    });
    let risen: f64 = rises.sum();
    let seen = last.0 - first.0;
    let between = seen / (count - 1) as f64;
    let mut before = first.0 - (now - range);
    if risen > 0.0 && first.1 >= 0.0 {
        // A counter is never negative, so the extrapolation stops where it would reach zero.
        before = before.min(seen * (first.1 / risen));
    }
    let missing = |gap: f64| {
        if gap < between * 1.1 {
            gap
        } else {
            between / 2.0
        }
    };
    Some(risen * (seen + missing(before) + missing(now - last.0)) / seen)
}

fn folded(fold: Fold, by: &[Cow<'_, str>], vector: BTreeMap<Labels, f64>) -> BTreeMap<Labels, f64> {
    let mut groups: BTreeMap<Labels, Vec<f64>> = BTreeMap::new();
    for (mut labels, value) in vector {
        labels.retain(|label, _| by.iter().any(|kept| kept == label));
        groups.entry(labels).or_default().push(value);
    }
    let fold = |values: Vec<f64>| match fold {
        Fold::Sum => values.iter().sum(),
        Fold::Max => values.iter().copied().fold(f64::NEG_INFINITY, f64::max),
        Fold::Min => values.iter().copied().fold(f64::INFINITY, f64::min),
        Fold::Count => values.len() as f64,
    };
    let groups = groups
        .into_iter()
        .map(|(labels, values)| (labels, fold(values)));
    groups.collect()
}

fn quantiles(quantile: f64, buckets: BTreeMap<Labels, f64>) -> BTreeMap<Labels, f64> {
    let mut histograms: BTreeMap<Labels, Vec<(f64, f64)>> = BTreeMap::new();
    for (mut labels, count) in buckets {
        let bound = labels.remove("le").and_then(|bound| bound.parse().ok());
        if let Some(bound) = bound {
            histograms.entry(labels).or_default().push((bound, count));
        }
    }
    let values = histograms.into_iter().filter_map(|(labels, mut buckets)| {
        buckets.sort_by(|one, other| one.0.total_cmp(&other.0));
        Some((labels, quantile_of(quantile, &buckets)?))
    });
    values.collect()
}

/// Estimates a quantile, assuming that the values within each bucket are evenly distributed.
fn quantile_of(quantile: f64, buckets: &[(f64, f64)]) -> Option<f64> {
    let (bound, all) = *buckets.last()?;
    if bound != f64::INFINITY || buckets.len() < 2 || all == 0.0 {
        return None;
    }
    let rank = quantile * all;
    let at = buckets.iter().position(|(_, count)| *count >= rank)?;
    if at == buckets.len() - 1 {
        // The `+Inf` bucket cannot be interpolated, so the result is the highest finite bound.
        return Some(buckets[at - 1].0);
    }
    let (from, before) = if at == 0 { (0.0, 0.0) } else { buckets[at - 1] };
    let (to, count) = buckets[at];
    Some(from + (to - from) * ((rank - before) / (count - before)))
}

/// Applies a binary operator. As in PromQL, a comparison returns no boolean: it keeps the series
/// for which it holds, with their values.
fn pair(left: Value, operator: Operator, right: Value) -> Value {
    let is_arithmetic = matches!(operator, Operator::Minus | Operator::DividedBy);
    let apply = |left: f64, right: f64| match operator {
        Operator::Minus => Some(left - right),
        Operator::DividedBy => Some(left / right),
        Operator::Above => (left > right).then_some(left),
        Operator::Below => (left < right).then_some(left),
        Operator::AtLeast => (left >= right).then_some(left),
        Operator::Equals => (left == right).then_some(left),
        Operator::Differs => (left != right).then_some(left),
        // Between two vectors, the label matching below already does the filtering.
        Operator::And => Some(left),
    };

    Value::Vector(match (left, right) {
        (Value::Number(left), Value::Number(right)) => match apply(left, right) {
            // The result must stay a scalar: a vector would match only series without labels.
            Some(number) if is_arithmetic => return Value::Number(number),
            Some(number) => BTreeMap::from([(Labels::new(), number)]),
            // A false comparison of two scalars has no value.
            None => BTreeMap::new(),
        },
        (Value::Vector(left), Value::Number(right)) => {
            let results = left
                .into_iter()
                .filter_map(|(labels, left)| Some((labels, apply(left, right)?)));
            results.collect()
        }
        (Value::Number(left), Value::Vector(right)) => {
            let results = right.into_iter().filter_map(|(labels, sample)| {
                let result = apply(left, sample)?;
                // A comparison only filters, so `5 < metric` has the values of `metric > 5`.
                let value = if is_arithmetic { result } else { sample };
                Some((labels, value))
            });
            results.collect()
        }
        // A series that has no partner with the same labels is left out.
        (Value::Vector(left), Value::Vector(right)) => {
            let results = left.into_iter().filter_map(|(labels, left)| {
                let value = apply(left, *right.get(&labels)?)?;
                Some((labels, value))
            });
            results.collect()
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns one series with a label for each value.
    fn metric(values: &[f64]) -> Value {
        let series = values.iter().map(|&value| {
            let labels = Labels::from([("node".to_owned(), value.to_string())]);
            (labels, value)
        });
        Value::Vector(series.collect())
    }

    fn samples(value: Value) -> Vec<f64> {
        match value {
            Value::Vector(vector) => vector.into_values().collect(),
            Value::Number(number) => panic!("expected a vector, found the scalar {number}"),
        }
    }

    #[test]
    fn comparison_with_a_scalar_on_the_left_keeps_the_samples() {
        let five = |operator| samples(pair(Value::Number(5.0), operator, metric(&[2.0, 5.0, 8.0])));
        assert_eq!(five(Operator::Below), [8.0]);
        assert_eq!(five(Operator::Above), [2.0]);
        assert_eq!(five(Operator::AtLeast), [2.0, 5.0]);
        assert_eq!(five(Operator::Equals), [5.0]);
        assert_eq!(five(Operator::Differs), [2.0, 8.0]);
    }

    #[test]
    fn arithmetic_with_a_scalar_on_the_left_returns_its_result() {
        let five = |operator| samples(pair(Value::Number(5.0), operator, metric(&[2.0])));
        assert_eq!(five(Operator::Minus), [3.0]);
        assert_eq!(five(Operator::DividedBy), [2.5]);
    }

    #[test]
    fn computed_threshold_applies_to_series_with_labels() {
        let half = pair(Value::Number(1.0), Operator::DividedBy, Value::Number(2.0));
        let above = pair(metric(&[0.25, 0.75]), Operator::Above, half);
        assert_eq!(samples(above), [0.75]);
    }
}
