//! Detects which external tools are missing, and tells cargo to rerun this script if the result
//! could change. Only tests depend on this crate, so a rerun recompiles nothing else.

#[path = "src/tools.rs"]
mod tools;

use std::env;

fn main() {
    let mut missing = Vec::new();
    for tool in tools::ALL {
        println!("cargo::rerun-if-env-changed={}", tool.env_variable);
        if env::var_os(tool.env_variable).is_some_and(|value| value == "require") {
            continue;
        }
        println!("cargo::rerun-if-env-changed=PATH");
        if !tool.is_available() {
            missing.push(tool.name);
            for folder in tool.folders_to_watch() {
                println!("cargo::rerun-if-changed={}", folder.display());
            }
        }
    }
    println!("cargo::rustc-env=MISSING_TOOLS={}", missing.join(" "));
}
