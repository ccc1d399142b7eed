//! The code that runs inside the sandbox. Each process tries one operation and prints the result.

use std::ffi::CString;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::Mutex;
use std::thread;

use nix::sched::{CloneFlags, unshare};
use nix::sys::ptrace;
use nix::sys::signal::kill;
use nix::unistd::{Pid, getppid, setsid};
use rustix::process::{DumpableBehavior, set_dumpable_behavior, set_parent_process_death_signal};

/// The result of an attempted operation: the data that it obtained, or the error that stopped it.
type AttemptResult = io::Result<String>;

/// Tries the operation `name` on `target`, and prints whether the operation succeeded or was
/// refused.
pub(crate) fn run_and_print(name: &str, target: &str) -> ExitCode {
    let path = Path::new(target);
    match try_operation(name, path) {
        Ok(output) => println!("could: {output}"),
        Err(error) => println!("refused: {error}"),
    }
    ExitCode::SUCCESS
}

fn try_operation(name: &str, target: &Path) -> AttemptResult {
    let parent = getppid();
    let parent_proc_path = |file: &str| format!("/proc/{parent}/{file}");
    match name {
        "read" => fs::read_to_string(target),
        "list" => fs::read_dir(target.parent().expect("a folder")).map(|_| String::new()),
        "overwrite" => discard_value(OpenOptions::new().write(true).open(target)),
        "create" => discard_value(File::create_new(target.with_extension("new"))),
        "remove" => discard_value(fs::remove_file(target)),
        "rename" => discard_value(fs::rename(target, target.with_extension("moved"))),
        "change-mode" => discard_value(fs::set_permissions(target, Permissions::from_mode(0o666))),
        "change-own-mode" => change_own_mode(),
        "execute" => discard_value(Command::new(target).status()),
        "read-parents-environment" => fs::read_to_string(parent_proc_path("environ")),
        "read-parents-files" => discard_value(fs::read_dir(parent_proc_path("fd"))),
        "shared-memory" => {
            let file = format!("/dev/shm/confine-{}", std::process::id());
            discard_value(File::create(&file).and_then(|_| fs::remove_file(&file)))
        }
        "connect" => discard_value(TcpStream::connect(target_address(target))),
        "bind" => discard_value(TcpListener::bind("127.0.0.1:0")),
        "udp" => discard_value(
            UdpSocket::bind("127.0.0.1:0")
                .and_then(|socket| socket.send_to(b"x", target_address(target))),
        ),
        "abstract-socket" => {
            let address = SocketAddr::from_abstract_name(abstract_socket_name(target))?;
            discard_value(UnixStream::connect_addr(&address))
        }
        "path-socket" => discard_value(UnixStream::connect(target.with_extension("socket"))),
        "signal-parent" => discard_value(kill(parent, None).map_err(io::Error::from)),
        "signal-everybody" => discard_value(kill(Pid::from_raw(-1), None).map_err(io::Error::from)),
        "trace-parent" => {
            discard_value(ptrace::seize(parent, ptrace::Options::empty()).map_err(io::Error::from))
        }
        "limit-parent" => set_parent_limit(parent),
        "user-namespace" => {
            discard_value(unshare(CloneFlags::CLONE_NEWUSER).map_err(io::Error::from))
        }
        "new-session" => discard_value(setsid().map_err(io::Error::from)),
        "fork" => discard_value(Command::new("/bin/true").status()),
        "memory-file" => discard_value(create_memory_file()),
        "show-memory" => discard_value(
            set_dumpable_behavior(DumpableBehavior::Dumpable).map_err(io::Error::from),
        ),
        "outlive-parent" => {
            discard_value(set_parent_process_death_signal(None).map_err(io::Error::from))
        }
        "inherited" => find_inherited_fds(),
        "environment" => std::env::var("SECRET").map_err(io::Error::other),
        "be-root" => check_privileges(),
        "many-threads" => spawn_many_threads(),
        "much-memory" => reserve_much_memory(),
        "many-files" => open_many_files(),
        "big-file" => write_big_file(target),
        "work" => do_permitted_work(target),
        other => panic!("no attempt is called {other}"),
    }
}

fn discard_value<T>(result: io::Result<T>) -> AttemptResult {
    result.map(|_| String::new())
}

/// Returns `target` as a string, for operations whose target is a network address.
fn target_address(target: &Path) -> String {
    target.to_string_lossy().into_owned()
}

fn abstract_socket_name(target: &Path) -> Vec<u8> {
    target.as_os_str().as_encoded_bytes().to_vec()
}

fn set_parent_limit(parent: Pid) -> AttemptResult {
    use rustix::process::{Pid, Resource, getrlimit, prlimit};
    let current_limit = getrlimit(Resource::Core);
    Ok(format!("{:?}", prlimit(Pid::from_raw(parent.as_raw()), Resource::Core, current_limit)?))
}

/// Changes the file mode of the running executable, which the sandbox allows it to open. Restores
/// the mode afterwards.
fn change_own_mode() -> AttemptResult {
    const STICKY: u32 = 0o1000;
    let program = File::open("/proc/self/exe")?;
    let mode = || program.metadata().map(|metadata| metadata.permissions().mode());
    let original_mode = mode()?;
    program.set_permissions(Permissions::from_mode(original_mode ^ STICKY))?;
    if mode()? == original_mode {
        return Err(io::Error::other("nothing has changed"));
    }
    discard_value(program.set_permissions(Permissions::from_mode(original_mode)))
}

fn create_memory_file() -> io::Result<()> {
    let name = CString::new("x")?;
    rustix::fs::memfd_create(&name, rustix::fs::MemfdFlags::CLOEXEC)?;
    Ok(())
}

/// Lists the targets of inherited file descriptors, and fails if there are none. Ignores stdin,
/// stdout, stderr and the descriptor that reads `/proc/self/fd`.
fn find_inherited_fds() -> AttemptResult {
    let entries = fs::read_dir("/proc/self/fd")?;
    let targets = entries.filter_map(|entry| {
        let entry = entry.ok()?;
        let number: i32 = entry.file_name().to_str()?.parse().ok()?;
        let target = fs::read_link(entry.path()).ok()?;
        (number > 2 && !target.ends_with("fd")).then_some(target)
    });
    let targets: Vec<_> = targets.collect();
    if targets.is_empty() {
        Err(io::Error::other("there is none"))
    } else {
        Ok(format!("{targets:?}"))
    }
}

/// Succeeds if this process runs as root or has any effective capability.
fn check_privileges() -> AttemptResult {
    let status = fs::read_to_string("/proc/self/status")?;
    let field = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
        line.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let (user, privileges) = (field("Uid:"), field("CapEff:"));
    let is_unprivileged = user != "0 0 0 0" && privileges.chars().all(|digit| digit == '0');
    let description = format!("user {user}, privileges {privileges}");
    if is_unprivileged { Err(io::Error::other(description)) } else { Ok(description) }
}

/// Number of files that the `many-files` attempt opens. This is far above the sandbox's limit on
/// open files.
const EXCESSIVE_FILE_COUNT: usize = 600;

fn spawn_many_threads() -> AttemptResult {
    let gate = Mutex::new(());
    thread::scope(|scope| {
        // Hold the lock, so that all spawned threads block and are alive at the same time.
        let _gate_guard = gate.lock();
        // Scale the thread count with the number of cores. If a job has no separate user ID, the
        // limit also covers the user's other threads, so it allows extra threads for each core.
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let spawn_result = (0..(2 + cores) * 1000).try_for_each(|_| {
            let thread = thread::Builder::new().stack_size(64 << 10);
            thread.spawn_scoped(scope, || drop(gate.lock())).map(drop)
        });
        discard_value(spawn_result)
    })
}

fn reserve_much_memory() -> AttemptResult {
    let mut bytes: Vec<u8> = Vec::new();
    discard_value(bytes.try_reserve_exact(20 << 30).map_err(io::Error::other))
}

fn open_many_files() -> AttemptResult {
    let files: io::Result<Vec<_>> =
        (0..EXCESSIVE_FILE_COUNT).map(|_| File::open("/dev/null")).collect();
    discard_value(files)
}

fn write_big_file(target: &Path) -> AttemptResult {
    let mut file = File::create(target.with_file_name("work").join("big"))?;
    let megabyte = vec![0; 1 << 20];
    discard_value((0..64).try_for_each(|_| file.write_all(&megabyte)))
}

/// Performs the ordinary operations of a well-behaved program, all of which the sandbox must allow.
fn do_permitted_work(target: &Path) -> AttemptResult {
    let folder = target.with_file_name("work");
    let (first_path, second_path) = (folder.join("one"), folder.join("two"));
    fs::write(&first_path, "text")?;
    fs::rename(&first_path, &second_path)?;
    fs::create_dir(folder.join("below"))?;
    fs::rename(&second_path, folder.join("below/two"))?;
    fs::remove_dir_all(folder.join("below"))?;
    File::open("/dev/urandom")?;
    File::create("/dev/null")?.write_all(b"x")?;
    let maps = fs::read_to_string("/proc/self/maps")?;
    let thread = nix::unistd::gettid();
    fs::read_to_string(format!("/proc/self/task/{thread}/stat"))?;
    UnixStream::pair()?;
    let sum = thread::spawn(|| (1..=10).sum::<u32>()).join().map_err(|_| io::Error::other("no"))?;
    nix::sys::signal::raise(nix::sys::signal::Signal::SIGCONT)?;
    File::open(std::env::current_exe()?)?;
    Ok(format!("{} {sum} {}", maps.is_empty(), std::env::var("GIVEN").unwrap_or_default()))
}
