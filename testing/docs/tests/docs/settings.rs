//! The keys of `grader.toml`, from the structs that read it, and from the help of the flags that
//! they are named after. Also those of `lab.toml`.

use std::collections::BTreeMap;
use std::fs;
use std::mem::take;

use reports::format::Format;

use crate::files::root;

const HEAD: &str = "| key | flag | what it says |\n| --- | --- | --- |\n";

/// A field of a struct.
#[derive(Debug)]
struct Field {
    key: String,
    kind: String,
    words: String,
    has_default: bool,
}

/// A table of the keys at the top of the file, and one for each table in it.
pub(crate) fn describe() -> String {
    let sources =
        ["grader/src/settings.rs", "grader/src/settings/tables.rs", "backends/go/src/settings.rs"];
    let source = sources.map(|file| fs::read_to_string(root().join(file)).expect("the source"));
    let source = source.concat().replace("pub(crate) ", "pub ");
    let structs = structs(&source);
    let mut top = HEAD.to_owned();
    let mut tables = Vec::new();
    // The path of the file is no key in it.
    for field in structs["Settings"].iter().filter(|field| field.kind != "Option<File>") {
        let kind = field.kind.trim_start_matches("BTreeMap<String, ").trim_end_matches('>');
        let command = if field.key == "class" { "class" } else { "run" };
        match structs.get(kind).filter(|_| kind != "Settings") {
            Some(inner) if !inner.is_empty() => {
                let of_each = if kind == field.kind { "" } else { ".ID" };
                let rows: String = inner.iter().map(|field| row(field, command)).collect();
                let Field { key, words, .. } = field;
                tables.push(format!("\n### `[{key}{of_each}]`\n\n{words}\n\n{HEAD}{rows}"));
            }
            _ if kind == "ReportFiles" => top.extend(reports::format::ALL.iter().map(format_row)),
            _ => top += &row(field, command),
        }
    }
    top + &tables.concat()
}

/// The table of all keys of `lab.toml`.
pub(crate) fn describe_lab() -> String {
    let source = fs::read_to_string(root().join("grader/src/lab/mod.rs")).expect("the source");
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
                key: key.replace('_', "-"),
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

/// A key's row. Where its documentation leads to a flag, the flag's help stands there.
fn row(Field { key, words, .. }: &Field, command: &str) -> String {
    let flag = words.strip_prefix("See `--").and_then(|words| words.split_once('`'));
    let Some((flag, more)) = flag else { return format!("| `{key}` | | {words} |\n") };
    let page = root().join(format!("grader/tests/fixtures/help-{command}.txt"));
    let page = fs::read_to_string(page).expect("a page of help");
    let (flag, help) = help(&page, &format!("--{flag}"));
    let more = more.trim_end_matches('.');
    format!("| `{key}` | `{}` | {help}{more} |\n", flag.replace('|', "\\|"))
}

/// The row of the key that a format of reports has.
fn format_row(&Format { name, .. }: &Format) -> String {
    let more =
        if name == "json" { "; in a settings file, `-` is a file like any other" } else { "" };
    let words = format!("See `--{name}`{more}.");
    row(&Field { key: name.to_owned(), kind: String::new(), words, has_default: true }, "run")
}

/// How a flag is written on a page of help, and what the page says about it.
fn help<'a>(page: &'a str, flag: &str) -> (&'a str, String) {
    let mut lines = page.lines().map(str::trim);
    let written = lines.find_map(|line| {
        let written = &line[line.find(flag).filter(|_| line.starts_with('-'))?..];
        (written.split(' ').next() == Some(flag)).then_some(written)
    });
    let mut help = String::new();
    let is_over = |line: &str| line.starts_with("[env") || line.starts_with("--");
    for line in lines.take_while(|line| !is_over(line)).filter(|line| !line.is_empty()) {
        let is_listed = line == "Possible values:" || line.starts_with("- ");
        help += if is_listed { "<br>" } else { " " };
        help += line;
    }
    (written.unwrap_or_else(|| panic!("there is no help for {flag}")), help.trim().to_owned())
}
