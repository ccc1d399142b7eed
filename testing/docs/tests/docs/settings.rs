//! The keys of `grader.toml`, from the structs that read it. Also those of `lab.toml`.

use std::collections::BTreeMap;
use std::fs;
use std::mem::take;

use reports::format::Format;

use crate::files::root;

const HEAD: &str = "| key | what it says |\n| --- | --- |\n";

/// A field of a struct.
#[derive(Clone, Debug)]
struct Field {
    key: String,
    kind: String,
    words: String,
    has_default: bool,
}

/// A table of the keys at the top of the file, and one for each table in it.
pub(crate) fn describe() -> String {
    let sources = [
        "grader/core/src/settings.rs",
        "grader/core/src/settings/tables.rs",
        "grader/core/src/settings/download.rs",
        "backends/go/src/settings.rs",
    ];
    let source = sources.map(|file| fs::read_to_string(root().join(file)).expect("the source"));
    let source = source.concat().replace("pub(crate) ", "pub ");
    let structs = structs(&source);
    let mut top = Vec::new();
    let mut tables = Vec::new();
    // The path of the file is no key in it.
    for field in structs["Settings"].iter().filter(|field| field.kind != "Option<File>") {
        let kind = field.kind.trim_start_matches("BTreeMap<String, ").trim_end_matches('>');
        let command = if field.key == "class" { "class" } else { "run" };
        match structs.get(kind).filter(|_| kind != "Settings") {
            Some(inner) if !inner.is_empty() => {
                let of_each = if kind == field.kind { "" } else { ".ID" };
                let table = table(inner, command);
                let Field { key, words, .. } = field;
                tables.push(format!("\n### `[{key}{of_each}]`\n\n{words}\n\n{table}"));
            }
            _ if kind == "ReportFiles" => top.extend(reports::format::ALL.iter().map(format_key)),
            _ => top.push(field.clone()),
        }
    }
    table(&top, "run") + &tables.concat()
}

/// The table of all keys of `lab.toml`.
pub(crate) fn describe_lab() -> String {
    let source = fs::read_to_string(root().join("grader/core/src/lab/mod.rs")).expect("the source");
    let source = source.replace("pub(crate) ", "pub ");
    let structs = structs(&source);
    let mut rows = vec!["| key | required | what it says |\n| --- | --- | --- |\n".to_owned()];
    for (name, table) in [("Lab", ""), ("Starter", "starter.")] {
        for Field { key, words, has_default, .. } in &structs[name] {
            let required = if *has_default { "no" } else { "yes" };
            rows.push(format!("| `{table}{key}` | {required} | {words} |\n"));
        }
    }
    rows.concat()
}

/// The fields of each struct in a source that rustfmt has formatted.
fn structs(source: &str) -> BTreeMap<&str, Vec<Field>> {
    let mut structs = BTreeMap::new();
    let mut name = "";
    let (mut words, mut is_key, mut has_default) = (Vec::new(), true, false);
    for line in source.lines() {
        if let Some(rest) = line.strip_prefix("pub struct ") {
            name = rest.split([' ', '(']).next().unwrap_or_default();
            structs.insert(name, Vec::new());
            words.clear();
        } else if let Some(text) = line.strip_prefix("    /// ") {
            words.push(text);
        } else if line == "    #[serde(skip)]" && name != "Settings" {
            is_key = false;
        } else if line.starts_with("    #[serde(default") {
            has_default = true;
        } else if let Some(field) = line.strip_prefix("    pub ")
            && let Some((key, kind)) = field.strip_suffix(',').and_then(|it| it.split_once(": "))
        {
            let field = Field {
                key: if key == "x86_64" { key.to_owned() } else { key.replace('_', "-") },
                kind: kind.to_owned(),
                words: take(&mut words).join(" "),
                has_default: take(&mut has_default) || kind.starts_with("Option<"),
            };
            if std::mem::replace(&mut is_key, true) {
                structs.get_mut(name).expect("it began").push(field);
            }
        }
    }
    structs
}

/// The table of `fields`. Keys that only refer to their flag of `command` share a row, since its
/// help explains them.
fn table(fields: &[Field], command: &str) -> String {
    let help = root().join(format!("grader/tests/fixtures/help-{command}.txt"));
    let help = fs::read_to_string(help).expect("a page of help");
    let mut flags_by_remark: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut others = Vec::new();
    for Field { key, words, .. } in fields {
        let flag = format!("--{key}");
        if let Some(remark) = words.strip_prefix(&format!("See `{flag}`")) {
            assert!(help.split_whitespace().any(|word| word == flag), "no help for {flag}");
            flags_by_remark.entry(remark).or_default().push(key);
        } else {
            others.push(format!("| `{key}` | {words} |\n"));
        }
    }
    let flags = flags_by_remark.iter().map(|(remark, keys)| {
        format!("| `{}` | See `grader help {command}`{remark} |\n", keys.join("`, `"))
    });
    std::iter::once(HEAD.to_owned()).chain(flags).chain(others).collect()
}

/// The key that a format of reports has.
fn format_key(&Format { name, .. }: &Format) -> Field {
    let words = format!("See `--{name}`.");
    Field { key: name.to_owned(), kind: String::new(), words, has_default: true }
}
