//! The supervisor process, which switches to a given user and runs one attempted operation in the
//! sandbox.

use std::fs::{self, File, Permissions};
use std::net::{TcpListener, UdpSocket};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::Path;
use std::process::ExitCode;

use confine::{Limits, Mode, Rules, Sandbox};
use nix::unistd::{Gid, Uid, setgroups, setresgid, setresuid};
use rustix::process::{DumpableBehavior, set_dumpable_behavior};

/// Contents of the file that the confined program must not be able to read.
pub(crate) const HIDDEN_FILE_TEXT: &str = "the hidden test";

/// Switches to `user` and runs `attempt` on the files in `folder`, with the sandbox mode `mode`.
/// Prints the status of each protection, the attempt's output and its exit status.
pub(crate) fn supervise(user: &str, mode: &str, attempt: &str, folder: &Path) -> ExitCode {
    if let Ok(id) = user.parse() {
        become_user(id);
    }
    let mode = if mode == "off" { Mode::Off } else { Mode::Auto };
    let sandbox = Sandbox::new(mode).expect("nothing is required");
    for protection in sandbox.protections() {
        let status = if protection.in_force() { "in force" } else { "missing" };
        println!("{}: {status}", protection.kind);
    }
    let job = sandbox.job().expect("a job");
    let hidden_file = folder.join("hidden");
    fs::write(&hidden_file, HIDDEN_FILE_TEXT).expect("written");
    fs::set_permissions(&hidden_file, Permissions::from_mode(0o755)).expect("its owner's");
    let work_folder = folder.join("work");
    fs::create_dir(&work_folder).expect("a folder");
    job.transfer_ownership(&work_folder).expect("given");
    let rules = Rules {
        write: [Rules::for_system_programs().write, vec![work_folder]].concat(),
        limits: Limits {
            address_bytes: Some(10 << 30),
            processes: Some(300),
            file_bytes: Some(1 << 20),
            open_files: Some(300),
            cpu_s: Some(60),
        },
        environment: vec![("GIVEN".into(), "given".into())],
        ..Rules::for_system_programs()
    };

    // Open the sockets that the network attempts try to reach.
    let tcp = TcpListener::bind("127.0.0.1:0").expect("a port");
    let udp = UdpSocket::bind("127.0.0.1:0").expect("a port");
    let name =
        SocketAddr::from_abstract_name(folder.as_os_str().as_encoded_bytes()).expect("short");
    let _abstract_socket = UnixListener::bind_addr(&name).expect("a name");
    let socket = folder.join("hidden.socket");
    let _path_socket = UnixListener::bind(&socket).expect("a path");
    fs::set_permissions(&socket, Permissions::from_mode(0o777)).expect("its owner's");
    let target = match attempt {
        "connect" => tcp.local_addr().expect("bound").to_string(),
        "udp" => udp.local_addr().expect("bound").to_string(),
        "abstract-socket" => folder.to_string_lossy().into_owned(),
        "execute" => write_script(folder),
        _ => hidden_file.to_string_lossy().into_owned(),
    };
    let leaked_file = File::open("/dev/zero").expect("a device");
    rustix::io::fcntl_setfd(&leaked_file, rustix::io::FdFlags::empty()).expect("an open file");

    let program = std::env::current_exe().expect("a path");
    let mut command = job.command(&program, &rules);
    if mode == Mode::Off {
        command.env("SECRET", "secret");
    }
    let output = command.args(["attempt", attempt, &target]).output().expect("started");
    print!("{}", String::from_utf8_lossy(&output.stdout));
    print!("{}", String::from_utf8_lossy(&output.stderr));
    println!("ended with {}", output.status);
    ExitCode::SUCCESS
}

fn become_user(id: u32) {
    let (user, group) = (Uid::from_raw(id), Gid::from_raw(id));
    setgroups(&[]).expect("root");
    setresgid(group, group, group).expect("root");
    setresuid(user, user, user).expect("root");
    // Changing the user ID clears the dumpable flag. Set the flag again, so that this process
    // behaves like one that was never root.
    set_dumpable_behavior(DumpableBehavior::Dumpable).expect("always possible");
}

fn write_script(folder: &Path) -> String {
    let script = folder.join("script");
    fs::write(&script, "#!/bin/sh\n").expect("written");
    fs::set_permissions(&script, Permissions::from_mode(0o755)).expect("its owner's");
    script.to_string_lossy().into_owned()
}
