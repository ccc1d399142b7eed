//! Helpers that validate JSON against a JSON schema.

#![allow(dead_code, reason = "each test takes what it needs")]

use jsonschema::Validator;
use serde_json::Value;

/// Parses `text` as a JSON schema, and returns its validator. Panics if the schema itself is
/// invalid.
pub(crate) fn load_schema(text: &str) -> Validator {
    let schema: Value = serde_json::from_str(text).expect("JSON");
    jsonschema::draft202012::meta::validate(&schema).expect("the schema is a schema");
    jsonschema::draft202012::new(&schema).expect("a schema")
}

/// Validates `json` against `schema`, and returns one line for each error.
pub(crate) fn schema_errors(schema: &Validator, json: &Value) -> Vec<String> {
    schema.iter_errors(json).map(|error| format!("{}: {error}", error.instance_path())).collect()
}

/// Parses `text` as JSON, and asserts that it matches `schema`.
pub(crate) fn parse_and_validate(schema: &Validator, text: &str) -> Value {
    let json = serde_json::from_str(text).expect("JSON");
    assert_eq!(schema_errors(schema, &json), [""; 0]);
    json
}
