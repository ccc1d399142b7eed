//! The characters with which `WebDriver` represents keys that type no text.

/// The Tab key.
pub const TAB: &str = "\u{e004}";
/// The Enter key.
pub const ENTER: &str = "\u{e007}";
/// The End key.
pub const END: &str = "\u{e010}";
/// The Down Arrow key.
pub const DOWN: &str = "\u{e015}";
