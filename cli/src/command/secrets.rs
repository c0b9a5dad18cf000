//! Removes the passwords of the command line from messages that quote it.

use std::ffi::OsString;

/// Replaces each password that occurs in `args`, in a URL or as `password=`, by `***`.
pub(super) fn redact(message: &str, args: &[OsString]) -> String {
    let mut message = message.to_owned();
    let mut hide = |before: &str, secret: &str, after: &str| {
        if secret.is_empty() {
            return;
        }
        let quoted = format!("{secret:?}");
        for form in [secret, &quoted[1..quoted.len() - 1]] {
            let hidden = format!("{before}***{after}");
            message = message.replace(&format!("{before}{form}{after}"), &hidden);
        }
    };
    for arg in args.iter().map(|arg| arg.to_string_lossy()) {
        // An unescaped password may contain any character, so it extends to the last `@`.
        if let Some((before, _)) = arg.rsplit_once('@') {
            let credentials = before.split_once("://").map_or(before, |(_, rest)| rest);
            let password = credentials.split_once(':').map_or("", |(_, rest)| rest);
            hide(":", password, "@");
            // Options that take a list quote only the part before a comma.
            if let Some((start, _)) = password.split_once(',') {
                hide(":", start, "");
            }
        }
        if let Some((_, rest)) = arg.split_once("password=") {
            hide("password=", rest, "");
        }
    }
    message
}
