//! The servers of a cluster, as suites, checkers and traces name them.

/// A server from one of its starts to the next crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incarnation {
    /// The server.
    pub server: usize,
    /// Which of its starts this is; the first is 1.
    pub number: u32,
}

/// "server 1", "servers 0 and 2", "servers 0, 2 and 3", "no server".
pub fn name_servers(servers: &[usize]) -> String {
    match servers {
        [] => "no server".to_string(),
        [one] => format!("server {one}"),
        [most @ .., last] => {
            let most: Vec<String> = most.iter().map(usize::to_string).collect();
            format!("servers {} and {last}", most.join(", "))
        }
    }
}
