//! Derives the schemas of our formats from the types, and compares them with the files in
//! `reports/schema`. `SNAPSHOTS=overwrite` rewrites the files. Only tests compile `schemars`.
//!
//! A schema describes what any release has written. So a field with `#[serde(default)]` is
//! optional, unless `schemars(!default)` says that every release wrote it. Doc comments become
//! descriptions.

mod remote;

use std::path::Path;

use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};
use snapbox::data::DataFormat;
use snapbox::{Data, assert_data_eq};

pub(crate) use self::remote::{Failure, Limits, Names, Policy};
use crate::{audit, class, compare, exploration, model};

/// Pattern of a rule for flaky tests.
pub(crate) const FLAKY: &str = "^(all-or-nothing|proportional|at-least [1-9][0-9]*)$";

/// Pattern of a time in UTC, to the second.
pub(crate) const UTC_SECOND: &str = r"^-?\d{4,6}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$";

/// Description of the field `schema`, which every format has.
const VERSION: &str = "Name and version of this schema. Within a version fields may be added, so a \
                       reader should ignore those that it does not know. None is removed, renamed \
                       or changes its meaning.";

#[test]
fn the_files_follow_from_the_types() {
    check::<model::Report>(&model::schema_id());
    check::<class::Class>(class::SCHEMA);
    check::<audit::Audit>(audit::SCHEMA);
    check::<exploration::Exploration>(exploration::SCHEMA);
    check::<compare::Comparison>(compare::SCHEMA);
    check::<class::compare::Classes>(class::compare::SCHEMA);
}

/// Compares the schema of `T` with the file of the format `id`, such as `lab-report/1`.
fn check<T: JsonSchema>(id: &str) {
    let name = format!("{}.schema.json", id.trim_start_matches("lab-").replace('/', "-"));
    let mut schema = SchemaSettings::draft2020_12()
        .for_serialize()
        .with_transform(RecursiveTransform(constrain_fields))
        .with_transform(RecursiveTransform(constrain_number))
        .with_transform(RecursiveTransform(reword))
        .into_generator()
        .into_root_schema_for::<T>();
    schema.insert("$id".to_owned(), json!(name));
    schema.insert("title".to_owned(), json!(id));
    *schema.pointer_mut("/properties/schema").unwrap() =
        json!({ "description": VERSION, "const": id });

    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("schema").join(name);
    let derived = serde_json::to_string_pretty(&schema).unwrap() + "\n";
    assert_data_eq!(derived, Data::read_from(&file, Some(DataFormat::Text)).raw());
}

/// Forbids unknown fields, and makes those with a default optional.
fn constrain_fields(schema: &mut Schema) {
    let always_written = schema.get("required").and_then(Value::as_array).cloned();
    let mut required = always_written.unwrap_or_default();
    let Some(Value::Object(fields)) = schema.get_mut("properties") else { return };
    for (name, field) in fields {
        if !required.contains(&json!(name)) {
            forbid_null(field);
        } else if field.get("default").is_some() {
            required.retain(|other| other != name);
        }
    }
    schema.insert("required".to_owned(), json!(required));
    schema.insert("additionalProperties".to_owned(), json!(false));
}

/// Corrects the schema of a field that is left out when it is `None`.
fn forbid_null(field: &mut Value) {
    for key in ["type", "anyOf"] {
        if let Some(Value::Array(choices)) = field.get_mut(key) {
            choices.retain(|choice| choice != "null" && choice["type"] != "null");
        }
    }
    if let Some(Value::String(text)) = field.get_mut("description") {
        *text = text.replace("`None`", "absent");
    }
}

/// Forbids negative numbers, and drops formats such as `uint64`, which are not in the standard.
fn constrain_number(schema: &mut Schema) {
    let format = schema.get("format").and_then(Value::as_str);
    if format.is_some_and(|format| format == "double" || format.starts_with("uint")) {
        schema.remove("format");
        schema.ensure_object().entry("minimum").or_insert(json!(0));
    }
}

/// Turns a doc comment into one line for a reader of JSON.
fn reword(schema: &mut Schema) {
    if let Some(Value::String(text)) = schema.get_mut("description") {
        let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        *text = line.replace("`None`", "`null`").replace("[`", "`").replace("`]", "`");
    }
}
