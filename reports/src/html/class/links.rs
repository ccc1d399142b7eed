//! Links from the page of a class to reports and to students' files. They need no server.

use std::ffi::OsStr;
use std::fmt::Write;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use serde::Serialize;

use crate::account::words;
use crate::class::Row;
use crate::score::Score;

/// Endings of files that a browser shows as text or saves. It may run scripts in any other file.
const INERT: [&str; 16] = [
    "7z", "csv", "diff", "go", "gz", "java", "md", "patch", "py", "rar", "rs", "tar", "tgz",
    "toml", "txt", "zip",
];

/// A name, which is a link if there is something to open.
#[derive(Serialize)]
pub(super) struct Link {
    name: String,
    /// The URL. It is percent-encoded, so the template need not escape it.
    url: Option<String>,
    /// The test that it leads to.
    test: Option<String>,
    note: String,
}

/// Makes the links of a page.
#[derive(Default)]
pub(super) struct Links {
    /// The real path of the page's folder. Without it, each row is taken to have a page, and no
    /// other file is linked.
    folder: Option<PathBuf>,
    /// Whether a symbolic link leads to the folder, so that a browser gets `..` wrong.
    is_linked: bool,
}

impl Links {
    pub(super) fn from_folder(folder: &Path) -> Self {
        Self {
            folder: folder.canonicalize().ok(),
            is_linked: folder.ancestors().any(Path::is_symlink),
        }
    }

    /// A link to the instructor's report on `row`. A row that was graded without `--html` has only
    /// a text.
    pub(super) fn row(&self, row: &Row, note: &str) -> Link {
        let owner = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
        let [page, text] = ["html", "txt"].map(|ending| format!("{}/report.{ending}", row.reports));
        let url = match self.folder {
            Some(_) => self.report_url(&page).or_else(|| self.report_url(&text)),
            None => Some(encoded(Path::new(&page))),
        };
        Link::new(&format!("{}{owner}", row.id), url, note)
    }

    /// A link to the report on `row`, with its points as the note.
    pub(super) fn scored_row(&self, row: &Row) -> Link {
        let Score { points, of } = row.score;
        let provisionally = if row.provisional.is_some() { "provisionally " } else { "" };
        self.row(row, &format!("{provisionally}{points} of {of}"))
    }

    /// A link to a report of ours, if it exists. `report` is relative to the page's folder.
    pub(super) fn report(&self, report: &str) -> Option<Link> {
        Some(Link::new("report", Some(self.report_url(report)?), ""))
    }

    /// `title`, as a link if there is a `report`.
    pub(super) fn titled_report(&self, title: &str, report: Option<&str>) -> Link {
        Link::new(title, report.and_then(|report| self.report_url(report)), "")
    }

    fn report_url(&self, report: &str) -> Option<String> {
        self.folder.as_ref()?.join(report).is_file().then(|| encoded(Path::new(report)))
    }

    /// A link to a student's work in `path`, if it exists.
    pub(super) fn work(&self, path: &str) -> Option<Link> {
        Some(self.named("files", Path::new(path))).filter(|link| link.url.is_some())
    }

    /// A file or folder of the student of `row`, without the start that their paths share.
    pub(super) fn file(&self, path: &str, row: &Row) -> Link {
        let path = Path::new(path);
        let mut starts = path.ancestors().skip(1);
        let start = starts.find(|start| Path::new(&row.path).starts_with(start));
        let name = start.and_then(|start| path.strip_prefix(start).ok()).unwrap_or(path);
        self.named(&name.to_string_lossy(), path)
    }

    /// `name`, as a link if `path` exists. A file that a browser might run is not opened: the link
    /// leads to its folder.
    fn named(&self, name: &str, path: &Path) -> Link {
        let (Some(folder), Ok(mut real)) = (&self.folder, path.canonicalize()) else {
            return Link::new(name, None, "");
        };
        let ending = real.extension().map(OsStr::to_ascii_lowercase).unwrap_or_default();
        let is_opened = real.is_dir() || real.is_file() && INERT.iter().any(|one| ending == *one);
        if !is_opened {
            real.pop();
        }
        let slash = if real.is_dir() && real.parent().is_some() { "/" } else { "" };
        let note = if is_opened { "" } else { "(opens its folder)" };
        Link::new(name, Some(self.url(folder, &real) + slash), note)
    }

    /// The URL of `target` on a page in `folder`. It is relative if they can be moved together.
    fn url(&self, folder: &Path, target: &Path) -> String {
        let shared = folder.iter().zip(target).take_while(|(ours, theirs)| ours == theirs).count();
        let up = folder.iter().count() - shared;
        if up > 0 && (self.is_linked || shared == 1) {
            return format!("file://{}", encoded(target));
        }
        let up = std::iter::repeat_n(Component::ParentDir, up);
        let steps = up.chain(target.components().skip(shared));
        encoded(&steps.fold(PathBuf::from("."), |path, step| path.join(step)))
    }
}

impl Link {
    fn new(name: &str, url: Option<String>, note: &str) -> Self {
        Self { name: words(name), url, test: None, note: words(note) }
    }

    /// The link to the place of `test` in the report.
    pub(super) fn at_test(self, test: &str) -> Self {
        Self { test: Some(words(test)), ..self }
    }
}

/// Percent-encodes `path` by its bytes, which need not be UTF-8.
fn encoded(path: &Path) -> String {
    let mut url = String::new();
    for &byte in path.as_os_str().as_bytes() {
        if byte.is_ascii_alphanumeric() || b"/-._".contains(&byte) {
            url.push(byte.into());
        } else {
            // Writing to a string cannot fail.
            let _ = write!(url, "%{byte:02X}");
        }
    }
    url
}
