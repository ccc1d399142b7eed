//! A session on a real Slurm: one node on this machine, started by the test and ended by it.

use std::fs::{self, Permissions};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use needs::needs;
use rustix::process::{Pid, Signal, kill_process};

use crate::shards::without_times;
use crate::{TestDir, program, read_json};

/// A cluster of one node.
struct Cluster<'a> {
    dir: &'a TestDir,
    /// In the order in which they were started.
    daemons: Vec<Child>,
}

impl<'a> Cluster<'a> {
    /// Starts one that works in a folder of `dir`.
    fn start(dir: &'a TestDir) -> Self {
        let mut cluster = Self { dir, daemons: Vec::new() };
        fs::create_dir(cluster.file("")).expect("a new folder");
        let key = dir.write("cluster/key", &"not a secret ".repeat(10));
        fs::set_permissions(key, Permissions::from_mode(0o400)).expect("its owner");
        dir.write("cluster/slurm.conf", &cluster.settings());
        let option = |name: &str, file: &str| format!("--{name}={}", cluster.file(file).display());
        let options = [
            option("key-file", "key"),
            option("socket", "munge"),
            option("pid-file", "munge.pid"),
            option("seed-file", "munge.seed"),
        ];
        // Its folder is one for temporary files, which anybody may write.
        cluster.daemon("munged", &["--foreground", "--force"], &options);
        wait_until("munge answers", || cluster.file("munge").exists());
        cluster.daemon("slurmctld", &["-D"], &[]);
        cluster.daemon("slurmd", &["-D", "-N", "localhost"], &[]);
        wait_until("the node is there", || cluster.ask("sinfo --noheader -o %T") == "idle");
        cluster
    }

    fn file(&self, name: &str) -> PathBuf {
        self.dir.path("cluster").join(name)
    }

    fn settings(&self) -> String {
        let folder = self.file("");
        let folder = folder.display();
        let ports = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
        let [control, node] = ports.map(|port| port.local_addr().expect("its address").port());
        format!(
            "ClusterName=test\n\
             SlurmctldHost=localhost(127.0.0.1)\n\
             SlurmUser=root\n\
             AuthInfo=socket={folder}munge\n\
             StateSaveLocation={folder}state\n\
             SlurmdSpoolDir={folder}node\n\
             SlurmctldPidFile={folder}slurmctld.pid\n\
             SlurmdPidFile={folder}slurmd.pid\n\
             SlurmctldLogFile={folder}slurmctld.log\n\
             SlurmdLogFile={folder}slurmd.log\n\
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

    fn daemon(&mut self, name: &str, words: &[&str], options: &[String]) {
        let mut daemon = self.command(&format!("/usr/sbin/{name}"));
        daemon.args(words).args(options).stdout(Stdio::null()).stderr(Stdio::null());
        self.daemons.push(daemon.spawn().expect("a daemon"));
    }

    /// A program that knows the cluster, and whose jobs have the fixture for a harness.
    fn command(&self, program: &str) -> Command {
        let mut command = self.dir.process_with_harness(Path::new(program));
        command.env("SLURM_CONF", self.file("slurm.conf"));
        command
    }

    /// The answer of one of Slurm's commands.
    fn ask(&self, line: &str) -> String {
        let mut words = line.split_whitespace();
        let mut command = self.command(words.next().expect("a command"));
        let answer = command.args(words).output().expect("Slurm's commands");
        String::from_utf8(answer.stdout).expect("a text").trim().to_owned()
    }
}

impl Drop for Cluster<'_> {
    fn drop(&mut self) {
        self.ask("scancel --user root");
        // Processes of jobs would outlive the daemons. After a failure, some may not end.
        for _ in 0..200 {
            if self.ask("squeue --noheader").is_empty() {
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

/// Waits for what takes seconds. After minutes, it will never come.
fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    let start = Instant::now();
    while !is_so() {
        assert!(start.elapsed() < Duration::from_mins(5), "waited in vain until {what}");
        sleep(Duration::from_millis(50));
    }
}

/// The process that makes `shard` in `dir`.
fn process_of(shard: &str, dir: &TestDir) -> Option<Pid> {
    let part = dir.path("slurm").join(format!("part-{shard}"));
    let part = part.to_str().expect("a text");
    let mut processes = fs::read_dir("/proc").expect("processes").flatten();
    processes.find_map(|process| {
        let words = fs::read(process.path().join("cmdline")).ok()?;
        let words = String::from_utf8_lossy(&words);
        let is_it = words.starts_with(program().to_str()?) && words.contains(part);
        Pid::from_raw(process.file_name().to_str()?.parse().ok().filter(|_| is_it)?)
    })
}

/// The session that is shared.
const WHOLE: &str = "run steady broken --count 7 --seed 5";

/// Lets the shards begin again that Slurm has taken from the node: by itself it waits for minutes.
fn begin_again(cluster: &Cluster<'_>) {
    let pending = "squeue --noheader --states PENDING --name grader-shard -o %A";
    for job in cluster.ask(pending).lines() {
        cluster.ask(&format!("scontrol update JobId={job} StartTime=now"));
    }
}

#[needs(slurm)]
#[test]
#[ignore = "slow"]
fn no_run_is_lost_whatever_happens_to_tasks_and_nodes() {
    let dir = TestDir::new();
    let cluster = Cluster::start(&dir);
    let whole = dir.report(WHOLE, 100);

    // Runs wait for the end of this file.
    let gate = dir.write("gate", "");
    let wait = format!("while [ $1 != list ] && [ -e {} ]; do sleep 0.05; done\n", gate.display());
    dir.write("fake-harness.env", &wait);
    dir.grader("cluster slurm --shards 3 run steady broken --count 7 --seed 5").assert().success();
    let submitted = cluster.command("slurm/submit.sh").output().expect("a script");
    assert!(submitted.status.success(), "{submitted:?}");

    let running = || ["1", "2", "3"].iter().filter_map(|shard| process_of(shard, &dir)).count();
    wait_until("all shards are being made", || running() == 3);
    cluster.ask("sbatch --wait --partition urgent --exclusive --output /dev/null --wrap true");
    wait_until("their tasks have made room", || running() == 0);
    wait_until("all shards are being made again", || {
        begin_again(&cluster);
        running() == 3
    });
    // The last task has the job id of the whole array.
    let victim = process_of("3", &dir).expect("it waits");
    kill_process(victim, Signal::KILL).expect("killed");
    let pending = "squeue --noheader --states PENDING --name grader-shard";
    wait_until("Slurm is to start it again", || {
        cluster.ask(&format!("{pending} -o %K,%r")).contains("3,BeginTime")
    });
    fs::remove_file(gate).expect("the runs go on");
    cluster.ask("scontrol update NodeName=localhost State=DRAIN Reason=test");
    wait_until("the node is empty", || cluster.ask("sinfo --noheader -o %T") == "drained");
    assert_eq!(cluster.ask(&format!("{pending} -o %K")), "3", "only the killed task is requeued");
    assert!(!dir.path("slurm/report.json").exists(), "merged without a shard");

    cluster.ask("scontrol update NodeName=localhost State=RESUME");
    begin_again(&cluster);
    wait_until("all jobs are done", || cluster.ask("squeue --noheader").is_empty());
    let merged = read_json(&dir.path("slurm/report.json"));
    assert_eq!(without_times(merged), without_times(whole));

    // The same work with one command, which ends as on one machine.
    let words = ["--shards", "2", "--out", "again", "--submit", "run", "steady", "broken"];
    let mut at_once = cluster.command(program().to_str().expect("a text"));
    at_once.args(["cluster", "slurm"]).args(words).args(["--count", "7", "--seed", "5"]);
    let done = at_once.output().expect("the command");
    let said = String::from_utf8_lossy(&done.stdout);
    assert_eq!(done.status.code(), Some(100), "{done:?}");
    assert!(said.contains("broken") && said.contains("grader replay"), "{said}");
    let merged = read_json(&dir.path("again/report.json"));
    assert_eq!(without_times(merged), without_times(dir.report(WHOLE, 100)));
}
