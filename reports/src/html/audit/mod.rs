//! Renders an audit of the test suites as an HTML page. For each lab, the page shows how reliably
//! each suite detects each known bug, and the results of each solution. It also shows which bugs
//! each test catches.
//!
//! | module | contents |
//! | --- | --- |
//! | `head` | the page header |
//! | `matrix` | the table of detection rates for a lab's bugs and suites |
//! | `bug` | template data for a faulty solution |
//! | `variant` | template data for a correct solution |
//! | `worth` | the bugs that each test catches |
//! | `rerun` | the command that audits one solution again |

mod bug;
mod head;
mod matrix;
mod rerun;
mod variant;
mod worth;

use serde::Serialize;

use super::bundle::{self, Bundle};
use super::head::{Footer, Header};
use crate::audit::{Audit, Bug, Variant};
use crate::plain_text::sanitize_line;
use crate::units::plural;
use bug::BugView;
use matrix::Matrix;
use variant::VariantView;
use worth::CatchesView;

/// Data for the template `audit.html`.
#[derive(Serialize)]
struct AuditPage {
    title: String,
    head: Header,
    labs: Vec<LabView>,
    worths: CatchesView,
    written: Footer,
    bundle: Bundle,
}

/// Template data for one lab. It includes the faulty and the correct solutions on which the lab's
/// suites were run.
#[derive(Serialize)]
struct LabView {
    name: String,
    summary: String,
    matrix: Option<Matrix>,
    bugs: Vec<BugView>,
    variants: Vec<VariantView>,
}

/// Renders the audit as an HTML page.
pub fn render(audit: &Audit) -> String {
    let head = head::audit_header(audit);
    let page = AuditPage {
        title: head.title(),
        head,
        labs: audit.labs().into_iter().map(|name| lab_view(name, audit)).collect(),
        worths: CatchesView::from_audit(audit),
        written: Footer::new(&audit.tool, &audit.schema),
        bundle: Bundle::from_assets(&bundle::AUDIT_ASSETS),
    };
    super::render_template("audit.html", page)
}

fn lab_view(name: &str, audit: &Audit) -> LabView {
    let bugs: Vec<&Bug> = audit.bugs.iter().filter(|bug| bug.about.lab == name).collect();
    let variants: Vec<&Variant> =
        audit.variants.iter().filter(|variant| variant.about.lab == name).collect();
    let totals = [(bugs.len(), "bug"), (variants.len(), "correct variant")];
    let nonzero_totals = totals.into_iter().filter(|(total, _)| *total > 0);
    let summary: Vec<String> =
        nonzero_totals.map(|(total, noun)| plural(total as u64, noun)).collect();
    LabView {
        name: sanitize_line(name),
        summary: summary.join(", "),
        matrix: Matrix::from_bugs(&bugs, audit),
        bugs: bugs.into_iter().map(|bug| BugView::from_bug(bug, audit)).collect(),
        variants: variants
            .into_iter()
            .map(|variant| VariantView::from_variant(variant, audit))
            .collect(),
    }
}
