//! {{ title }}.
//!
//! Replace every `todo!()` with your code. A test that reaches a `todo!()` is reported as "not
//! implemented", with the source location. Start by reading the documentation of the modules.

// Delete this `allow` attribute when you have finished the lab.
#![allow(unused_variables, reason = "unfinished")]

{% for module in modules %}
pub mod {{ module }};
{% endfor %}

/// Registers the parts of the labs that this package implements. The grader calls this function to
/// find your code.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("{{ name }}")
        // Each call registers one part of a lab.
{% for call in calls %}
        {{ call }}
{% endfor %}
}
