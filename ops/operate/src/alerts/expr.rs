//! What is measured for a rule: an expression that Prometheus understands, and that is evaluated here in the same way.
//!
//! Only what the rules need. Vectors match on all their labels, as in Prometheus without `on` and `ignoring`.

use std::{borrow::Cow, fmt, time::Duration};

/// An expression over the series of a service.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Expr {
    /// The newest value of each series of this metric, without the prefix `treewarden_`.
    Last(Series),
    /// How much counters have risen within a time.
    Increase(Series, Duration),
    /// The same for each second.
    Rate(Series, Duration),
    /// One value of those that are equal in these labels.
    By(Fold, Vec<Cow<'static, str>>, Box<Self>),
    /// A quantile from 0 to 1 of the buckets of a histogram.
    Quantile(f64, Box<Self>),
    /// Two sides, with an operator between them.
    Pair(Box<Self>, Operator, Box<Self>),
    /// The same for all.
    Number(f64),
    /// Now, in seconds since 1970.
    Time,
}

/// The series of a metric whose labels have certain values.
#[derive(Clone, Debug, PartialEq)]
pub struct Series {
    pub(super) name: Cow<'static, str>,
    pub(super) labels: Vec<(Cow<'static, str>, Vec<Cow<'static, str>>)>,
}

/// How several values become one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Fold {
    Sum,
    Max,
    Min,
    Count,
}

/// What stands between two sides. A comparison keeps what is on its left side where it is true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Operator {
    Minus,
    DividedBy,
    Above,
    Below,
    AtLeast,
    Equals,
    Differs,
    /// Keeps what there is on both sides.
    And,
}

/// All series of a metric, by its name without the prefix `treewarden_`.
pub fn series(name: impl Into<Cow<'static, str>>) -> Series {
    Series {
        name: name.into(),
        labels: Vec::new(),
    }
}

impl Series {
    /// Those where `label` is one of `values`.
    #[must_use]
    pub fn with(mut self, label: &'static str, values: &[&'static str]) -> Self {
        let values = values.iter().map(|value| (*value).into());
        self.labels.push((label.into(), values.collect()));
        self
    }

    /// The newest value of each.
    #[must_use]
    pub fn last(self) -> Expr {
        Expr::Last(self)
    }

    /// How much each has risen within `range`.
    #[must_use]
    pub fn increase(self, range: Duration) -> Expr {
        Expr::Increase(self, range)
    }

    /// How much each has risen in a second, on average within `range`.
    #[must_use]
    pub fn rate(self, range: Duration) -> Expr {
        Expr::Rate(self, range)
    }

    /// The name in full.
    pub(super) fn metric(&self) -> String {
        match self.name == "up" || self.name.starts_with("process_") {
            true => self.name.to_string(),
            false => format!("treewarden_{}", self.name),
        }
    }
}

impl Expr {
    /// One value for all that are equal in `labels`.
    #[must_use]
    pub fn by(self, fold: Fold, labels: &[&'static str]) -> Self {
        let labels = labels.iter().map(|label| (*label).into());
        Self::By(fold, labels.collect(), Box::new(self))
    }

    /// A quantile of a histogram whose buckets these are.
    #[must_use]
    pub fn quantile(self, quantile: f64) -> Self {
        Self::Quantile(quantile, Box::new(self))
    }

    /// This, `operator`, the other.
    #[must_use]
    pub fn pair(self, operator: Operator, other: impl Into<Self>) -> Self {
        Self::Pair(Box::new(self), operator, Box::new(other.into()))
    }

    /// Where this is above `other`.
    #[must_use]
    pub fn above(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::Above, other)
    }

    /// Where this is below `other`.
    #[must_use]
    pub fn below(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::Below, other)
    }

    /// Where both are.
    #[must_use]
    pub fn and(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::And, other)
    }

    /// The names of all metrics in it, in full.
    #[must_use]
    pub fn metrics(&self) -> Vec<String> {
        match self {
            Self::Last(series) | Self::Increase(series, _) | Self::Rate(series, _) => {
                vec![series.metric()]
            }
            Self::By(_, _, inner) | Self::Quantile(_, inner) => inner.metrics(),
            Self::Pair(left, _, right) => [left.metrics(), right.metrics()].concat(),
            Self::Number(_) | Self::Time => Vec::new(),
        }
    }

    /// The longest time that it looks back.
    pub(super) fn range(&self) -> Duration {
        match self {
            Self::Increase(_, range) | Self::Rate(_, range) => *range,
            Self::By(_, _, inner) | Self::Quantile(_, inner) => inner.range(),
            Self::Pair(left, _, right) => left.range().max(right.range()),
            Self::Last(_) | Self::Number(_) | Self::Time => Duration::ZERO,
        }
    }
}

impl From<f64> for Expr {
    fn from(number: f64) -> Self {
        Self::Number(number)
    }
}

impl fmt::Display for Series {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.metric())?;
        for (number, (label, values)) in self.labels.iter().enumerate() {
            f.write_str(if number == 0 { "{" } else { ", " })?;
            match &values[..] {
                [value] => write!(f, "{label}={value:?}")?,
                values => write!(f, "{label}=~{:?}", values.join("|"))?,
            }
        }
        f.write_str(if self.labels.is_empty() { "" } else { "}" })
    }
}

/// In the language of Prometheus.
impl fmt::Display for Expr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Last(series) => write!(f, "{series}"),
            Self::Increase(series, range) => write!(f, "increase({series}[{}])", short(*range)),
            Self::Rate(series, range) => write!(f, "rate({series}[{}])", short(*range)),
            Self::By(fold, labels, inner) => {
                let fold = match fold {
                    Fold::Sum => "sum",
                    Fold::Max => "max",
                    Fold::Min => "min",
                    Fold::Count => "count",
                };
                match labels.is_empty() {
                    true => write!(f, "{fold}({inner})"),
                    false => write!(f, "{fold} by ({}) ({inner})", labels.join(", ")),
                }
            }
            Self::Quantile(quantile, inner) => {
                write!(f, "histogram_quantile({quantile}, {inner})")
            }
            Self::Pair(left, operator, right) => {
                let operator = match operator {
                    Operator::Minus => "-",
                    Operator::DividedBy => "/",
                    Operator::Above => ">",
                    Operator::Below => "<",
                    Operator::AtLeast => ">=",
                    Operator::Equals => "==",
                    Operator::Differs => "!=",
                    Operator::And => "and",
                };
                write!(f, "{} {operator} {}", Side(left), Side(right))
            }
            Self::Number(number) => write!(f, "{number}"),
            Self::Time => f.write_str("time()"),
        }
    }
}

/// In parentheses, unless it is one thing.
struct Side<'a>(&'a Expr);

impl fmt::Display for Side<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Expr::Pair(..) => write!(f, "({})", self.0),
            other => write!(f, "{other}"),
        }
    }
}

/// A duration as Prometheus writes it: `90s`, `5m`, `3d`.
pub(super) fn short(time: Duration) -> String {
    let seconds = time.as_secs();
    let units = [(86400, 'd'), (3600, 'h'), (60, 'm')];
    let unit = units
        .iter()
        .find(|(unit, _)| seconds >= *unit && seconds.is_multiple_of(*unit));
    let (unit, letter) = unit.copied().unwrap_or((1, 's'));
    format!("{}{letter}", seconds / unit)
}
