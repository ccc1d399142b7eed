//! Generates nonces and seeds from the operating system's random source.

use std::fmt::Write;
use std::fs::File;
use std::io::{self, Read};

/// Returns an unguessable nonce of 32 hexadecimal digits.
///
/// # Errors
/// Fails if the system's random device cannot be read.
pub fn nonce() -> io::Result<String> {
    let mut text = String::new();
    for byte in random_bytes::<16>()? {
        let _ = write!(text, "{byte:02x}");
    }
    Ok(text)
}

/// Returns a new random seed.
///
/// # Errors
/// Fails if the system's random device cannot be read.
pub fn seed() -> io::Result<u64> {
    random_bytes().map(u64::from_le_bytes)
}

fn random_bytes<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(bytes)
}
