//! Derives the JSON schemas of the report formats from the Rust types, and compares them with the
//! files in `reports/schema`. Set `SNAPSHOTS=overwrite` to rewrite the files. `schemars` is
//! compiled only for tests.
//!
//! A schema must accept the files of every release. A field with `#[serde(default)]` is therefore
//! optional, unless `schemars(!default)` declares that every release wrote the field. Doc comments
//! become the descriptions in the schema.

mod remote;

use std::path::Path;

use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};
use snapbox::data::DataFormat;
use snapbox::{Data, assert_data_eq};

pub(crate) use self::remote::{Failure, Limits, Names, Policy, StoredHint, WarningKind};
use crate::{audit, class, compare, exploration, model};

/// Regular expression for the serialized form of the scoring rule for flaky tests.
pub(crate) const FLAKY_RULE_PATTERN: &str = "^(all-or-nothing|proportional|at-least [1-9][0-9]*)$";

/// Regular expression for a UTC timestamp with a precision of one second.
pub(crate) const UTC_TIMESTAMP_PATTERN: &str = r"^-?\d{4,6}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$";

/// The schema of a [`jiff::Timestamp`], which schemars does not provide.
#[derive(schemars::JsonSchema)]
#[schemars(inline, transparent, description = "", extend("format" = "date-time"))]
pub(crate) struct DateTime(#[expect(dead_code, reason = "only the type is used")] String);

/// Description of the `schema` field, which every JSON format contains.
const SCHEMA_FIELD_DESCRIPTION: &str = "Name and version of this schema. New fields may be added \
    within a version, so programs should ignore unknown fields. Existing fields are never removed \
    or renamed, and keep their meaning.";

#[test]
fn json_schema_files_match_the_rust_types() {
    assert_matches_file::<model::Report>(&model::schema_id());
    assert_matches_file::<class::Class>(class::SCHEMA);
    assert_matches_file::<audit::Audit>(audit::SCHEMA);
    assert_matches_file::<exploration::Exploration>(exploration::SCHEMA);
    assert_matches_file::<compare::Comparison>(compare::SCHEMA);
    assert_matches_file::<class::compare::Classes>(class::compare::SCHEMA);
}

/// Asserts that the schema derived from `T` equals the stored schema file of the format `id`, such
/// as `lab-report/1`.
fn assert_matches_file<T: JsonSchema>(id: &str) {
    let name = format!("{}.schema.json", id.trim_start_matches("lab-").replace('/', "-"));
    let mut schema = SchemaSettings::draft2020_12()
        .for_serialize()
        .with_transform(RecursiveTransform(constrain_fields))
        .with_transform(RecursiveTransform(constrain_number))
        .with_transform(RecursiveTransform(rewrite_description))
        .into_generator()
        .into_root_schema_for::<T>();
    schema.insert("$id".to_owned(), json!(name));
    schema.insert("title".to_owned(), json!(id));
    *schema.pointer_mut("/properties/schema").unwrap() =
        json!({ "description": SCHEMA_FIELD_DESCRIPTION, "const": id });

    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("schema").join(name);
    let derived = serde_json::to_string_pretty(&schema).unwrap() + "\n";
    assert_data_eq!(derived, Data::read_from(&file, Some(DataFormat::Text)).raw());
}

/// Changes `schema` to forbid unknown fields, and to make fields with a default value optional.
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

/// Removes `null` from the allowed types of a field that is omitted when it is `None`, and updates
/// the field's description to match.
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

/// Changes `schema` to forbid negative numbers. Also removes formats such as `uint64`, which are
/// not part of the JSON Schema standard.
fn constrain_number(schema: &mut Schema) {
    let format = schema.get("format").and_then(Value::as_str);
    if format.is_some_and(|format| format == "double" || format.starts_with("uint")) {
        schema.remove("format");
        schema.ensure_object().entry("minimum").or_insert(json!(0));
    }
}

/// Converts a description from a Rust doc comment to a single line for JSON users. Replaces `None`
/// with `null`, and removes the brackets of links.
fn rewrite_description(schema: &mut Schema) {
    if let Some(Value::String(text)) = schema.get_mut("description") {
        let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        *text = line.replace("`None`", "`null`").replace("[`", "`").replace("`]", "`");
    }
}
