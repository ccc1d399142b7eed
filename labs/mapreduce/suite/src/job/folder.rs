//! Creates the temporary folders of a job.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use protocol::{KEPT_FOLDER, RUN_MARKER};
use tempfile::TempDir;

/// Maximum length in bytes of the path of the system's temporary folder. With the job's folder name
/// and the socket name appended, the path must still fit Linux's limit of 107 bytes for the path of
/// a Unix-domain socket.
const MAX_TEMP_PATH_BYTES: usize = 90;

/// The two temporary folders of a job.
pub(super) struct JobFolders {
    /// The folder with the inputs, the socket and the submission's files. It outlives the job, so
    /// that the grader can keep its files after a failure.
    pub(super) files: PathBuf,
    /// The folder for marker files, through which the test and the job's processes signal each
    /// other. For example, one such file says that the coordinator is ready.
    pub(super) markers: TempDir,
}

impl JobFolders {
    /// Creates the folders. If the test has run another job before, removes the files of that job,
    /// whose processes must have exited.
    pub(super) fn create() -> io::Result<Self> {
        let temp = env::temp_dir();
        let is_short = temp.as_os_str().len() <= MAX_TEMP_PATH_BYTES;
        let parent = if is_short { &temp } else { Path::new("/tmp") };
        let markers = tempfile::Builder::new().prefix("mr-").tempdir_in(parent)?;
        if !is_short || env::var_os(RUN_MARKER).is_none() {
            // The grader will not delete any files in this case. Put the job's files into
            // `markers`, which is deleted when the job is dropped.
            return Ok(Self { files: markers.path().to_owned(), markers });
        }
        let files = temp.join(KEPT_FOLDER);
        if files.exists() {
            // Move the old folder instead of deleting it, because it may have read-only subfolders.
            fs::rename(&files, markers.path().join("previous-job"))?;
        }
        fs::create_dir(&files)?;
        Ok(Self { files, markers })
    }
}
