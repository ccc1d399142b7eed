//! Implements `mapreduce bench`, which compares the speed of a distributed job with the sequential
//! runner.
//!
//! Each measurement runs this program as a subprocess on the same input files. The two variants
//! alternate, so that other load on the machine affects both equally.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;

use super::cli::BenchArgs;
use super::exit::{CommandError, Result};

pub(crate) fn bench(args: BenchArgs) -> Result {
    let folder = tempfile::tempdir().map_err(CommandError::failed)?;
    let files = write_inputs(folder.path(), &args).map_err(CommandError::failed)?;
    let workers = args.workers.to_string();
    let (mut sequential_times, mut run_times) = (Vec::new(), Vec::new());
    for _ in 0..args.rounds {
        sequential_times.push(time_subcommand(
            &["sequential", "--app", "wc"],
            &folder.path().join("a"),
            &files,
        )?);
        let run_args = ["run", "--app", "wc", "--workers", &workers];
        run_times.push(time_subcommand(&run_args, &folder.path().join("b"), &files)?);
    }
    if sorted_output_lines(&folder.path().join("a"))?
        != sorted_output_lines(&folder.path().join("b"))?
    {
        return Err(CommandError::failed(
            "`mapreduce sequential` and `mapreduce run` produced different output",
        ));
    }
    let ratios =
        sequential_times.iter().zip(&run_times).map(|(a, b)| a.as_secs_f64() / b.as_secs_f64());
    let seconds = run_times.iter().map(Duration::as_secs_f64);
    println!(
        "{}",
        json!({
            "mr_wc_vs_sequential": median(ratios.collect()),
            "mr_wc_mb_s": f64::from(args.megabytes) / median(seconds.collect()),
        })
    );
    Ok(())
}

/// Writes generated books of equal length to `folder`, and returns their paths. Also creates the
/// two output folders.
fn write_inputs(folder: &Path, args: &BenchArgs) -> std::io::Result<Vec<PathBuf>> {
    fs::create_dir(folder.join("a"))?;
    fs::create_dir(folder.join("b"))?;
    let bytes = args.megabytes as usize * 1_000_000 / usize::from(args.files);
    let write = |seed: u16| {
        let file = folder.join(format!("book-{seed}.txt"));
        fs::write(&file, inputs::book(seed.into(), bytes))?;
        Ok(file)
    };
    (0..args.files).map(write).collect()
}

/// Runs this program with the arguments `args`, and returns the elapsed wall-clock time.
fn time_subcommand(args: &[&str], output: &Path, files: &[PathBuf]) -> Result<Duration> {
    let program = std::env::current_exe().map_err(CommandError::failed)?;
    let mut command = Command::new(program);
    command.args(args).arg("--output").arg(output).args(files);
    let start = Instant::now();
    let status = command.status().map_err(CommandError::failed)?;
    let elapsed = start.elapsed();
    if status.success() {
        Ok(elapsed)
    } else {
        Err(CommandError::failed(format!(
            "`mapreduce` failed with the arguments {args:?} ({status})"
        )))
    }
}

/// Returns the sorted lines of all output files in `folder`.
fn sorted_output_lines(folder: &Path) -> Result<Vec<String>> {
    let read = || {
        let mut lines = Vec::new();
        for entry in fs::read_dir(folder)? {
            lines.extend(fs::read_to_string(entry?.path())?.lines().map(str::to_owned));
        }
        lines.sort();
        Ok::<_, std::io::Error>(lines)
    };
    read().map_err(CommandError::failed)
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    let middle = values.len() / 2;
    if values.len() % 2 == 1 {
        values[middle]
    } else {
        f64::midpoint(values[middle - 1], values[middle])
    }
}
