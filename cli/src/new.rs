//! `treewarden new`: generates a small service with tests and the files that deploy it.
//!
//! The files are written to a temporary directory that is then renamed, so the service appears
//! completely or not at all.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

/// The maximum length of a name, which becomes part of addresses, paths and variables.
const NAME_MAX: usize = 64;

/// Reserved names: Rust keywords, the service's dependencies, and names that cargo or Windows use.
#[rustfmt::skip]
const TAKEN: &[&str] = &[
    "abstract", "alloc", "as", "async", "aux", "await", "axum", "become", "box", "break", "build", "con", "const", "continue", "core", "crate", "deps", "do",
    "dyn", "else", "enum", "examples", "extern", "false", "final", "fn", "for", "gen", "http", "if", "impl", "in", "incremental", "let", "loop", "macro",
    "match", "mod", "move", "mut", "nul", "override", "priv", "prn", "proc_macro", "pub", "ref", "return", "self", "serde", "static", "std", "struct",
    "super", "test", "tokio", "tower", "trait", "treewarden", "true", "try", "type", "typeof", "unsafe", "unsized", "use", "virtual", "where", "while",
    "yield",
];

/// The destination and the content of each file in the template.
const FILES: [(&str, &str); 12] = [
    ("Cargo.toml", include_str!("../template/manifest.toml")),
    ("README.md", include_str!("../template/README.md")),
    ("settings.toml", include_str!("../template/settings.toml")),
    ("src/lib.rs", include_str!("../template/src/lib.rs")),
    ("src/stock.rs", include_str!("../template/src/stock.rs")),
    ("src/http.rs", include_str!("../template/src/http.rs")),
    ("src/main.rs", include_str!("../template/src/main.rs")),
    (
        "tests/service.rs",
        include_str!("../template/tests/service.rs"),
    ),
    ("Dockerfile", include_str!("../template/Dockerfile")),
    (".dockerignore", include_str!("../template/dockerignore")),
    (".gitignore", include_str!("../template/gitignore")),
    (
        "my-service.service",
        include_str!("../template/service.unit"),
    ),
];

/// The files of the template for a durable service.
#[rustfmt::skip]
const DURABLE_FILES: [(&str, &str); 16] = [
    (".cargo/config.toml", include_str!("../template/durable/cargo-config.toml")),
    ("Cargo.toml", include_str!("../template/durable/manifest.toml")),
    ("README.md", include_str!("../template/durable/README.md")),
    ("src/lib.rs", include_str!("../template/durable/src/lib.rs")),
    ("src/order.rs", include_str!("../template/durable/src/order.rs")),
    ("src/stock.rs", include_str!("../template/durable/src/stock.rs")),
    ("src/http.rs", include_str!("../template/durable/src/http.rs")),
    ("src/main.rs", include_str!("../template/durable/src/main.rs")),
    ("tests/service.rs", include_str!("../template/durable/tests/service.rs")),
    ("Dockerfile", include_str!("../template/durable/Dockerfile")),
    ("compose.yaml", include_str!("../template/durable/compose.yaml")),
    ("kubernetes-postgres.yaml", include_str!("../template/durable/kubernetes-postgres.yaml")),
    ("kubernetes.yaml", include_str!("../template/durable/kubernetes.yaml")),
    (".dockerignore", include_str!("../template/durable/dockerignore")),
    (".gitignore", include_str!("../template/durable/gitignore")),
    ("my-service.service", include_str!("../template/service.unit")),
];

/// The files of the template for a cluster of plain actors.
#[rustfmt::skip]
const CLUSTER_FILES: [(&str, &str); 11] = [
    ("Cargo.toml", include_str!("../template/cluster/manifest.toml")),
    ("README.md", include_str!("../template/cluster/README.md")),
    ("src/lib.rs", include_str!("../template/cluster/src/lib.rs")),
    ("src/room.rs", include_str!("../template/cluster/src/room.rs")),
    ("src/http.rs", include_str!("../template/cluster/src/http.rs")),
    ("src/main.rs", include_str!("../template/cluster/src/main.rs")),
    ("tests/service.rs", include_str!("../template/cluster/tests/service.rs")),
    ("Dockerfile", include_str!("../template/cluster/Dockerfile")),
    ("kubernetes.yaml", include_str!("../template/cluster/kubernetes.yaml")),
    (".dockerignore", include_str!("../template/durable/dockerignore")),
    (".gitignore", include_str!("../template/durable/gitignore")),
];

/// The longest name of an app.
const DURABLE_NAME_MAX: usize = 48;

/// The longest name of a cluster. A Deployment adds 17 characters to it, and a node's name has at
/// most 64.
const CLUSTER_NAME_MAX: usize = 47;

/// The kinds of service.
#[derive(Clone, Copy)]
enum Template {
    Plain,
    Durable,
    Cluster,
}

/// The lines that follow the command in the systemd unit of a durable service.
const ARENAS: &str = "
# glibc's allocator otherwise keeps freed memory in up to eight arenas for each core.
Environment=MALLOC_ARENA_MAX=2
";

impl Template {
    /// Returns the names and texts of the files.
    ///
    /// The templates need different crate names to be built in one workspace.
    fn files(self) -> Vec<(&'static str, String)> {
        match self {
            Self::Plain => FILES.map(|(file, text)| (file, text.to_owned())).into(),
            // An app shares the systemd unit, but takes no settings file as its argument, and
            // bounds its arenas.
            Self::Durable => Vec::from(DURABLE_FILES.map(|(file, text)| {
                let text = text.replace("my_durable_service", "my_service");
                (file, text.replace(" /etc/my-service.toml\n", ARENAS))
            })),
            Self::Cluster => Vec::from(
                CLUSTER_FILES
                    .map(|(file, text)| (file, text.replace("my_cluster_service", "my_service"))),
            ),
        }
    }

    fn check_name(self, name: &str) -> Result<(), &'static str> {
        match self {
            Self::Durable if name.len() > DURABLE_NAME_MAX => {
                Err("the name of a durable service has at most 48 characters")
            }
            Self::Cluster if name.len() > CLUSTER_NAME_MAX => {
                Err("the name of a cluster has at most 47 characters")
            }
            _ => check_name(name),
        }
    }
}

/// The source of the new service's dependency on Treewarden.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A Git repository.
    Git {
        /// The repository's URL.
        url: String,
        /// The commit, branch or tag, if any.
        rev: Option<String>,
    },
    /// A local checkout, or its `treewarden` directory.
    Path(PathBuf),
    /// A version from crates.io.
    Version(String),
}

impl Source {
    /// Returns the source from which this program was built, at another revision if one is given.
    pub(crate) fn of_this_build(rev: Option<String>) -> Option<Self> {
        let built_in = Path::new(env!("CARGO_MANIFEST_DIR"));
        let checkout = built_in.parent().filter(|dir| treewarden_in(dir).is_some());
        match (checkout, rev) {
            (Some(checkout), None) => Some(Self::Path(checkout.to_owned())),
            (Some(checkout), rev) => {
                let url = format!("file://{}", checkout.display());
                Some(Self::Git { url, rev })
            }
            (None, _) => None,
        }
    }
}

/// The reason why a service was not generated.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NewError {
    /// The last component of the path is not a valid service name.
    #[error("{name:?} is not a valid service name: {wrong}{}", better.as_ref().map(|name| format!("; try {name:?}")).unwrap_or_default())]
    Name {
        /// The invalid name.
        name: String,
        /// The rule that it breaks.
        wrong: &'static str,
        /// A similar valid name.
        better: Option<String>,
    },
    /// The path already exists.
    #[error("{} exists already and was not changed; choose another name", .0.display())]
    Exists(PathBuf),
    /// The path is not a checkout of Treewarden.
    #[error("there is no Treewarden in {}; pass the directory of a checkout", .0.display())]
    NoTreewarden(PathBuf),
    /// A URL, revision or version has characters that are not allowed in `Cargo.toml`.
    #[error("{0:?} has characters that are not allowed in Cargo.toml")]
    Text(String),
    /// A file or directory cannot be written.
    #[error("cannot write {}: {source}", path.display())]
    Write {
        /// Its path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
}

impl NewError {
    /// Returns whether the arguments were invalid.
    #[must_use]
    pub(crate) fn is_of_input(&self) -> bool {
        !matches!(self, Self::Write { .. })
    }
}

/// The placeholders of the template, with their replacements.
struct Words(Vec<(&'static str, String)>);

impl Words {
    fn of(name: &str, source: &Source) -> Result<Self, NewError> {
        let crate_name = name.replace('-', "_");
        let (dependency, checkout) = dependency(source)?;
        // A container build cannot see a local checkout unless it is copied in.
        let [head, copy, context] = match checkout {
            None => [const { String::new() }; 3],
            Some(checkout) => [
                format!(
                    "# Treewarden comes from a local directory: docker build --build-context treewarden={checkout} .\n"
                ),
                format!("COPY --from=treewarden . {checkout}\n"),
                format!("--build-context treewarden={checkout} "),
            ],
        };
        Ok(Self(vec![
            // The order matters: the new name may contain an earlier placeholder, but no later one.
            ("MY_SERVICE", crate_name.to_uppercase()),
            ("my_service", crate_name),
            ("my-service", name.to_owned()),
            ("__dnsname__", name.replace('_', "-")),
            ("__treewarden__", dependency),
            ("__dockerhead__", head),
            ("__dockercopy__", copy),
            ("__dockercontext__", context),
        ]))
    }

    fn put_into(&self, text: &str) -> String {
        let words = self.0.iter();
        words.fold(text.to_owned(), |text, (word, meaning)| {
            text.replace(word, meaning)
        })
    }
}

/// Returns the dependency's source for `Cargo.toml`, and the local checkout that it needs, if any.
fn dependency(source: &Source) -> Result<(String, Option<String>), NewError> {
    // The text is not escaped, so characters that are special in a TOML string are rejected.
    let quoted = |text: &str| {
        let needs_escape = |c: char| c.is_control() || c == '"' || c == '\\';
        if text.contains(needs_escape) {
            Err(NewError::Text(text.to_owned()))
        } else {
            Ok(format!("\"{text}\""))
        }
    };

    match source {
        Source::Git { url, rev: None } => Ok((format!("git = {}", quoted(url)?), None)),
        Source::Git {
            url,
            rev: Some(rev),
        } => {
            let line = format!("git = {}, rev = {}", quoted(url)?, quoted(rev)?);
            Ok((line, None))
        }
        Source::Version(version) => Ok((format!("version = {}", quoted(version)?), None)),
        Source::Path(path) => {
            let folder = treewarden_in(path).ok_or_else(|| NewError::NoTreewarden(path.clone()))?;
            let checkout = folder.parent().unwrap_or(&folder);

            // Windows also accepts slashes, and a backslash would start an escape in a TOML string.
            let text = |path: &Path| path.display().to_string().replace('\\', "/");
            let line = format!("path = {}", quoted(&text(&folder))?);
            Ok((line, Some(text(checkout))))
        }
    }
}

/// Returns the directory of the `treewarden` crate, given that directory or the root of a checkout.
fn treewarden_in(path: &Path) -> Option<PathBuf> {
    let folders = [path.join("treewarden"), path.to_owned()];
    let folder = folders.into_iter().find(|folder| {
        let manifest = fs::read_to_string(folder.join("Cargo.toml"));
        manifest.is_ok_and(|manifest| manifest.contains("name = \"treewarden\"\n"))
    })?;
    fs::canonicalize(folder).ok()
}

fn check_name(name: &str) -> Result<(), &'static str> {
    let is_known = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '_';
    if !name.starts_with(|c: char| c.is_ascii_lowercase()) {
        return Err("it has to start with a lowercase letter");
    }
    if name.len() > NAME_MAX || !name.chars().all(is_known) {
        return Err("it may have at most 64 lowercase letters, digits, - and _");
    }
    // Double underscores separate the parts of environment variable names.
    if name.contains("__") || name.contains("--") || name.ends_with(['-', '_']) {
        return Err("it must not contain -- or __, or end with - or _");
    }
    if TAKEN.contains(&&*name.replace('-', "_")) {
        Err("Rust or the service itself uses this word")
    } else {
        Ok(())
    }
}

/// Returns a valid name that is similar to this one, if there is one.
fn better_name(name: &str) -> Option<String> {
    if !name.is_ascii() {
        return None;
    }
    let mut better = String::new();
    for c in name.chars() {
        match c.to_ascii_lowercase() {
            c if c.is_ascii_lowercase() || (c.is_ascii_digit() && !better.is_empty()) => {
                better.push(c)
            }
            _ if better.is_empty() || better.ends_with('-') => {}
            _ => better.push('-'),
        }
    }
    let better = better.trim_end_matches('-');
    let better = if TAKEN.contains(&&*better.replace('-', "_")) {
        format!("my-{better}")
    } else {
        better.to_owned()
    };
    check_name(&better).is_ok().then_some(better)
}

/// Returns whether cargo would treat a package in this directory as a member of a workspace.
fn is_in_workspace(folder: &Path) -> bool {
    let manifests = folder
        .ancestors()
        .skip(1)
        .map(|folder| folder.join("Cargo.toml"));
    let mut texts = manifests.filter_map(|manifest| fs::read_to_string(manifest).ok());
    texts.any(|text| text.lines().any(|line| line.starts_with("[workspace")))
}

/// Generates a service in a new directory, and names it after that directory. Returns the
/// instructions to print.
///
/// # Errors
///
/// Fails if the name or the source is invalid, or if the directory exists or cannot be written.
/// Nothing is left behind.
pub(crate) fn write(folder: &Path, source: &Source) -> Result<String, NewError> {
    generate(folder, source, Template::Plain)
}

/// Like [`write()`], for a service with durable entities that runs alone or as a cluster.
///
/// # Errors
///
/// See [`write()`]. The name has at most 48 characters.
pub(crate) fn write_durable(folder: &Path, source: &Source) -> Result<String, NewError> {
    generate(folder, source, Template::Durable)
}

/// Like [`write()`], for a cluster of identical nodes with one actor for each key.
///
/// # Errors
///
/// See [`write()`]. The name has at most 47 characters.
pub(crate) fn write_cluster(folder: &Path, source: &Source) -> Result<String, NewError> {
    generate(folder, source, Template::Cluster)
}

/// Validates the name and the source, and writes the files of the template.
/// Returns the instructions to print.
fn generate(folder: &Path, source: &Source, template: Template) -> Result<String, NewError> {
    // The absolute path gives `.` a name too.
    let whole = std::path::absolute(folder).unwrap_or_default();
    let name = whole.file_name().unwrap_or_default().to_string_lossy();
    // This also detects a dangling symbolic link.
    if fs::symlink_metadata(folder).is_ok() {
        return Err(NewError::Exists(folder.to_owned()));
    }

    let check = |name: &str| template.check_name(name);
    check(&name).map_err(|wrong| NewError::Name {
        name: name.clone().into_owned(),
        wrong,
        better: better_name(&name).filter(|better| check(better).is_ok()),
    })?;
    let mut files: Vec<(String, String)> = {
        let words = Words::of(&name, source)?;
        let files = template.files().into_iter();
        files
            .map(|(file, text)| (words.put_into(file), words.put_into(&text)))
            .collect()
    };

    // Cargo refuses to build a package inside a workspace that does not list it, unless the package
    // is a workspace itself.
    if is_in_workspace(&whole) {
        let manifest = files.iter_mut().find(|(file, _)| file == "Cargo.toml");
        let (_, manifest) = manifest.expect("each template has a manifest");
        manifest.push_str(
            "\n# This package is not a member of the enclosing workspace.\n[workspace]\n",
        );
    }

    // The temporary directory is beside the target, because a rename works only within one file
    // system.
    let parent = whole.parent().unwrap_or(&whole);
    let beside = parent.join(format!(".{name}-{}", std::process::id()));
    let written = write_all(&beside, &files).and_then(|()| {
        let moved = fs::rename(&beside, &whole);
        moved.map_err(|source| NewError::Write {
            path: folder.to_owned(),
            source,
        })
    });
    if written.is_err() {
        // If the cleanup also fails, the original error still names the path.
        let _ = fs::remove_dir_all(&beside);
    }
    written?;
    Ok(format!(
        "wrote {folder}, a service with tests. Next:\n\n  cd {folder}\n  cargo test\n  cargo run\n\n{folder}/README.md describes the service\n",
        folder = folder.display()
    ))
}

fn write_all(folder: &Path, files: &[(String, String)]) -> Result<(), NewError> {
    for (file, text) in files {
        let path = folder.join(file);
        let parent = path.parent().unwrap_or(folder);
        let written = fs::create_dir_all(parent).and_then(|()| fs::write(&path, text));
        written.map_err(|source| NewError::Write { path, source })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_must_be_valid_for_crates_paths_and_variables() {
        for name in ["shop", "my-shop", "my_shop", "shop2", "tests"] {
            assert_eq!(check_name(name), Ok(()), "{name}");
        }
        let long = "x".repeat(65);
        for name in [
            "",
            "2shop",
            "-shop",
            "Shop",
            "my shop",
            "shop.rs",
            "läden",
            "my--shop",
            "shop-",
            "test",
            "core",
            "proc-macro",
            "tokio",
            "treewarden",
            &long,
        ] {
            assert!(check_name(name).is_err(), "{name}");
        }
    }

    #[test]
    fn invalid_name_gets_a_valid_suggestion() {
        for (name, better) in [
            ("My Shop", "my-shop"),
            ("2shop", "shop"),
            ("test", "my-test"),
            ("_shop_", "shop"),
        ] {
            assert_eq!(better_name(name).as_deref(), Some(better));
        }
        assert_eq!(better_name("店"), None);
    }

    #[test]
    fn name_that_resembles_a_placeholder_is_substituted_once() {
        let source = Source::Version("0.1".into());
        let words = Words::of("my_service-2", &source).unwrap();
        let text = words.put_into("my-service my_service MY_SERVICE __treewarden__");
        assert_eq!(
            text,
            "my_service-2 my_service_2 MY_SERVICE_2 version = \"0.1\""
        );
    }

    #[test]
    fn dependency_source_is_written_to_the_manifest() {
        let git = |url: &str, rev: Option<&str>| {
            let url = url.to_owned();
            let rev = rev.map(str::to_owned);
            dependency(&Source::Git { url, rev }).map(|(line, _)| line)
        };
        let url = "https://example.com/t.git";
        assert_eq!(git(url, None).unwrap(), format!("git = \"{url}\""));
        let pinned = git(url, Some("780f076")).unwrap();
        assert_eq!(pinned, format!("git = \"{url}\", rev = \"780f076\""));
        assert!(git("a\", path = \"b", None).is_err());

        let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        for path in [checkout.clone(), checkout.join("treewarden")] {
            let (line, root) = dependency(&Source::Path(path)).unwrap();
            let root = root.unwrap();
            assert_eq!(line, format!("path = \"{root}/treewarden\""));
            assert!(Path::new(&root).join("README.md").exists());
        }
        let elsewhere = dependency(&Source::Path(checkout.join("docs")));
        assert!(matches!(elsewhere, Err(NewError::NoTreewarden(_))));
    }

    #[test]
    fn suggested_name_fits_the_limit_of_a_durable_service() {
        let parent = tempfile::tempdir().unwrap();
        let suggestion = |name: String| match write_durable(
            &parent.path().join(name),
            &Source::Version("0.1".into()),
        ) {
            Err(NewError::Name { better, .. }) => better,
            other => panic!("the name was not rejected: {other:?}"),
        };
        let longest = "x".repeat(DURABLE_NAME_MAX);
        assert_eq!(suggestion(format!("my_{longest}")), None);
        assert_eq!(suggestion(format!("_{longest}")), Some(longest));
    }
}
