//! Checks the documentation against the repository: links, code blocks, modules and features.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

/// The start of a link from rustdoc to a file of the repository.
const REPOSITORY: &str = "https://github.com/treewarden/treewarden/blob/main/";

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

pub(crate) fn read(path: impl AsRef<Path>) -> String {
    let path = path.as_ref();
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The crates that are published, as folders below the root: they have a readme of their own.
pub(crate) fn crates() -> Vec<String> {
    let manifest = read(root().join("Cargo.toml"));
    let (_, members) = manifest.split_once("members = [").unwrap();
    let members = members.split(']').next().unwrap();
    let members = members.split('"').skip(1).step_by(2);
    members
        .filter(|folder| {
            !["examples", "tests"]
                .iter()
                .any(|ours| folder.starts_with(ours))
        })
        .map(str::to_owned)
        .collect()
}

/// Returns the Markdown files in `directory` and its subdirectories.
fn markdown_files(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(markdown_files(&path));
        } else if path.extension().is_some_and(|is| is == "md") {
            files.push(path);
        }
    }
    files
}

/// Returns the paths of the book's pages, relative to `docs/` and with forward slashes.
fn book_pages() -> Vec<String> {
    let docs = root().join("docs");
    let relative = |page: &PathBuf| {
        page.strip_prefix(&docs)
            .unwrap()
            .display()
            .to_string()
            .replace('\\', "/")
    };
    markdown_files(&docs).iter().map(relative).collect()
}

/// Text outside of code blocks.
fn prose(page: &str) -> String {
    let mut is_code = false;
    let lines = page.lines().filter(|line| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Returns the anchors of a page's headings, as GitHub derives them.
fn anchors(page: &str) -> BTreeSet<String> {
    let titles = prose(page);
    let titles = titles
        .lines()
        .filter(|line| line.starts_with('#'))
        .map(|line| {
            let title = line.trim_start_matches('#').trim().to_lowercase();
            let kept = title
                .chars()
                .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
            kept.map(|c| if c == ' ' { '-' } else { c }).collect()
        });
    titles.collect()
}

#[test]
fn every_link_leads_to_a_file_and_a_heading_that_exist() {
    let mut pages = vec![
        root().join("README.md"),
        root().join("CONTRIBUTING.md"),
        root().join("CHANGELOG.md"),
        root().join("benches/README.md"),
        root().join("examples/README.md"),
        root().join("tests/app/README.md"),
        root().join("tests/released/README.md"),
        root().join("tests/released/FORMATS.md"),
    ];
    for folder in crates() {
        let folder = root().join(folder);
        // The links of a template resolve only in a generated project.
        let files = markdown_files(&folder).into_iter();
        pages.extend(files.filter(|file| !file.starts_with(folder.join("template"))));
    }
    pages.extend(markdown_files(&root().join("tests/guarantees")));
    pages.extend(markdown_files(&root().join("docs")));
    let mut dead = Vec::new();
    for page in &pages {
        let text = prose(&read(page));
        for link in text.split("](").skip(1).chain(text.split("]: ").skip(1)) {
            let link = link.split([')', '\n']).next().unwrap();
            let (base, link) = match link.strip_prefix(REPOSITORY) {
                Some(path) => (root(), path),
                None => (page.parent().unwrap().to_owned(), link),
            };
            // Pages that rustdoc includes can also link to items.
            if link.contains("://") || !link.contains(['.', '/', '#']) || link.contains("::") {
                continue;
            }
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => page.clone(),
                file => base.join(file),
            };
            let is_there =
                target.exists() && (anchor.is_empty() || anchors(&read(&target)).contains(anchor));
            if !is_there {
                dead.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(dead.is_empty(), "{dead:#?}");
}

/// Returns each Rust block of a page as its preceding line, its info string and its code.
fn rust_blocks(page: &str) -> Vec<(&str, &str, Vec<&str>)> {
    let mut blocks = Vec::new();
    let mut lines = page.lines().map(str::trim);
    let mut previous = "";
    while let Some(line) = lines.next() {
        if let Some(info) = line.strip_prefix("```") {
            let code = lines.by_ref().take_while(|line| *line != "```").collect();
            if info.starts_with("rust") {
                blocks.push((previous, info, code));
            }
        }
        previous = line;
    }
    blocks
}

#[test]
fn every_excerpt_in_the_book_matches_its_source_file() {
    let mut excerpts = 0;
    let mut stale = Vec::new();
    let mut pages = markdown_files(&root().join("docs"));
    pages.push(root().join("README.md"));
    for page in pages {
        for (marker, _, code) in rust_blocks(&read(&page)) {
            let Some(file) = marker.strip_prefix("<!-- from: ") else {
                continue;
            };
            let file = file.trim_end_matches(" -->");
            let source = read(root().join(file));
            let source: Vec<_> = source.lines().map(str::trim).collect();
            excerpts += 1;
            if !source.windows(code.len()).any(|lines| lines == code) {
                stale.push(format!("{}: {file}", page.display()));
            }
        }
    }
    assert!(excerpts > 0, "no excerpt was found");
    assert!(
        stale.is_empty(),
        "blocks differ from their files: {stale:#?}"
    );
}

#[test]
fn every_rust_block_in_the_book_is_compiled() {
    let doctests = read(root().join("tests/book/src/lib.rs"));
    let mut unchecked = Vec::new();
    for page in book_pages() {
        let has_doctests = doctests.contains(&format!("\"{page}\""));
        for (marker, info, code) in rust_blocks(&read(root().join("docs").join(&page))) {
            let is_doctest = has_doctests && !info.contains("ignore");
            if !is_doctest && !marker.starts_with("<!-- from: ") {
                unchecked.push(format!("{page}: {:?}", code.first()));
            }
        }
    }
    assert!(
        unchecked.is_empty(),
        "neither doctests nor excerpts (see CONTRIBUTING.md): {unchecked:#?}"
    );
}

#[test]
fn every_page_is_in_the_table_of_contents() {
    let docs = root().join("docs");
    let summary = read(docs.join("SUMMARY.md"));
    let mut missing = book_pages();
    missing.retain(|page| page != "SUMMARY.md" && !summary.contains(&format!("({page})")));
    assert!(missing.is_empty(), "not in SUMMARY.md: {missing:#?}");
}

#[test]
fn the_map_has_every_module_of_every_crate() {
    let mut wrong = Vec::new();
    for folder in crates() {
        let page = format!("{folder}/ARCHITECTURE.md");
        let map = read(root().join(&page));
        let Some((_, section)) = map.split_once("\n## Modules\n") else {
            wrong.push(format!("{page}: there is no section `## Modules`"));
            continue;
        };
        let section = section.split("\n## ").next().unwrap();
        let rows = section.lines().filter(|line| line.starts_with("| `"));
        for named in
            rows.flat_map(|row| row.split('|').nth(1).unwrap().split('`').skip(1).step_by(2))
        {
            let module = root().join(&folder).join("src").join(named);
            if !module.is_dir() && !module.with_extension("rs").is_file() {
                wrong.push(format!("{page}: there is no {named}"));
            }
        }
        for entry in fs::read_dir(root().join(&folder).join("src")).unwrap() {
            let path = entry.unwrap().path();
            let module = path.file_stem().unwrap().to_string_lossy().into_owned();
            let is_named = ["lib", "main"].contains(&&*module)
                || module.ends_with("tests")
                || section.contains(&format!("`{module}`"))
                || section.contains(&format!("`{module}/`"));
            if !is_named {
                wrong.push(format!("{page}: {module} is not in it"));
            }
        }
    }
    wrong.sort();
    wrong.dedup();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn every_feature_of_a_crate_is_in_its_documentation() {
    let mut missing = Vec::new();
    // The features of the facade have a page in the book, which another test checks.
    for folder in crates().into_iter().filter(|folder| folder != "treewarden") {
        let manifest = read(root().join(&folder).join("Cargo.toml"));
        let Some((_, features)) = manifest.split_once("\n[features]\n") else {
            continue;
        };
        let source = read(root().join(&folder).join("src/lib.rs"));
        let docs: String = source
            .lines()
            .filter(|line| line.starts_with("//!"))
            .collect();
        for line in features.lines().take_while(|line| !line.starts_with('[')) {
            let Some((feature, _)) = line.split_once(" = ") else {
                continue;
            };
            if feature != "default"
                && !line.starts_with('#')
                && !docs.contains(&format!("`{feature}`"))
            {
                missing.push(format!("{folder}: {feature}"));
            }
        }
    }
    assert!(
        missing.is_empty(),
        "not in the first lines of `lib.rs`: {missing:#?}"
    );
}

#[test]
fn the_reference_lists_each_cargo_feature_with_those_that_it_includes() {
    let manifest = include_str!("../../../treewarden/Cargo.toml");
    let page = include_str!("../../../docs/reference/features.md");
    // Indented lines continue the list of one feature.
    let section = manifest
        .split_once("[features]")
        .unwrap()
        .1
        .replace("\n    ", " ");
    let lines = section.split("\n[").next().unwrap().lines();
    let features: Vec<_> = lines.filter_map(|line| line.split_once(" = ")).collect();
    let rows: Vec<_> = page.lines().filter(|row| row.starts_with("| `")).collect();
    assert_eq!(rows.len(), features.len());
    for (name, enables) in features {
        let start = format!("| `{name}` |");
        let row = rows.iter().find(|row| row.starts_with(&start));
        let includes = row.expect(name).rsplit('|').nth(1).unwrap();
        let listed: Vec<_> = includes.split('`').skip(1).step_by(2).collect();
        let enabled = enables.split('"').skip(1).step_by(2);
        let enabled: Vec<_> = enabled
            .filter(|feature| !feature.contains([':', '/']))
            .collect();
        assert_eq!(listed, enabled, "{name}");
    }
}

/// Returns the words of the text that are in backticks.
fn code_spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the names of the features of a published crate.
fn features_of(package: &str) -> BTreeSet<String> {
    let manifest = crates()
        .into_iter()
        .map(|folder| read(root().join(folder).join("Cargo.toml")))
        .map(|text| text.parse::<toml::Table>().unwrap())
        .find(|manifest| manifest["package"]["name"].as_str() == Some(package))
        .expect(package);
    let features = manifest["features"].as_table().unwrap();
    features.keys().cloned().collect()
}

#[test]
fn the_table_of_feature_labels_names_existing_features() {
    let source = read(root().join("treewarden/src/lib.rs"));
    let (_, section) = source.split_once("//! # Feature labels").unwrap();
    let rows: Vec<_> = section
        .lines()
        .filter_map(|line| line.strip_prefix("//! |"))
        .filter(|row| row.starts_with(" `"))
        .collect();
    assert!(!rows.is_empty());
    let facade = features_of("treewarden");
    for row in rows {
        let cells: Vec<_> = row.split('|').collect();
        let inner: BTreeSet<_> = code_spans(cells[0])
            .flat_map(|module| features_of(&format!("treewarden-{module}")))
            .collect();
        for label in code_spans(cells[1]) {
            assert!(inner.contains(label), "no label {label}:{row}");
        }
        for name in code_spans(cells[2]) {
            match name.strip_suffix('-') {
                Some(prefix) => {
                    for label in code_spans(cells[1]) {
                        let name = format!("{prefix}-{label}");
                        assert!(facade.contains(&name), "no feature {name}:{row}");
                    }
                }
                None => assert!(facade.contains(name), "no feature {name}:{row}"),
            }
        }
    }
}
