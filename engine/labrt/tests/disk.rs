//! Tests that a file write can be paused partway through. This binary has only one test, because
//! the `Disk` hook applies to the whole process.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "it is about these")]

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread;

use labrt::disk::{self, Disk, Held};

/// Inode of the file whose next write is paused, or 0 if there is no such file.
static INODE_TO_PAUSE: AtomicU64 = AtomicU64::new(0);

/// A `Disk` that pauses one write after three bytes. It notifies the test through the sender, and
/// continues when the receiver gets a reply.
struct PausingDisk(Arc<Mutex<(Sender<()>, Receiver<()>)>>);

impl Disk for PausingDisk {
    fn holds_up(&self, inode: u64, _bytes: usize) -> Option<Held> {
        INODE_TO_PAUSE.compare_exchange(inode, 0, Ordering::SeqCst, Ordering::SeqCst).ok()?;
        let channels = Arc::clone(&self.0);
        let wait = move || {
            let channels = channels.lock().expect("nobody panics");
            channels.0.send(()).expect("the test waits");
            channels.1.recv().expect("the test answers");
        };
        Some(Held { after: 3, wait: Box::new(wait) })
    }
}

#[test]
fn file_write_can_be_paused_halfway_and_resumed() {
    let (says, held) = channel();
    let (go, goes) = channel();
    disk::set(PausingDisk(Arc::new(Mutex::new((says, goes)))));
    let folder = tempfile::tempdir().expect("a folder");
    let [slow, quick] = ["slow", "quick"].map(|name| folder.path().join(name));
    let mut file = File::create(&slow).expect("created");
    INODE_TO_PAUSE.store(file.metadata().expect("it is there").ino(), Ordering::SeqCst);

    let writer = thread::spawn(move || file.write(b"abcdefg"));
    held.recv().expect("it is held up");
    fs::write(&quick, "other files are not").expect("written");
    assert_eq!(fs::read(&slow).expect("read"), b"abc");
    go.send(()).expect("it waits");
    assert_eq!(writer.join().expect("no panic").expect("written"), 7);
    assert_eq!(fs::read(&slow).expect("read"), b"abcdefg");
}
