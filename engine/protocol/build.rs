//! Fails the build with a clear message if the target is not Linux. Most crates of the toolkit
//! depend on this crate, so this script runs before they can fail with pages of errors.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if std::env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system != "linux") {
        println!(
            "cargo::error=the labs run only on Linux. On macOS or Windows, use the dev container \
             of the starter package. See the README.md in that package for instructions"
        );
    }
}
