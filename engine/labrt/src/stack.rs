//! Runs deeply recursive code on a separate, larger stack.

use corosensei::stack::DefaultStack;

/// Runs `work` on a new stack of `bytes` bytes. A lab thread's stack is too small for deeply
/// recursive code, such as a parser that recurses for each bracket.
///
/// # Panics
///
/// Panics if the stack cannot be allocated, or if `work` panics.
///
/// ```
/// fn depth(levels: u32) -> u32 {
///     if levels == 0 { 0 } else { std::hint::black_box(depth(levels - 1)) + 1 }
/// }
/// assert_eq!(labrt::with_stack(64 << 20, || depth(100_000)), 100_000);
/// ```
pub fn with_stack<T>(bytes: usize, work: impl FnOnce() -> T) -> T {
    let stack = DefaultStack::new(bytes).expect("memory for a stack");
    corosensei::on_stack(stack, work)
}
