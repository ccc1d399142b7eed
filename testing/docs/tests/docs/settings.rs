//! Generates the tables that document the keys of `grader.toml` and `lab.toml`, from the source of
//! the structs that those files are parsed into. Also generates the table of the limits of a run.

use std::collections::BTreeMap;
use std::fs;
use std::mem::take;

use protocol::limits;

use crate::files::repository_root;

const TABLE_HEADER: &str = "| key | description |\n| --- | --- |\n";

/// A struct field that corresponds to a key in a settings file.
#[derive(Clone, Debug)]
struct Field {
    key: String,
    type_name: String,
    description: String,
    has_default: bool,
}

/// Returns the documentation of `grader.toml`: one Markdown table for the top-level keys, and one
/// for each TOML table.
pub(crate) fn describe_settings() -> String {
    let sources = [
        "grader/core/src/settings.rs",
        "grader/core/src/settings/tables.rs",
        "grader/core/src/settings/download.rs",
        "grader/go/src/settings.rs",
    ];
    let source =
        sources.map(|file| fs::read_to_string(repository_root().join(file)).expect("the source"));
    let source = source.concat().replace("pub(crate) ", "pub ");
    let mut structs = parse_structs(&source);
    structs.insert("Limits", limits::NAMES.iter().copied().map(flag_key).collect());
    for table in ["SuiteSettings", "TestSettings"] {
        structs.insert(table, [&structs["Limits"][..], &structs[table]].concat());
    }
    let mut top_level_fields = Vec::new();
    let mut tables = Vec::new();
    // Skip the field that stores the path of the settings file, because it is not a key in the
    // file.
    for field in structs["Settings"].iter().filter(|field| field.type_name != "Option<File>") {
        let kind = field.type_name.trim_start_matches("BTreeMap<String, ").trim_end_matches('>');
        let command = if field.key == "class" { "class" } else { "run" };
        match structs.get(kind).filter(|_| kind != "Settings") {
            Some(inner) if !inner.is_empty() => {
                let id_suffix = if kind == field.type_name { "" } else { ".ID" };
                let table = markdown_table(inner, command);
                let Field { key, description, .. } = field;
                tables.push(format!("\n### `[{key}{id_suffix}]`\n\n{description}\n\n{table}"));
            }
            _ if kind == "ReportFiles" => {
                top_level_fields
                    .extend(reports::format::ALL.iter().map(|format| flag_key(format.name)));
            }
            _ => top_level_fields.push(field.clone()),
        }
    }
    markdown_table(&top_level_fields, "run") + &tables.concat()
}

/// Returns a Markdown table of the limits of a run.
pub(crate) fn describe_limits() -> String {
    let mut table = "| flag | effect | default |\n| --- | --- | --- |\n".to_owned();
    table.extend(limits::ALL.iter().map(|limit| {
        let default = limit.text(limits::DEFAULTS).unwrap_or_else(|| "no limit".to_owned());
        format!("| `--{}` | {}. | {default} |\n", limit.name, limit.summary)
    }));
    table
}

/// Returns a Markdown table of all keys of `lab.toml`.
pub(crate) fn describe_lab() -> String {
    let source = fs::read_to_string(repository_root().join("grader/core/src/lab/mod.rs"))
        .expect("the source");
    let source = source.replace("pub(crate) ", "pub ");
    let structs = parse_structs(&source);
    let mut rows = vec!["| key | required | description |\n| --- | --- | --- |\n".to_owned()];
    for (name, table) in [("Lab", ""), ("Starter", "starter.")] {
        for Field { key, description, has_default, .. } in &structs[name] {
            let required = if *has_default { "no" } else { "yes" };
            rows.push(format!("| `{table}{key}` | {required} | {description} |\n"));
        }
    }
    rows.concat()
}

/// Returns the fields of each struct in `source`, by struct name. `source` must be formatted by
/// rustfmt.
fn parse_structs(source: &str) -> BTreeMap<&str, Vec<Field>> {
    let mut structs = BTreeMap::new();
    let mut name = "";
    let (mut doc_lines, mut is_key, mut has_default) = (Vec::new(), true, false);
    for line in source.lines() {
        if let Some(rest) = line.strip_prefix("pub struct ") {
            name = rest.split([' ', '(']).next().unwrap_or_default();
            structs.insert(name, Vec::new());
            doc_lines.clear();
        } else if let Some(text) = line.strip_prefix("    /// ") {
            doc_lines.push(text);
        } else if line == "    #[serde(skip)]" && name != "Settings" {
            is_key = false;
        } else if line.starts_with("    #[serde(default") {
            has_default = true;
        } else if let Some(field) = line.strip_prefix("    pub ")
            && let Some((key, kind)) =
                field.strip_suffix(',').and_then(|field| field.split_once(": "))
        {
            let field = Field {
                key: if key == "x86_64" { key.to_owned() } else { key.replace('_', "-") },
                type_name: kind.to_owned(),
                description: take(&mut doc_lines).join(" "),
                has_default: take(&mut has_default) || kind.starts_with("Option<"),
            };
            if std::mem::replace(&mut is_key, true) {
                structs.get_mut(name).expect("it began").push(field);
            }
        }
    }
    structs
}

/// Returns a Markdown table of `fields`. Keys whose description only refers to a flag of `command`
/// share a row, because the help of that command explains them.
fn markdown_table(fields: &[Field], command: &str) -> String {
    let help = repository_root().join(format!("grader/tests/fixtures/help-{command}.txt"));
    let help = fs::read_to_string(help).expect("a page of help");
    let mut flags_by_remark: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut others = Vec::new();
    for Field { key, description, .. } in fields {
        let flag = format!("--{key}");
        if let Some(remark) = description.strip_prefix(&format!("See `{flag}`")) {
            assert!(help.split_whitespace().any(|word| word == flag), "no help for {flag}");
            flags_by_remark.entry(remark).or_default().push(key);
        } else {
            others.push(format!("| `{key}` | {description} |\n"));
        }
    }
    let flags = flags_by_remark.iter().map(|(remark, keys)| {
        format!("| `{}` | See `grader help {command}`{remark} |\n", keys.join("`, `"))
    });
    std::iter::once(TABLE_HEADER.to_owned()).chain(flags).chain(others).collect()
}

/// Returns the settings key that corresponds to the flag `--name`.
fn flag_key(name: &str) -> Field {
    let description = format!("See `--{name}`.");
    Field { key: name.to_owned(), type_name: String::new(), description, has_default: true }
}
