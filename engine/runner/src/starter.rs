//! Starts the process of a run, either with a fork server or from the judge's executable.

use std::io;
use std::sync::Arc;

use confine::{Job, Rules};
use protocol::Request;

use crate::fork_server::{ForkServer, ServerKey};
use crate::process::Process;
use crate::rules::{self, RunPaths};
use crate::{Allowance, CancelToken, Program};

/// Starts the process of one run. Keep this value until all processes of the run have exited,
/// because it reserves the run's user ID.
pub(crate) struct Starter<'a> {
    program: &'a Program,
    /// The sandbox job of the run, or `None` if the program has no sandbox.
    pub(crate) job: Option<Arc<Job>>,
    server: Option<ForkServer>,
}

impl<'a> Starter<'a> {
    /// Takes an idle fork server for the run, or starts a new server. If the run cannot use a fork
    /// server, only creates a sandbox job.
    pub(crate) fn new(
        program: &'a Program,
        request: &Request,
        allowance: &Allowance,
    ) -> io::Result<Self> {
        let Some(key) = server_key(program, request, allowance) else {
            return Ok(Self { program, job: create_job(program)?, server: None });
        };
        let idle_server = program.fork_servers.take_idle(&key);
        let server = idle_server.map_or_else(|| start_server(program, key), Ok)?;
        Ok(Self { program, job: server.job.clone(), server: Some(server) })
    }

    /// Starts the run's process, which then waits for its request. If a sandbox configuration is
    /// also returned, the caller must put it in the request.
    pub(crate) fn start(
        &mut self,
        rules: &Rules,
        cancel: &CancelToken,
    ) -> io::Result<(Process, Option<String>)> {
        let job = self.job.as_deref();
        if let Some(server) = &self.server
            && let Some(child) = self.program.fork_servers.fork(server, cancel)
        {
            return Ok((child, self.program.build_command(job, rules).1));
        }
        // If the fork failed, drop the fork server and start the judge from its executable. The
        // judge can then report the cause of the problem, which a failed fork server does not do.
        self.server = None;
        let (command, sandbox_config) = self.program.build_command(job, rules);
        Ok((Process::spawn(command)?, sandbox_config))
    }

    /// Returns the fork server to its pool. All processes of the run must have exited.
    pub(crate) fn release_server(&mut self) {
        if let Some(server) = self.server.take() {
            self.program.fork_servers.put_back(server);
        }
    }
}

/// Returns the properties of a fork server for this run. Returns `None` if the run cannot use a
/// fork server, for example because it writes files or starts submission processes that could reach
/// the server.
fn server_key(program: &Program, request: &Request, allowance: &Allowance) -> Option<ServerKey> {
    let can_fork = allowance.is_fully_simulated(request.clock)
        && request.trace.is_none()
        && program.fork_servers.are_usable();
    let judge = program.judge.as_ref().filter(|judge| judge.confines_itself && can_fork)?;
    let rules = rules::for_run(program, request.clock, allowance, RunPaths::default());
    Some(ServerKey { judge: judge.path.clone(), rules: rules.for_fork_server() })
}

fn start_server(program: &Program, key: ServerKey) -> io::Result<ForkServer> {
    let job = create_job(program)?;
    let (command, sandbox_config) = program.build_command(job.as_deref(), &key.rules);
    ForkServer::start(key, job, command, sandbox_config)
}

fn create_job(program: &Program) -> io::Result<Option<Arc<Job>>> {
    program.sandbox.as_ref().map(|sandbox| sandbox.job().map(Arc::new)).transpose()
}
