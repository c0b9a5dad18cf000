//! Filters a backtrace for the author of an actor. It keeps the frames between the run loop and the
//! panic that belong to neither the standard library nor the runtime.
//!
//! The standard library exposes frames only as text, so this module parses text. It keeps frames
//! that it does not recognize.

/// The crates whose frames are omitted.
const LEFT_OUT: [&str; 12] = [
    "std",
    "core",
    "alloc",
    "tokio",
    "tokio_util",
    "tracing",
    "futures_util",
    "treewarden",
    "treewarden_runtime",
    "treewarden_supervisor",
    "treewarden_cluster",
    "__rustc",
];

/// The prefix of the run loop's symbols. No frame below the run loop belongs to the actor.
const RUN_LOOP: &str = "treewarden_runtime::actor::cell::";

/// One frame, as the standard library shows it.
struct Frame<'a> {
    /// For an inlined function, this is only the last segment of its name.
    symbol: &'a str,
    /// The frame's lines, without line endings.
    lines: Vec<&'a str>,
}

/// Returns the useful frames with their original numbers and source locations, or all frames if
/// none is useful.
pub(super) fn useful(backtrace: &str) -> String {
    let mut frames: Vec<Frame<'_>> = Vec::new();
    for line in backtrace.lines() {
        match (symbol(line), frames.last_mut()) {
            (Some(symbol), _) => frames.push(Frame {
                symbol,
                lines: vec![line],
            }),
            (None, Some(frame)) => frame.lines.push(line),
            (None, None) => {}
        }
    }
    let above = frames.iter().take_while(|frame| !frame.is_run_loop());
    let lines = above
        .filter(|frame| !frame.is_left_out())
        .flat_map(|frame| frame.lines.iter().copied());
    let lines: Vec<&str> = lines.collect();
    if lines.is_empty() {
        backtrace.trim_end().to_owned()
    } else {
        lines.join("\n")
    }
}

impl Frame<'_> {
    /// The file, if it is known.
    fn file(&self) -> &str {
        let line = self.lines.get(1).map(|line| line.trim_start());
        line.and_then(|line| line.strip_prefix("at "))
            .unwrap_or_default()
    }

    fn is_run_loop(&self) -> bool {
        let name = self.symbol.trim_start_matches('<');
        name.starts_with(RUN_LOOP)
            || self
                .file()
                .contains(&format!("{}actor/cell/", own_sources()))
    }

    fn is_left_out(&self) -> bool {
        let file = self.file();
        is_of_others(self.symbol)
            || file.starts_with("/rustc/")
            || file.contains(own_sources())
            || package(file).is_some_and(|package| LEFT_OUT.contains(&&*package))
    }
}

/// Returns this crate's source directory, as the compiler saw it.
fn own_sources() -> &'static str {
    let this = file!();
    this.strip_suffix("failure/panics/frames.rs")
        .unwrap_or(this)
}

/// Returns the crate of a registry file, such as `tokio_util` for
/// `../registry/src/../tokio-util-0.7.18/src/..`.
fn package(file: &str) -> Option<String> {
    let (_, below) = file.split_once("/registry/src/")?;
    let (name, _version) = below.split('/').nth(1)?.rsplit_once('-')?;
    Some(name.replace('-', "_"))
}

/// Returns the symbol if the line starts a frame, such as `  12: app::parse`.
fn symbol(line: &str) -> Option<&str> {
    let (number, symbol) = line.trim_start().split_once(": ")?;
    number.parse::<u32>().ok().map(|_| symbol)
}

fn is_of_others(symbol: &str) -> bool {
    // `<app::Worker as Actor>::handle` belongs to `app`, and `<T as core::convert::Into<U>>::into`
    // to `core`.
    let place = match symbol
        .strip_prefix('<')
        .and_then(|rest| rest.split_once(" as "))
    {
        Some((owner, place)) if !owner.contains("::") => place,
        _ => symbol,
    };
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    let place = place.trim_start_matches(|c| !is_name(c));
    let origin = place.split(|c| !is_name(c)).next().unwrap_or_default();
    LEFT_OUT.contains(&origin) || origin.starts_with("rust_") || origin.starts_with("__rust_")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_frames_of_the_users_code_are_shown_up_to_the_panic() {
        let backtrace = "   0: treewarden_runtime::failure::panics::record_panic_locations::{{closure}}
             at /src/runtime/src/panics/mod.rs:60:29
   1: <alloc::boxed::Box<F,A> as core::ops::function::Fn<Args>>::call
   2: rust_begin_unwind
   3: core::panicking::panic_fmt
   4: app::parse::line
             at ./src/parse.rs:10:5
   5: <T as core::convert::Into<U>>::into
   6: <app::Worker as treewarden_runtime::actor::Actor>::handle::{{closure}}
             at ./src/worker.rs:20:9
   7: call<core::option::Option<app::Worker>>
             at /rustc/5980/library/core/src/ops/function.rs:250:5
   8: poll<app::Worker>
             at /home/me/.cargo/registry/src/index-1/futures-util-0.3.34/src/future/map.rs:9:1
   9: <treewarden_runtime::actor::cell::handling::Handling<F,M,W> as core::future::future::Future>::poll
  10: tokio::runtime::task::core::Core<T,S>::poll
  11: main
";
        assert_eq!(
            useful(backtrace),
            "   4: app::parse::line
             at ./src/parse.rs:10:5
   6: <app::Worker as treewarden_runtime::actor::Actor>::handle::{{closure}}
             at ./src/worker.rs:20:9"
        );
        let inlined = format!(
            "  0: {{async_fn#0}}\n        at ./src/worker.rs:1:1\n  1: poll\n        at {}actor/cell/run.rs:2:2\n  2: main",
            own_sources()
        );
        assert_eq!(
            useful(&inlined),
            "  0: {async_fn#0}\n        at ./src/worker.rs:1:1"
        );
        let nothing_of_the_users = "   0: core::panicking::panic\n   1: std::rt\n";
        assert_eq!(
            useful(nothing_of_the_users),
            nothing_of_the_users.trim_end()
        );
    }
}
