//! Generates nonces and seeds from the operating system's random source.

use std::io;

/// Returns an unguessable nonce of 32 hexadecimal digits.
///
/// # Errors
/// Fails if the system's random source fails.
pub fn nonce() -> io::Result<String> {
    Ok(format!("{:032x}", u128::from_be_bytes(random_bytes()?)))
}

/// Returns a new random seed.
///
/// # Errors
/// Fails if the system's random source fails.
pub fn seed() -> io::Result<u64> {
    random_bytes().map(u64::from_le_bytes)
}

/// Returns the seed for a user who has specified none. The seed is random, unless the variable
/// `LAB_TEST_SEED` is set. The toolkit's own tests set that variable, to be repeatable.
///
/// # Errors
/// Fails if the variable is not a number, or if the system's random source fails.
pub fn default_seed() -> io::Result<u64> {
    let Some(value) = std::env::var_os("LAB_TEST_SEED") else { return seed() };
    let number = value.to_str().and_then(|text| text.parse().ok());
    number.ok_or_else(|| io::Error::other("the variable `LAB_TEST_SEED` must be a number"))
}

fn random_bytes<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    Ok(bytes)
}
