//! Tests with a quick size for every change and a full size for the nightly run.

/// Returns `full` if `TREEWARDEN_SOAK` is set, and `quick` otherwise.
pub fn soak<T>(quick: T, full: T) -> T {
    match std::env::var_os("TREEWARDEN_SOAK") {
        Some(_) => full,
        None => quick,
    }
}
