//! Builds the links from a class's overview page to reports and student files. The links work
//! without a web server.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};
use serde::Serialize;

use crate::class::Row;
use crate::plain_text::sanitize_line;
use crate::score::Score;

/// File extensions that are safe to link to, because a browser only shows such a file as text or
/// downloads it. A browser might run scripts in any other kind of file.
const SAFE_EXTENSIONS: [&str; 16] = [
    "7z", "csv", "diff", "go", "gz", "java", "md", "patch", "py", "rar", "rs", "tar", "tgz",
    "toml", "txt", "zip",
];

/// The ASCII characters that are percent-encoded in the path of a URL.
const ESCAPED_BYTES: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_');

/// A label that is rendered as a hyperlink if it has a URL, and as plain text otherwise.
#[derive(Serialize)]
pub(super) struct Link {
    name: String,
    /// The target URL. It is percent-encoded, so the template does not need to escape it.
    url: Option<String>,
    /// ID of the test to jump to in the linked report. The template appends it as the URL fragment.
    test: Option<String>,
    note: String,
}

/// Builds the links for a class's overview page.
#[derive(Default)]
pub(super) struct LinkBuilder {
    /// The canonical path of the folder that contains the page. If `None`, every submission is
    /// assumed to have an HTML report, and no other files are linked.
    folder: Option<PathBuf>,
    /// Whether the path to the page's folder contains a symlink. In that case, a browser would
    /// resolve `..` incorrectly.
    has_symlink: bool,
}

impl LinkBuilder {
    pub(super) fn from_folder(folder: &Path) -> Self {
        Self {
            folder: folder.canonicalize().ok(),
            has_symlink: folder.ancestors().any(Path::is_symlink),
        }
    }

    /// Returns a link to the instructor's report for the submission in `row`. Falls back to the
    /// text report if the submission was graded without `--html`.
    pub(super) fn row_link(&self, row: &Row, note: &str) -> Link {
        let owner = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
        let [page, text] =
            ["html", "txt"].map(|extension| format!("{}/report.{extension}", row.reports));
        let url = match self.folder {
            Some(_) => self.report_url(&page).or_else(|| self.report_url(&text)),
            None => Some(percent_encode(Path::new(&page))),
        };
        Link::new(&format!("{}{owner}", row.id), url, note)
    }

    /// Returns a link to the report for the submission in `row`, with the points as the link's
    /// note.
    pub(super) fn scored_row_link(&self, row: &Row) -> Link {
        let Score { points, of } = row.score;
        let provisionally = if row.provisional.is_some() { "provisionally " } else { "" };
        self.row_link(row, &format!("{provisionally}{points} of {of}"))
    }

    /// Returns a link to a generated report, or `None` if the file does not exist. The path
    /// `report` is relative to the page's folder.
    pub(super) fn report_link(&self, report: &str) -> Option<Link> {
        Some(Link::new("report", Some(self.report_url(report)?), ""))
    }

    /// Returns a link to `report` with the label `title`. The link has no URL if the report is
    /// missing.
    pub(super) fn titled_report_link(&self, title: &str, report: Option<&str>) -> Link {
        Link::new(title, report.and_then(|report| self.report_url(report)), "")
    }

    fn report_url(&self, report: &str) -> Option<String> {
        self.folder.as_ref()?.join(report).is_file().then(|| percent_encode(Path::new(report)))
    }

    /// Returns a link to a student's files at `path`, or `None` if the path does not exist.
    pub(super) fn work_link(&self, path: &str) -> Option<Link> {
        Some(self.path_link("files", Path::new(path))).filter(|link| link.url.is_some())
    }

    /// Returns a link to a student's file or folder. The label is `path` without the prefix that it
    /// shares with the submission's path.
    pub(super) fn file_link(&self, path: &str, row: &Row) -> Link {
        let path = Path::new(path);
        let mut ancestors = path.ancestors().skip(1);
        let common_prefix = ancestors.find(|ancestor| Path::new(&row.path).starts_with(ancestor));
        let name = common_prefix.and_then(|prefix| path.strip_prefix(prefix).ok()).unwrap_or(path);
        self.path_link(&name.to_string_lossy(), path)
    }

    /// Returns a link to `path` with the label `name`. The link has no URL if `path` does not
    /// exist. If a browser might run the file, the link points to the file's folder instead.
    fn path_link(&self, name: &str, path: &Path) -> Link {
        let (Some(folder), Ok(mut target)) = (&self.folder, path.canonicalize()) else {
            return Link::new(name, None, "");
        };
        let extension = target.extension().map_or_default(OsStr::to_ascii_lowercase);
        let is_safe_to_open = target.is_dir()
            || target.is_file() && SAFE_EXTENSIONS.iter().any(|safe| extension == *safe);
        if !is_safe_to_open {
            target.pop();
        }
        let slash = if target.is_dir() && target.parent().is_some() { "/" } else { "" };
        let note = if is_safe_to_open { "" } else { "(the link opens the file's folder)" };
        Link::new(name, Some(self.url_from_folder(folder, &target) + slash), note)
    }

    /// Returns the URL of `target` for a page in `folder`. The URL is usually relative, so that the
    /// page and the target can be moved together.
    ///
    /// If `target` is outside `folder`, the URL is absolute in two cases: `has_symlink` is set, or
    /// the two paths share only the root directory.
    fn url_from_folder(&self, folder: &Path, target: &Path) -> String {
        let common_len = folder.iter().zip(target).take_while(|(a, b)| a == b).count();
        let levels_up = folder.iter().count() - common_len;
        if levels_up > 0 && (self.has_symlink || common_len == 1) {
            return format!("file://{}", percent_encode(target));
        }
        let parent_dirs = std::iter::repeat_n(Component::ParentDir, levels_up);
        let steps = parent_dirs.chain(target.components().skip(common_len));
        percent_encode(&steps.fold(PathBuf::from("."), |path, step| path.join(step)))
    }
}

impl Link {
    fn new(name: &str, url: Option<String>, note: &str) -> Self {
        Self { name: sanitize_line(name), url, test: None, note: sanitize_line(note) }
    }

    /// Makes the link jump to the section for `test` in the linked report.
    pub(super) fn at_test(self, test: &str) -> Self {
        Self { test: Some(sanitize_line(test)), ..self }
    }
}

/// Percent-encodes the bytes of `path`, which do not have to be valid UTF-8.
fn percent_encode(path: &Path) -> String {
    percent_encoding::percent_encode(path.as_os_str().as_bytes(), ESCAPED_BYTES).to_string()
}
