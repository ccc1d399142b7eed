//! Checks a page for accessibility violations with axe-core.

use serde_json::Value;

/// An asynchronous `WebDriver` script that runs axe-core and passes the violations to its callback.
pub(crate) const RUN_SCRIPT: &str = "const done = arguments[arguments.length - 1]; \
     axe.run(document, {resultTypes: ['violations']}) \
        .then(results => done(results.violations), error => done(String(error)));";

/// The impact levels at which an accessibility violation is reported.
const SERIOUS_IMPACTS: [&str; 2] = ["serious", "critical"];

/// Returns a description of each serious violation in the result of [`RUN_SCRIPT`]. A description
/// contains the rule, its help text and the affected elements.
pub(crate) fn serious_violations(answer: &Value) -> Vec<String> {
    let Some(violations) = answer.as_array() else { return vec![format!("axe failed: {answer}")] };
    let is_serious = |violation: &&Value| {
        violation["impact"].as_str().is_none_or(|impact| SERIOUS_IMPACTS.contains(&impact))
    };
    violations.iter().filter(is_serious).map(describe_violation).collect()
}

fn describe_violation(violation: &Value) -> String {
    let nodes = violation["nodes"].as_array().into_iter().flatten();
    let nodes: Vec<String> =
        nodes.map(|node| format!("\n  {} {}", node["html"], node["failureSummary"])).collect();
    format!("{}: {}{}", violation["id"], violation["help"], nodes.concat())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn accessibility_check_reports_only_serious_violations_and_axe_errors() {
        let answer = json!([
            {
                "id": "color-contrast",
                "impact": "serious",
                "help": "contrast",
                "nodes": [{"html": "<p>"}],
            },
            {"id": "region", "impact": "moderate", "help": "landmarks", "nodes": []},
        ]);
        let serious = serious_violations(&answer);
        assert_eq!(serious.len(), 1);
        assert!(serious[0].starts_with("\"color-contrast\""), "{serious:?}");
        assert_eq!(super::serious_violations(&json!("no axe")), ["axe failed: \"no axe\""]);
    }
}
