//! `grader audit`.

use std::time::{Duration, Instant};

use protocol::Clock;
use reports::audit::{self, Audit};
use reports::units::{plural, rounded};

use crate::audit::all::Findings;
use crate::audit::auditor::EntryAuditor;
use crate::audit::earlier;
use crate::audit::outputs::Outputs;
use crate::audit::packages::{AnyEntry, Packages};
use crate::audit::plan::AuditPlan;
use crate::build::artifacts::Artifacts;
use crate::build::prebuilt::BuildFor;
use crate::build::rust::RustBuilder;
use crate::cli::AuditArgs;
use crate::cli::values::Seed;
use crate::exit::{self, AUDIT_FAILED, PASSED, Result};
use crate::plan::{Base, embedded};
use crate::session::about;
use crate::signals::Interrupt;
use crate::workers::environment::{Builder, Environment};

/// Makes a package of each entry, builds it, runs it, explores it if that is wanted, and sums up.
pub(crate) fn audit(args: AuditArgs, base: &Base) -> Result<u8> {
    let start = Instant::now();
    let no_run = args.no_run;
    let mut plan = AuditPlan::new(args, &base.settings)?;
    let earlier = earlier::read(&mut plan)?;
    let outputs = Outputs::open(plan.json.as_ref(), plan.html.as_ref())?;
    let toolkit = base.toolkit()?;
    let mut packages = Packages::make(&plan, &toolkit)?;
    let names: Vec<_> = packages.entries.iter().map(AnyEntry::key).collect();
    earlier.keep_open(&plan, &mut packages.entries)?;
    let entries = &packages.entries;
    let interrupt = Interrupt::listen()?;

    let settings = packages.settings(&base.settings.build, &toolkit)?;
    let breakable = packages.breakable(&toolkit);
    let artifacts =
        Artifacts::new(BuildFor::Submissions(&breakable), &toolkit, &settings, &interrupt);
    artifacts.node_side().map_err(|stop| packages.blame(stop))?;
    let builder = RustBuilder::quiet(&artifacts, base);
    let catalogue = builder.suites()?;
    packages.check(&catalogue)?;
    if no_run {
        return Ok(PASSED);
    }
    let environment = Environment { base, builder: Builder::Rust(builder), interrupt: &interrupt };
    let logs = packages.folder().join("logs");
    let auditor = EntryAuditor { plan: &plan, environment, catalogue: &catalogue, logs: &logs };

    if !entries.is_empty() {
        auditor.prove()?;
    }
    outputs.screen().print(&heading(&plan, entries))?;
    let mut findings = auditor.try_all(entries);
    auditor.explore_all(entries, &mut findings)?;
    let trouble = findings.trouble;
    let is_cut = findings.bugs.len() + findings.variants.len() < entries.len();
    findings.add(earlier, &names);
    let found = summary(&auditor, is_cut, findings, start.elapsed());
    publish(&found, &outputs)?;
    let code = trouble.unwrap_or_else(|| code(&plan, &found));
    Ok(interrupt.signal().map_or(code, exit::interrupted))
}

/// Prints an audit, and writes it to where it is wanted.
fn publish(found: &Audit, outputs: &Outputs) -> Result<()> {
    let screen = outputs.screen();
    let shown = screen.print(&format!("\n{}", screen.render_audit(found)));
    outputs.write(found)?;
    shown
}

/// The line that says what is about to be done. It names the seed, so that the seed is known
/// whatever happens.
fn heading(plan: &AuditPlan, entries: &[AnyEntry]) -> String {
    let bugs = entries.iter().filter(|entry| matches!(entry, AnyEntry::Bug(_))).count();
    let variants = entries.len() - bugs;
    let most = if plan.exhaustive { "" } else { "at most " };
    format!(
        "{}, {most}{} of each suite; {}, {} of each suite; seed {}\n",
        plural(bugs as u64, "bug"),
        plural(plan.count, "iteration"),
        plural(variants as u64, "correct variant"),
        plural(plan.variants_count, "iteration"),
        Seed(plan.seed),
    )
}

/// The findings as a report, after `wall` of the audit; `is_cut` says that some are missing.
fn summary(auditor: &EntryAuditor<'_>, is_cut: bool, findings: Findings, wall: Duration) -> Audit {
    let (plan, Findings { bugs, variants, .. }) = (auditor.plan, findings);
    Audit {
        schema: audit::SCHEMA.to_owned(),
        tool: about::tool(),
        toolkit: embedded::name(),
        seed: reports::Seed(plan.seed),
        clock: Clock::Sim,
        count: plan.count,
        exhaustive: plan.exhaustive,
        real_count: plan.real_count,
        variants_count: plan.variants_count,
        interrupted: is_cut,
        wall_s: rounded(wall.as_secs_f64(), 3),
        tests: audit::worths(&bugs, |lab| {
            let lab = plan.labs.each().find(|known| known.name == lab);
            lab.map_or(plan.count, |lab| auditor.count(lab, plan.count))
        }),
        bugs,
        variants,
    }
}

/// The exit code that an audit deserves. Whoever joins the parts of one judges them.
fn code(plan: &AuditPlan, found: &Audit) -> u8 {
    let good = found.lapses().next().is_none() && found.false_alarms().next().is_none();
    if good || plan.is_part { PASSED } else { AUDIT_FAILED }
}
