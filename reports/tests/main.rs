//! Integration tests of the report formats. The tests share one binary, so that they are linked
//! only once. Tests that need a browser or an external parser are in `browser/` and `readers.rs`.

mod audit;
mod audits;
mod ci_warnings;
mod class;
mod classes;
mod compare;
mod deductions;
mod exploration;
mod fixtures;
mod formats;
mod gradescope;
mod harmless;
mod html;
mod iterations;
mod json;
mod merge;
mod narrowed_logs;
mod old_reports;
mod properties;
mod schemas;
mod score;
mod screen;
mod sessions;
mod tally;
mod terminal;
mod timeline;
mod trace;
mod traces;
mod writer;
