//! Writes a class's grades for the platforms that import them.

use std::fs;

use classroom::export::Gradebook;
use reports::class::{self, Class};
use reports::units::plural;

use super::folders::ReportFolders;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::terminal::{self, Screen};

/// Writes the file of each of `wanted`, and brings those that are there up to date. The summary
/// keeps the assignment that was chosen, since the next gradebook has grades in it.
pub(crate) fn write(
    wanted: &[Gradebook],
    class: &mut Class,
    folders: &ReportFolders,
) -> Result<()> {
    for gradebook in Gradebook::ALL {
        let file = folders.folder().join(gradebook.file());
        let export = match gradebook.export(class) {
            export if wanted.contains(&gradebook) => export?,
            _ if !file.is_file() => continue,
            Ok(export) => export,
            Err(why) => {
                // It may have grades that are no longer true.
                let old = file.with_extension("csv.old");
                fs::rename(&file, &old).map_err(|error| {
                    Stop::new(WRITE_FAILED, format!("cannot rename {}: {error}", file.display()))
                })?;
                terminal::warn(&format!("{} is out of date and was renamed: {why}", old.display()));
                continue;
            }
        };
        folders.write_summary(gradebook.file(), &export.text)?;
        export.warnings.iter().for_each(|warning| terminal::warn(warning));
        let scaled = export.scaled.map(|(of, to)| format!(", scaled from {of} points to its {to}"));
        Screen::Stdout.print(&format!(
            "{} to import in {}, in the column `{}`{}\n",
            plural(export.grades, "grade"),
            file.display(),
            export.column,
            scaled.unwrap_or_default(),
        ))?;
        if gradebook == Gradebook::Canvas {
            class.assignment.get_or_insert(export.column);
            folders.write_summary(class::FILE, &class.to_json())?;
        }
    }
    Ok(())
}
