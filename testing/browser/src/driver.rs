//! A `chromedriver` of our own, on a port that it chooses.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use crate::tools::BrowserTools;

/// Text that the driver prints when it listens, before the number of the port.
const LISTENS: &str = "started successfully on port ";

/// Ports that it may find taken.
const MOST_STARTS: usize = 5;

/// The process. It ends with this value, and so does all that it has started.
#[derive(Debug)]
pub(crate) struct Driver {
    process: Child,
    port: u16,
}

impl Driver {
    /// Starts the driver and waits until it listens.
    pub(crate) fn start(tools: &BrowserTools) -> Self {
        // It picks a free port and takes the same one on IPv6, too. If somebody has that, it ends.
        (0..MOST_STARTS)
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
        let Some(port) = lines.map_while(Result::ok).find_map(|line| port(&line)) else {
            process.wait().expect("it has ended");
            return None;
        };
        Some(Self { process, port })
    }

    /// URL on which the driver listens.
    pub(crate) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        let group = Pid::from_raw(self.process.id().cast_signed());
        // What has ended by itself needs no signal.
        let _ = killpg(group, Signal::SIGKILL);
        let _ = self.process.wait();
    }
}

/// The port in the line that says that it listens.
fn port(line: &str) -> Option<u16> {
    let (_, port) = line.split_once(LISTENS)?;
    port.trim_end_matches('.').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_is_read_from_its_greeting() {
        assert_eq!(port("ChromeDriver was started successfully on port 40123."), Some(40123));
        assert_eq!(port("Only local connections are allowed."), None);
    }
}
