//! Bundles the inline styles and scripts of a page, with a Content Security Policy that blocks all
//! other styles and scripts.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Serialize;
use sha2::{Digest, Sha256};

/// The style sheets and scripts of one kind of page. Styles are in cascade order, and scripts are
/// in dependency order.
pub(super) struct Assets {
    styles: &'static [&'static str],
    scripts: &'static [&'static str],
}

/// Styles and scripts for the pages that show a report or a single run.
pub(super) const RUN_ASSETS: Assets = Assets {
    styles: &[
        include_str!("../../assets/vendor/uplot/uPlot.min.css"),
        include_str!("../../assets/page.css"),
        include_str!("../../assets/timeline.css"),
    ],
    scripts: &[
        include_str!("../../assets/vendor/uplot/uPlot.iife.min.js"),
        include_str!("../../assets/payload.js"),
        include_str!("../../assets/theme.js"),
        include_str!("../../assets/copy.js"),
        include_str!("../../assets/items.js"),
        include_str!("../../assets/timeline/data.js"),
        include_str!("../../assets/timeline/calls.js"),
        include_str!("../../assets/timeline/words.js"),
        include_str!("../../assets/timeline/draw.js"),
        include_str!("../../assets/timeline/operations.js"),
        include_str!("../../assets/timeline/risk.js"),
        include_str!("../../assets/timeline/citations.js"),
        include_str!("../../assets/timeline/search.js"),
        include_str!("../../assets/timeline/logs.js"),
        include_str!("../../assets/timeline/view.js"),
        include_str!("../../assets/timeline/controls.js"),
        include_str!("../../assets/timeline/pointers.js"),
        include_str!("../../assets/timeline/list.js"),
        include_str!("../../assets/timeline/panel.js"),
        include_str!("../../assets/timeline/mount.js"),
        include_str!("../../assets/charts.js"),
        include_str!("../../assets/runs.js"),
        include_str!("../../assets/page.js"),
    ],
};

/// Styles and scripts for audit pages, which have no charts or timelines.
pub(super) const AUDIT_ASSETS: Assets = Assets {
    styles: &[include_str!("../../assets/page.css"), include_str!("../../assets/audit.css")],
    scripts: &[
        include_str!("../../assets/payload.js"),
        include_str!("../../assets/theme.js"),
        include_str!("../../assets/copy.js"),
        include_str!("../../assets/items.js"),
        include_str!("../../assets/audit.js"),
    ],
};

/// Styles and scripts for class pages. These pages are also readable with scripts disabled.
pub(super) const CLASS_ASSETS: Assets = Assets {
    styles: &[include_str!("../../assets/page.css"), include_str!("../../assets/class.css")],
    scripts: &[
        include_str!("../../assets/payload.js"),
        include_str!("../../assets/theme.js"),
        include_str!("../../assets/copy.js"),
        include_str!("../../assets/items.js"),
        include_str!("../../assets/answers.js"),
        include_str!("../../assets/class.js"),
    ],
};

/// The concatenated styles and scripts that are embedded in a page.
#[derive(Debug, Serialize)]
pub(super) struct Bundle {
    style: String,
    script: String,
    /// The Content Security Policy. It allows only the bundled style, the bundled script and
    /// embedded images.
    policy: String,
}

impl Bundle {
    pub(super) fn from_assets(assets: &Assets) -> Self {
        let style = assets.styles.join("\n");
        // The scripts are concatenated into one script, so later scripts can use the top-level
        // names of earlier scripts.
        let script = assets.scripts.join("\n");
        let policy = format!(
            "default-src 'none'; style-src '{}'; script-src '{}'; img-src data:; base-uri 'none'; \
             form-action 'none'",
            csp_hash(&style),
            csp_hash(&script)
        );
        Self { style, script, policy }
    }
}

/// Returns the hash of an inline style or script, in the format that a Content Security Policy
/// uses.
fn csp_hash(text: &str) -> String {
    format!("sha256-{}", BASE64_STANDARD.encode(Sha256::digest(text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inlined_css_and_javascript_contain_no_closing_style_or_script_tag() {
        for assets in [RUN_ASSETS, AUDIT_ASSETS, CLASS_ASSETS] {
            let Bundle { style, script, .. } = Bundle::from_assets(&assets);
            assert!(!style.to_lowercase().contains("</style"));
            assert!(!script.to_lowercase().contains("</script") && !script.contains("<!--"));
        }
    }
}
