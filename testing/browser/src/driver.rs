//! Starts and stops a `chromedriver` process, which chooses its own port.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use crate::tools::BrowserTools;

/// The text before the port number in the line that the driver prints when it starts to listen.
const LISTENING_MESSAGE: &str = "started successfully on port ";

/// Maximum number of attempts to start the driver. An attempt fails if the port is already in use.
const MAX_START_ATTEMPTS: usize = 5;

/// A running `chromedriver`. Dropping this value kills the driver and its child processes.
#[derive(Debug)]
pub(crate) struct Driver {
    process: Child,
    port: u16,
}

impl Driver {
    /// Starts the driver and waits until it listens.
    pub(crate) fn start(tools: &BrowserTools) -> Self {
        // The driver picks a free port, and then binds the same port on IPv6. Retry, because the
        // driver exits if the IPv6 port is in use.
        (0..MAX_START_ATTEMPTS)
            .find_map(|_| Self::try_start(tools))
            .expect("chromedriver says where it listens")
    }

    fn try_start(tools: &BrowserTools) -> Option<Self> {
        let mut process = Command::new(&tools.chromedriver)
            .arg("--port=0")
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("chromedriver starts");
        let lines = BufReader::new(process.stdout.take().expect("piped")).lines();
        let Some(port) = lines.map_while(Result::ok).find_map(|line| parse_port(&line)) else {
            process.wait().expect("it has ended");
            return None;
        };
        Some(Self { process, port })
    }

    /// Returns the URL on which the driver listens.
    pub(crate) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        let group = Pid::from_raw(self.process.id().cast_signed());
        // Ignore errors, because the processes may have exited already.
        let _ = killpg(group, Signal::SIGKILL);
        let _ = self.process.wait();
    }
}

/// Parses the port number from the driver's startup message. Returns `None` for other lines.
fn parse_port(line: &str) -> Option<u16> {
    let (_, port) = line.split_once(LISTENING_MESSAGE)?;
    port.trim_end_matches('.').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_port_reads_the_port_from_the_chromedriver_startup_message() {
        assert_eq!(parse_port("ChromeDriver was started successfully on port 40123."), Some(40123));
        assert_eq!(parse_port("Only local connections are allowed."), None);
    }
}
