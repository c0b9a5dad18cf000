//! The README shows the programs of `examples`, and those stay short.

use crate::manual::{read, root};

fn example(file: &str) -> String {
    read(root().join("examples").join(file))
}

#[test]
fn examples_of_app_stay_short() {
    assert!(example("counter/src/main.rs").lines().count() <= 40);
    assert!(example("transfers/src/account.rs").lines().count() <= 60);
    let orders = example("orders/src/main.rs");
    let setup = orders.lines().skip_while(|line| !line.starts_with("use "));
    assert!(setup.filter(|line| !line.is_empty()).count() <= 30);
}

#[test]
fn programs_of_the_readme_match_their_examples() {
    let readme = read(root().join("README.md"));
    for file in ["hello/src/main.rs", "counter/src/main.rs"] {
        let example = example(file);
        let code = &example[example.find("\nuse ").unwrap()..];
        assert!(readme.contains(code), "README.md differs from {file}");
    }
}

#[test]
fn index_links_to_every_example() {
    let index = example("README.md");
    let not_examples = ["README.md", "basics"];
    for entry in std::fs::read_dir(root().join("examples")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let is_linked = [")", "/"]
            .iter()
            .any(|end| index.contains(&format!("]({name}{end}")));

        // A run of an example can leave a hidden directory with its data.
        let is_example = !name.starts_with('.') && !not_examples.contains(&name.as_str());
        assert!(is_linked || !is_example, "examples/README.md lacks {name}");
    }
}
