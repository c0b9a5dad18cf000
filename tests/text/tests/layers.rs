//! Checks the imports of crates against the layers on their architecture pages.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::manual::{read, root};

const CYCLE_FILES_MAX: usize = 10;

/// The crates whose `ARCHITECTURE.md` lists their layers and their upward imports.
const LAYERED_CRATES: [&str; 3] = ["runtime/core", "supervisor", "cluster/remote"];
const TOP_LEVEL_MODULES_MAX: usize = 15;
const UPWARD_PERCENT_MAX: usize = 10;

/// The path of a module or an item below `crate`.
type Path = Vec<String>;
/// The tokens of each file, by its module.
type Sources = BTreeMap<Path, Vec<String>>;

/// Returns the text of a page below a heading.
fn section<'a>(page: &'a str, heading: &str) -> &'a str {
    let Some((_, rest)) = page.split_once(&format!("\n## {heading}\n")) else {
        panic!("there is no section `## {heading}` in:\n{page}");
    };
    rest.split("\n#").next().unwrap()
}

/// Returns the names that a text has in backticks.
fn names_in(text: &str) -> Vec<String> {
    let names = text.split('`').skip(1).step_by(2);
    names
        .map(|name| name.trim_end_matches('/').into())
        .collect()
}

/// Returns the modules in each row of a section's table, the lowest layer first.
fn layers_in(section: &str) -> Vec<Vec<String>> {
    let rows = section.lines().filter_map(|row| row.strip_prefix("| "));
    let cells = rows.filter_map(|row| row.split('|').next());
    cells.map(names_in).collect()
}

fn layer_table(page: &str, heading: &str) -> Vec<Vec<String>> {
    layers_in(section(&read(root().join(page)), heading))
}

fn sources() -> Sources {
    sources_in("app/src")
}

fn sources_in(directory: &str) -> Sources {
    let mut sources = Sources::new();
    let mut modules = vec![Path::new()];
    while let Some(parent) = modules.pop() {
        for entry in fs::read_dir(root().join(directory).join(parent.join("/"))).unwrap() {
            let file = entry.unwrap().path();
            let mut module = parent.clone();
            let name = file.file_stem().unwrap().to_str().unwrap();
            module.extend((!["lib", "mod"].contains(&name)).then(|| name.into()));
            if file.is_dir() {
                modules.push(module);
            } else if file.extension().is_some_and(|extension| extension == "rs") {
                sources.insert(module, tokens(&read(file)));
            }
        }
    }
    sources
}

/// Splits code into words, strings, `::` and single characters, and drops its comments.
fn tokens(mut code: &str) -> Vec<String> {
    let mut tokens = Vec::new();
    while let Some(first) = code.chars().next() {
        let is_word = |c: char| c.is_alphanumeric() || c == '_';
        let length = match code.as_bytes() {
            [b'/', b'/', ..] => code.find('\n').unwrap_or(code.len()),
            [b'r', b'#', b'"', ..] => code[3..].find("\"#").unwrap() + 5,
            [b'\'', b'\\', _, b'\'', ..] => 4,
            [b'\'', _, b'\'', ..] => 3,
            [b'"', rest @ ..] => {
                let mut is_escaped = false;
                let is_end = |&byte: &u8| {
                    let was_escaped = std::mem::take(&mut is_escaped);
                    is_escaped = byte == b'\\' && !was_escaped;
                    byte == b'"' && !was_escaped
                };
                rest.iter().position(is_end).unwrap() + 2
            }
            [b':', b':', ..] => 2,
            _ if is_word(first) => code.find(|c| !is_word(c)).unwrap_or(code.len()),
            _ => first.len_utf8(),
        };
        if !first.is_whitespace() && !code.starts_with("//") {
            tokens.push(code[..length].into());
        }
        code = &code[length..];
    }
    tokens
}

/// Reads a path or a tree of paths that continues `prefix`, and returns the remaining tokens.
fn read_tree<'a>(
    mut tokens: &'a [String],
    mut prefix: Path,
    paths: &mut Vec<Path>,
) -> &'a [String] {
    loop {
        match &*tokens[0] {
            "{" => {
                while tokens[0] != "}" && tokens[1] != "}" {
                    tokens = read_tree(&tokens[1..], prefix.clone(), paths);
                    tokens = &tokens[if tokens[0] == "as" { 2 } else { 0 }..];
                }
                return &tokens[if tokens[0] == "}" { 1 } else { 2 }..];
            }
            "crate" => prefix.clear(),
            "super" => drop(prefix.pop()),
            "self" => {}
            name => prefix.push(name.into()),
        }
        if tokens.get(1).is_none_or(|next| next != "::") {
            paths.push(prefix);
            return &tokens[1..];
        }
        tokens = &tokens[2..];
    }
}

/// Returns the paths into the crate that a file has, in imports and elsewhere. The re-exports of
/// its own modules are left out, because they are not uses.
fn paths_in(sources: &Sources, module: &Path) -> Vec<Path> {
    let mut tokens = &sources[module][..];
    let mut paths = Vec::new();
    // The inline modules, each with the depth of its braces.
    let mut current = module.clone();
    let mut inline = Vec::new();
    let mut depth = 0;
    let mut previous = ["", ""];
    while let [token, rest @ ..] = tokens {
        let is_child = || sources.contains_key(&[&module[..], &tokens[..1]].concat());
        let is_start = previous[1] != "::" && rest.first().is_some_and(|next| next == "::");
        if is_start && (["crate", "super", "self"].contains(&&**token) || is_child()) {
            let is_reexport = token == "self" && matches!(previous, ["pub" | ")", "use"]);
            let mut found = Vec::new();
            tokens = read_tree(tokens, current.clone(), &mut found);
            paths.extend(found.into_iter().filter(|_| !is_reexport));
            continue;
        }
        match &**token {
            "{" if previous[0] == "mod" => {
                current.push(previous[1].into());
                inline.push(depth);
                depth += 1;
            }
            "{" => depth += 1,
            "}" => {
                depth -= 1;
                if inline.pop_if(|opened| *opened == depth).is_some() {
                    current.pop();
                }
            }
            // A module uses the types that it re-exports without importing them.
            name if name.starts_with(char::is_uppercase) && previous[1] != "::" => {
                paths.push([&module[..], &tokens[..1]].concat());
            }
            _ => {}
        }
        (previous, tokens) = ([previous[1], token], rest);
    }
    paths
}

/// Returns the files that each file uses.
fn imports(sources: &Sources) -> BTreeMap<&Path, BTreeSet<&Path>> {
    let kinds = ["struct", "enum", "trait", "type", "const", "static", "fn"];
    let mut definitions = BTreeMap::<&str, Vec<&Path>>::new();
    for (module, tokens) in sources {
        let mut depth = 0;
        for pair in tokens.windows(2) {
            depth += i32::from(pair[0] == "{") - i32::from(pair[0] == "}");
            if depth == 0 && kinds.contains(&&*pair[0]) {
                definitions.entry(&pair[1]).or_default().push(module);
            }
        }
    }
    let resolve = |path: Path| {
        let mut prefixes = (0..=path.len()).rev();
        let named = prefixes.find_map(|end| sources.get_key_value(&path[..end]));
        let named = named.unwrap().0;
        let item = path.get(named.len());
        let mut found = item
            .and_then(|item| definitions.get(&**item).cloned())
            .unwrap_or_default();
        found.retain(|module| module.starts_with(named));
        // What the root re-exports counts as the root, which is above every layer.
        if found.is_empty() || found.contains(&named) || named.is_empty() {
            vec![named]
        } else {
            found
        }
    };
    let of = |module| paths_in(sources, module).into_iter().flat_map(resolve);
    let files = sources.keys().filter(|module| !module.is_empty());
    files.map(|file| (file, of(file).collect())).collect()
}

fn upward_imports(sources: &Sources) -> Vec<String> {
    let layers = layer_table("app/ARCHITECTURE.md", "Modules").concat();
    let rank = |module: &Path| {
        layers
            .iter()
            .position(|layer| Some(layer) == module.first())
    };
    let mut found = Vec::new();
    for (file, used) in imports(sources) {
        let own = rank(file).unwrap_or_else(|| panic!("{file:?} is in no layer"));
        // The prelude is a list of the root's public items.
        let is_upward =
            |import: &&Path| file[0] != "prelude" && rank(import).is_none_or(|layer| layer > own);
        let described =
            |import: &Path| format!("{} uses crate::{}", file.join("::"), import.join("::"));
        found.extend(used.into_iter().filter(is_upward).map(described));
    }
    found
}

fn large_cycles(sources: &Sources) -> BTreeSet<Vec<String>> {
    let imports = imports(sources);
    let reachable = |start| {
        let mut seen = BTreeSet::new();
        let mut next = vec![start];
        while let Some(file) = next.pop() {
            let used = imports.get(file).into_iter().flatten();
            next.extend(used.filter(|import| seen.insert(**import)));
        }
        (start, seen)
    };
    let reachable: BTreeMap<_, _> = imports.keys().copied().map(reachable).collect();
    let cycles = reachable.iter().map(|(file, others)| {
        let returns = |other: &&&Path| {
            reachable
                .get(**other)
                .is_some_and(|reached| reached.contains(file))
        };
        others
            .iter()
            .filter(returns)
            .map(|other| other.join("::"))
            .collect::<Vec<_>>()
    });
    cycles
        .filter(|cycle| cycle.len() > CYCLE_FILES_MAX)
        .collect()
}

/// Returns the files outside these layers that have one of these tokens.
fn files_with(words: &[&str], outside: &[&str]) -> Vec<String> {
    let mut sources = sources();
    sources.retain(|module, tokens| {
        module
            .first()
            .is_some_and(|layer| !outside.contains(&&**layer))
            && tokens.iter().any(|token| words.contains(&&**token))
    });
    sources
        .into_keys()
        .map(|module| module.join("::"))
        .collect()
}

#[test]
fn each_layer_imports_only_the_layers_before_it() {
    let found = upward_imports(&sources());
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn no_import_cycle_has_more_than_ten_files() {
    let found = large_cycles(&sources());
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn higher_layers_do_not_know_the_cluster() {
    let crates =
        ["cluster", "consensus", "sharding", "volumes"].map(|name| format!("treewarden_{name}"));
    let words: Vec<_> = crates
        .iter()
        .map(|name| &**name)
        .chain(["\"cluster\"", "Deployment"])
        .collect();
    let found = files_with(
        &words,
        &["base", "protocol", "deployment", "app", "testkit"],
    );
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn stored_and_transmitted_types_are_in_the_protocol() {
    // `PageRequest` is read from a URL.
    let found = files_with(&["Deserialize"], &["base", "protocol"]);
    assert_eq!(found, ["features::read_models::view::query"]);
}

#[test]
fn every_form_of_an_upward_import_is_found() {
    let planted = [
        "use crate::host::Blueprint;",
        "use crate::{base::Range as R, delivery::{self, Program}};",
        "use crate::App;",
        "use crate::*;",
        "pub(crate) use super::super::entity::*;",
        "fn planted() { crate::client::ask_once(); }",
        "mod inline { fn planted(_: super::super::super::Admin) {} }",
    ];
    let mut sources = sources();
    for (index, code) in planted.iter().enumerate() {
        sources.insert(
            vec!["tables".into(), format!("planted{index}")],
            tokens(code),
        );
    }
    let found = upward_imports(&sources).join("\n");
    for (index, code) in planted.iter().enumerate() {
        assert!(found.contains(&format!("planted{index} uses")), "{code}");
    }
}

#[test]
fn cycle_of_eleven_files_is_found() {
    let ring = |files: usize| {
        let file = |at: usize| {
            let code = format!("use super::f{}::X;", (at + 1) % files);
            (vec!["base".into(), format!("f{at}")], tokens(&code))
        };
        large_cycles(&(0..files).map(file).collect()).len()
    };
    assert_eq!([10, 11].map(ring), [0, 1]);
}

/// Returns the sources in a directory without their tests and their public re-exports.
fn production_sources(directory: &str) -> Sources {
    let mut sources = sources_in(directory);
    let is_test = |name: &String| name.ends_with("tests");
    sources.retain(|module, _| !module.is_empty() && !module.iter().any(is_test));
    for tokens in sources.values_mut() {
        // Clippy ensures that no item follows the tests.
        if let Some(start) = tokens
            .windows(3)
            .position(|words| words == ["mod", "tests", "{"])
        {
            tokens.truncate(start);
        }
        while let Some(start) = tokens.windows(2).position(|words| words == ["pub", "use"]) {
            let length = tokens[start..]
                .iter()
                .position(|token| token == ";")
                .unwrap();
            tokens.drain(start..=start + length);
        }
    }
    sources
}

fn forbidden_persistence_imports(sources: &Sources) -> BTreeSet<String> {
    let layers = layer_table("state/persistence/ARCHITECTURE.md", "Modules");
    let rank = |name: &str| {
        layers
            .iter()
            .position(|layer| layer.iter().any(|module| module == name))
    };

    let mut found = BTreeSet::new();
    for file in sources.keys() {
        let own = rank(&file[0]).unwrap_or_else(|| panic!("{file:?} is in no layer"));
        for path in paths_in(sources, file) {
            let used = match &*path[0] {
                "log_limited" | "LogLimit" => "log_limit",
                module if rank(module).is_some() => module,
                // The other items of the root are the API of the store.
                _ => "store",
            };
            // The order of the layers already forbids the opposite direction.
            let joins_engines = file[0] == "rows" && used == "log";
            if joins_engines || rank(used) > Some(own) {
                found.insert(format!(
                    "{} uses crate::{}",
                    file.join("::"),
                    path.join("::")
                ));
            }
        }
    }
    found
}

#[test]
fn persistence_keeps_its_layers_and_its_engines_apart() {
    let found = forbidden_persistence_imports(&production_sources("state/persistence/src"));
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn forbidden_imports_in_persistence_are_found() {
    let planted = [
        ("log", "use crate::rows::Table;"),
        ("rows", "use crate::log::Shared;"),
        ("common", "use crate::Store;"),
        ("storage", "use super::super::postgres::Postgres;"),
    ];
    for (layer, code) in planted {
        let sources = Sources::from([(vec![layer.into(), "planted".into()], tokens(code))]);
        assert_eq!(forbidden_persistence_imports(&sources).len(), 1, "{code}");
    }
}

/// A crate of [`LAYERED_CRATES`].
struct Layered {
    page: String,
    sources: Sources,
    /// The top-level module of each item that the crate's root re-exports.
    exported_from: BTreeMap<String, String>,
}

/// The use of a top-level module by a file outside it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Import {
    file: Path,
    module: String,
}

impl Layered {
    fn read(directory: &str) -> Self {
        let source_directory = format!("{directory}/src");
        let all_sources = sources_in(&source_directory);
        let exports = paths_in(&all_sources, &Path::new()).into_iter();
        let exported_from = exports
            .filter(|path| path.len() > 1)
            .map(|path| (path[path.len() - 1].clone(), path[0].clone()));

        Self {
            page: read(root().join(directory).join("ARCHITECTURE.md")),
            sources: production_sources(&source_directory),
            exported_from: exported_from.collect(),
        }
    }

    fn top_level_modules(&self) -> BTreeSet<&String> {
        self.sources.keys().map(|file| &file[0]).collect()
    }

    /// Returns the imports between the top-level modules. An item that the root defines itself
    /// belongs to the module `crate`, which is above every layer.
    fn imports(&self) -> BTreeSet<Import> {
        let modules = self.top_level_modules();
        let mut imports = BTreeSet::new();
        for file in self.sources.keys() {
            for path in paths_in(&self.sources, file) {
                let module = modules.get(&path[0]).copied();
                let module = module.or(self.exported_from.get(&path[0]));
                let module = module.map_or("crate", |name| name).to_owned();
                if module != file[0] {
                    let file = file.clone();
                    imports.insert(Import { file, module });
                }
            }
        }
        imports
    }

    /// Returns the differences between the code, its page and the limits.
    fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        let layers = layers_in(section(&self.page, "Modules"));
        let rank = |module: &String| layers.iter().position(|layer| layer.contains(module));

        let modules = self.top_level_modules();
        if modules.len() > TOP_LEVEL_MODULES_MAX {
            problems.push(format!("there are {} top-level modules", modules.len()));
        }
        let unplaced = modules.iter().filter(|module| rank(module).is_none());
        problems.extend(unplaced.map(|module| format!("{module} is in no layer")));

        let imports = self.imports();
        let is_upward = |import: &&Import| {
            rank(&import.module).is_none() || rank(&import.module) > rank(&import.file[0])
        };
        let upward: Vec<_> = imports.iter().filter(is_upward).collect();
        if upward.len() * 100 > imports.len() * UPWARD_PERCENT_MAX {
            let (upward, all) = (upward.len(), imports.len());
            problems.push(format!("{upward} of {all} imports run upward"));
        }

        problems.extend(self.problems_of_list(&upward));
        problems
    }

    /// Compares the upward imports with the page's list. Each of its items has the form
    /// "`file` uses `module`: reason", and may name several files, folders or modules.
    fn problems_of_list(&self, upward: &[&Import]) -> Vec<String> {
        let mut problems = Vec::new();
        let mut unlisted = upward.to_vec();
        for item in section(&self.page, "Upward imports").split("\n- ").skip(1) {
            let statement = item.split_once(": ").map(|(statement, _reason)| statement);
            let Some((users, used)) = statement.and_then(|text| text.split_once(" use")) else {
                problems.push(format!("this item lacks an import or a reason: {item}"));
                continue;
            };

            for from in names_in(users) {
                let folder: Path = from.split('/').map(String::from).collect();
                for to in names_in(used) {
                    let is_meant =
                        |import: &&Import| import.file.starts_with(&folder) && import.module == to;
                    if !upward.iter().any(is_meant) {
                        problems.push(format!("{from} has no upward import of {to}"));
                    }
                    unlisted.retain(|import| !is_meant(import));
                }
            }
        }

        for Import { file, module } in unlisted {
            problems.push(format!("{} imports {module} upward", file.join("/")));
        }
        problems
    }
}

#[test]
fn layered_crates_import_upward_only_as_their_pages_list() {
    for directory in LAYERED_CRATES {
        let problems = Layered::read(directory).problems();
        assert!(problems.is_empty(), "{directory}: {problems:#?}");
    }
}

#[test]
fn every_departure_from_the_layers_of_a_crate_is_found() {
    let assert_found = |expected: &str, plant: &dyn Fn(&mut Layered)| {
        let mut layered = Layered::read("runtime/core");
        plant(&mut layered);
        let problems = layered.problems().join("\n");
        assert!(problems.contains(expected), "{expected}: {problems}");
    };
    let add_file = |layered: &mut Layered, file: &str, code: &str| {
        let file = file.split('/').map(String::from).collect();
        layered.sources.insert(file, tokens(code));
    };

    for code in ["use crate::system::System;", "use crate::System;"] {
        assert_found("mailbox/planted imports system upward", &|layered| {
            add_file(layered, "mailbox/planted", code);
        });
    }
    assert_found("planted is in no layer", &|layered| {
        add_file(layered, "planted", "");
    });
    assert_found("top-level modules", &|layered| {
        for number in 0..TOP_LEVEL_MODULES_MAX {
            add_file(layered, &format!("planted{number}"), "");
        }
    });
    assert_found("imports run upward", &|layered| {
        for number in 0..100 {
            add_file(layered, &format!("actor/p{number}"), "use crate::System;");
        }
    });

    let add_item = |layered: &mut Layered, item: &str| {
        let heading = "\n## Upward imports\n";
        layered.page = layered
            .page
            .replace(heading, &format!("{heading}\n- {item}\n"));
    };
    assert_found("base has no upward import of actor", &|layered| {
        add_item(layered, "`base` uses `actor`: a reason.");
    });
    assert_found("lacks an import or a reason", &|layered| {
        add_item(layered, "`actor` uses `system`.");
    });
}
