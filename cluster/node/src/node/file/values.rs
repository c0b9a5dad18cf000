//! Values that have several spellings, and lists that are easily mistyped.

use std::{
    net::{Ipv4Addr, SocketAddr},
    ops::RangeInclusive,
};

use treewarden_base::config::{Error, Section, Value};

/// Parses `IP:PORT`, `localhost:PORT`, or `:PORT` for all IPv4 interfaces.
pub(in crate::node) fn address(text: &str) -> Option<SocketAddr> {
    let (host, port) = text.trim().split_once(':')?;
    let ip = match &*host.to_ascii_lowercase() {
        "" => Ipv4Addr::UNSPECIFIED,
        "localhost" => Ipv4Addr::LOCALHOST,
        _ => return text.trim().parse().ok(),
    };
    Some((ip, port.parse().ok()?).into())
}

/// Reads a boolean, which may also be written as `"yes"` or `"no"`.
pub(super) fn switch(section: &mut Section, name: &'static str) -> Result<Option<bool>, Error> {
    section.field(name);
    section.clone().lenient().boolean(name)
}

/// Reads a number of bytes, which may also be written like `"64MiB"`.
pub(super) fn bytes<T>(
    section: &mut Section,
    name: &'static str,
    bounds: RangeInclusive<T>,
) -> Result<Option<T>, Error>
where
    T: TryFrom<i128> + PartialOrd + std::fmt::Display,
{
    if !(section.field(name)).is_some_and(|field| matches!(field.value, Value::String(_))) {
        return section.integer(name, bounds);
    }
    let min = bounds.start();
    let max = bounds.end();
    let bound = format!("from {min} to {max} bytes, or a whole number with KiB, MiB or GiB");
    section.parsed(name, &bound, |text| {
        let mut units = [("KiB", 10), ("MiB", 20), ("GiB", 30)].into_iter();
        let (number, shift) =
            units.find_map(|(unit, shift)| Some((text.trim().strip_suffix(unit)?, shift)))?;
        let bytes = i128::from(number.trim().parse::<u32>().ok()?) << shift;
        T::try_from(bytes)
            .ok()
            .filter(|value| bounds.contains(value))
    })
}

/// Reads a list of names. It rejects an item that looks like a list itself, or like a part of one
/// that was split at its commas. A name may have the separators that `like` has.
pub(super) fn names(
    section: &mut Section,
    name: &'static str,
    like: &str,
) -> Result<Option<Vec<String>>, Error> {
    let names = section.strings(name)?;
    match names.iter().flatten().find(|item| is_mistyped(item, like)) {
        Some(item) => Err(section.invalid(
            name,
            format_args!("a list with {item:?}"),
            r#"a list with each name in its own quotes and without blanks, such as ["a", "b", "c"]"#,
        )),
        None => Ok(names),
    }
}

/// Returns whether a name has a separator or surrounding blanks, which the example `like` lacks.
pub(super) fn is_mistyped(name: &str, like: &str) -> bool {
    let is_separator = |c: char| (c == ',' || c == ';' || c.is_whitespace()) && !like.contains(c);
    name.contains(is_separator) || (name.trim() != name && like.trim() == like)
}
