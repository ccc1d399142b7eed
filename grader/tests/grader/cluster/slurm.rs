//! Tests a sharded session on a real Slurm cluster. The test starts a single-node cluster on this
//! machine, and stops the cluster at the end.

use std::fs::{self, Permissions};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use needs::needs;
use rustix::process::{Pid, Signal, kill_process};

use crate::shards::without_times;
use crate::{TestDir, grader_path, read_json};

/// A port on which a daemon can listen, but which the kernel does not hand out as a free port.
struct ReservedPort {
    number: u16,
    /// An open connection keeps the port in use. A daemon can still listen on the port, because
    /// both the daemon and `TcpListener` set `SO_REUSEADDR`.
    _connection: [TcpStream; 2],
}

impl ReservedPort {
    fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("its address");
        let client = TcpStream::connect(address).expect("connected");
        let (server, _) = listener.accept().expect("accepted");
        Self { number: address.port(), _connection: [client, server] }
    }
}

/// A Slurm cluster with a single node on this machine.
struct SlurmCluster<'a> {
    dir: &'a TestDir,
    /// The ports of `slurmctld` and `slurmd`.
    ports: [ReservedPort; 2],
    /// The daemon processes of the cluster, in start order.
    daemons: Vec<Child>,
}

impl<'a> SlurmCluster<'a> {
    /// Starts a Slurm cluster that stores its files in the subfolder `cluster` of `dir`.
    fn start(dir: &'a TestDir) -> Self {
        let ports = [ReservedPort::new(), ReservedPort::new()];
        let mut cluster = Self { dir, ports, daemons: Vec::new() };
        fs::create_dir(cluster.file_path("")).expect("a new folder");
        let key = dir.write("cluster/key", &"not a secret ".repeat(10));
        fs::set_permissions(key, Permissions::from_mode(0o400)).expect("its owner");
        dir.write("cluster/slurm.conf", &cluster.slurm_conf());
        let option =
            |name: &str, file: &str| format!("--{name}={}", cluster.file_path(file).display());
        let options = [
            option("key-file", "key"),
            option("socket", "munge"),
            option("pid-file", "munge.pid"),
            option("seed-file", "munge.seed"),
        ];
        // `munged` needs `--force`, because its files are below the world-writable temporary
        // folder.
        cluster.spawn_daemon("munged", &["--foreground", "--force"], &options);
        wait_until("munge answers", || cluster.file_path("munge").exists());
        cluster.spawn_daemon("slurmctld", &["-D"], &[]);
        cluster.spawn_daemon("slurmd", &["-D", "-N", "localhost"], &[]);
        wait_until("the node is there", || cluster.run_command("sinfo --noheader -o %T") == "idle");
        cluster
    }

    fn file_path(&self, name: &str) -> PathBuf {
        self.dir.path("cluster").join(name)
    }

    fn slurm_conf(&self) -> String {
        let folder = self.file_path("");
        let folder = folder.display();
        let [control, node] = self.ports.each_ref().map(|port| port.number);
        format!(
            "ClusterName=test\n\
             SlurmctldHost=localhost(127.0.0.1)\n\
             SlurmUser=root\n\
             AuthInfo=\"socket={folder}munge\"\n\
             StateSaveLocation=\"{folder}state\"\n\
             SlurmdSpoolDir=\"{folder}node\"\n\
             SlurmctldPidFile=\"{folder}slurmctld.pid\"\n\
             SlurmdPidFile=\"{folder}slurmd.pid\"\n\
             SlurmctldLogFile=\"{folder}slurmctld.log\"\n\
             SlurmdLogFile=\"{folder}slurmd.log\"\n\
             SlurmctldPort={control}\n\
             SlurmdPort={node}\n\
             ProctrackType=proctrack/linuxproc\n\
             SelectType=select/cons_tres\n\
             SelectTypeParameters=CR_CPU\n\
             SchedulerParameters=sched_interval=1,sched_min_interval=0\n\
             SlurmdParameters=config_overrides\n\
             NodeName=localhost NodeAddr=127.0.0.1 CPUs=12 RealMemory=64000\n\
             PreemptType=preempt/partition_prio\n\
             PreemptMode=REQUEUE\n\
             PartitionName=all Nodes=localhost Default=YES\n\
             PartitionName=urgent Nodes=localhost PriorityTier=2\n"
        )
    }

    fn spawn_daemon(&mut self, name: &str, flags: &[&str], options: &[String]) {
        let mut daemon = self.command(&format!("/usr/sbin/{name}"));
        daemon.args(flags).args(options).stdout(Stdio::null()).stderr(Stdio::null());
        self.daemons.push(daemon.spawn().expect("a daemon"));
    }

    /// Returns a command for `program` that uses this cluster's `slurm.conf`. Jobs that the program
    /// submits use the fake harness.
    fn command(&self, program: &str) -> Command {
        let mut command = self.dir.process_with_harness(Path::new(program));
        command.env("SLURM_CONF", self.file_path("slurm.conf"));
        command
    }

    /// Runs a Slurm command and returns its trimmed stdout.
    fn run_command(&self, command_line: &str) -> String {
        let mut words = command_line.split_whitespace();
        let mut command = self.command(words.next().expect("a command"));
        let output = command.args(words).output().expect("Slurm's commands");
        String::from_utf8(output.stdout).expect("a text").trim().to_owned()
    }
}

impl Drop for SlurmCluster<'_> {
    fn drop(&mut self) {
        self.run_command("scancel --user root");
        // Wait for the jobs to exit, because their processes would outlive the daemons. The wait is
        // limited, because some jobs may never exit after a test failure.
        for _ in 0..200 {
            if self.run_command("squeue --noheader").is_empty() {
                break;
            }
            sleep(Duration::from_millis(50));
        }
        for daemon in self.daemons.iter_mut().rev() {
            let _ = kill_process(Pid::from_child(daemon), Signal::TERM);
            let _ = daemon.wait();
        }
    }
}

/// Polls until `condition` is true, which normally takes a few seconds. Panics after 5 minutes.
fn wait_until(description: &str, condition: impl Fn() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < Duration::from_mins(5), "waited in vain until {description}");
        sleep(Duration::from_millis(50));
    }
}

/// Returns the ID of the `grader` process that runs `shard` in `dir`, or `None` if that shard is
/// not running.
fn find_shard_process(shard: &str, dir: &TestDir) -> Option<Pid> {
    let part = dir.path("slurm").join(format!("part-{shard}"));
    let part = part.to_str().expect("a text");
    let mut processes = fs::read_dir("/proc").expect("processes").flatten();
    processes.find_map(|process| {
        let command_line = fs::read(process.path().join("cmdline")).ok()?;
        let command_line = String::from_utf8_lossy(&command_line);
        let is_match =
            command_line.starts_with(grader_path().to_str()?) && command_line.contains(part);
        Pid::from_raw(process.file_name().to_str()?.parse().ok().filter(|_| is_match)?)
    })
}

/// The `grader` arguments that run the test session without sharding.
const UNSHARDED_ARGS: &str = "run steady broken --count 7 --seed 5";

/// Allows the requeued shard jobs to start immediately. By default, Slurm waits for minutes before
/// it restarts a job.
fn restart_pending_shards(cluster: &SlurmCluster<'_>) {
    let pending = "squeue --noheader --states PENDING --name grader-shard -o %A";
    for job in cluster.run_command(pending).lines() {
        cluster.run_command(&format!("scontrol update JobId={job} StartTime=now"));
    }
}

#[needs(slurm)]
#[test]
#[ignore = "slow"]
fn slurm_job_loses_no_test_runs_when_tasks_are_preempted_or_killed() {
    let dir = TestDir::new();
    let cluster = SlurmCluster::start(&dir);
    let unsharded = dir.report(UNSHARDED_ARGS, 100);

    // Each run of the fake harness blocks until the file `gate` is deleted.
    let gate = dir.write("gate", "");
    let gate_word = crate::shell_word(&gate);
    let wait = format!("while [ $1 != list ] && [ -e {gate_word} ]; do sleep 0.05; done\n");
    dir.write("fake-harness.env", &wait);
    dir.grader("cluster slurm --shards 3 run steady broken --count 7 --seed 5").assert().success();
    let submitted = cluster.command("slurm/submit.sh").output().expect("a script");
    assert!(submitted.status.success(), "{submitted:?}");

    let running =
        || ["1", "2", "3"].iter().filter_map(|shard| find_shard_process(shard, &dir)).count();
    wait_until("all shards are being made", || running() == 3);
    cluster
        .run_command("sbatch --wait --partition urgent --exclusive --output /dev/null --wrap true");
    wait_until("their tasks have made room", || running() == 0);
    wait_until("all shards are being made again", || {
        restart_pending_shards(&cluster);
        running() == 3
    });
    // Kill the last task, because its job ID is also the ID of the whole job array.
    let victim = find_shard_process("3", &dir).expect("it waits");
    kill_process(victim, Signal::KILL).expect("killed");
    let pending = "squeue --noheader --states PENDING --name grader-shard";
    wait_until("Slurm is to start it again", || {
        cluster.run_command(&format!("{pending} -o %K,%r")).contains("3,BeginTime")
    });
    fs::remove_file(gate).expect("the runs go on");
    cluster.run_command("scontrol update NodeName=localhost State=DRAIN Reason=test");
    wait_until("the node is empty", || cluster.run_command("sinfo --noheader -o %T") == "drained");
    assert_eq!(
        cluster.run_command(&format!("{pending} -o %K")),
        "3",
        "only the killed task is requeued"
    );
    assert!(!dir.path("slurm/report.json").exists(), "merged without a shard");

    cluster.run_command("scontrol update NodeName=localhost State=RESUME");
    restart_pending_shards(&cluster);
    wait_until("all jobs are done", || cluster.run_command("squeue --noheader").is_empty());
    let merged = read_json(&dir.path("slurm/report.json"));
    assert_eq!(without_times(merged), without_times(unsharded));

    // With `--submit`, a single command runs the same session. The exit code and the report must
    // match those of an unsharded session.
    let words = ["--shards", "2", "--out", "again", "--submit", "run", "steady", "broken"];
    let mut at_once = cluster.command(grader_path().to_str().expect("a text"));
    at_once.args(["cluster", "slurm"]).args(words).args(["--count", "7", "--seed", "5"]);
    let done = at_once.output().expect("the command");
    let stdout = String::from_utf8_lossy(&done.stdout);
    assert_eq!(done.status.code(), Some(100), "{done:?}");
    assert!(stdout.contains("broken") && stdout.contains("grader replay"), "{stdout}");
    let merged = read_json(&dir.path("again/report.json"));
    assert_eq!(without_times(merged), without_times(dir.report(UNSHARDED_ARGS, 100)));
}
