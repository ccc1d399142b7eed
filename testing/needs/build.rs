//! Looks for the tools, and has cargo look again when that could give another answer. Only tests
//! depend on this crate, so nothing else is compiled again then.

#[path = "src/tools.rs"]
mod tools;

use std::env;

fn main() {
    let mut missing = Vec::new();
    for tool in tools::ALL {
        println!("cargo::rerun-if-env-changed={}", tool.variable);
        if env::var_os(tool.variable).is_some_and(|value| value == "require") {
            continue;
        }
        println!("cargo::rerun-if-env-changed=PATH");
        if !tool.is_there() {
            missing.push(tool.name);
            for folder in tool.folders() {
                println!("cargo::rerun-if-changed={}", folder.display());
            }
        }
    }
    println!("cargo::rustc-env=MISSING_TOOLS={}", missing.join(" "));
}
