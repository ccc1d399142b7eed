//! Atomic types whose operations are scheduling points, so that a simulation may switch threads
//! there.
//!
//! The standard library's atomics also work in lab threads, but the scheduler does not see them. In
//! a simulation, a loop that spins on a std atomic never lets another thread run. The types in this
//! module avoid that problem. On the real clock, they behave like the standard library's types.
//!
//! ```
//! use std::sync::Arc;
//!
//! use labrt::sync::atomic::{AtomicBool, Ordering};
//! use labrt::thread::{sleep, spawn};
//! use labrt::time::Duration;
//! use labrt::world::{Config, run};
//!
//! // A server's ticker thread exits when the test kills the server.
//! let outcome = run(Config::sim(1), || {
//!     let killed = Arc::new(AtomicBool::new(false));
//!     let flag = Arc::clone(&killed);
//!     let ticker = spawn(move || {
//!         while !flag.load(Ordering::SeqCst) {
//!             sleep(Duration::from_millis(100));
//!         }
//!     });
//!     sleep(Duration::from_secs(10));
//!     killed.store(true, Ordering::SeqCst);
//!     ticker.join().unwrap();
//! });
//! assert!(outcome.stats.time < Duration::from_secs(11));
//! assert!(outcome.returned().is_ok());
//! ```

use std::panic::Location;
use std::sync::atomic;

pub use std::sync::atomic::Ordering;

use crate::context::{self, Runtime};
use crate::trace;

#[track_caller]
#[inline]
fn scheduling_point() {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.scheduling_point(trace::ATOMIC, 0, 0, Location::caller());
    }
}

macro_rules! atomics {
    ($($name:ident $value:ty;)*) => {$(
        #[doc = concat!("[`std::sync::atomic::", stringify!($name), "`], but a simulation may \
            switch threads at each operation.")]
        #[derive(Debug, Default)]
        pub struct $name(atomic::$name);

        impl $name {
            /// Creates an atomic with the initial value `value`.
            pub const fn new(value: $value) -> Self {
                Self(atomic::$name::new(value))
            }

            /// Returns the current value.
            #[track_caller]
            pub fn load(&self, order: Ordering) -> $value {
                scheduling_point();
                self.0.load(order)
            }

            /// Stores `value` in the atomic.
            #[track_caller]
            pub fn store(&self, value: $value, order: Ordering) {
                scheduling_point();
                self.0.store(value, order);
            }

            /// Stores `value` in the atomic, and returns the previous value.
            #[track_caller]
            pub fn swap(&self, value: $value, order: Ordering) -> $value {
                scheduling_point();
                self.0.swap(value, order)
            }

            /// Stores `new` if the value equals `current`, and returns the previous value.
            ///
            /// # Errors
            /// Returns the actual value if it differs from `current`.
            #[track_caller]
            pub fn compare_exchange(
                &self,
                current: $value,
                new: $value,
                success: Ordering,
                failure: Ordering,
            ) -> Result<$value, $value> {
                scheduling_point();
                self.0.compare_exchange(current, new, success, failure)
            }

            /// Consumes the atomic, and returns its value.
            pub fn into_inner(self) -> $value {
                self.0.into_inner()
            }
        }
    )*};
}

macro_rules! numbers {
    ($($name:ident $value:ty;)*) => {
        atomics! { $($name $value;)* }
        $(impl $name {
            /// Adds `value`, wrapping around on overflow, and returns the previous value.
            #[track_caller]
            pub fn fetch_add(&self, value: $value, order: Ordering) -> $value {
                scheduling_point();
                self.0.fetch_add(value, order)
            }

            /// Subtracts `value`, wrapping around on overflow, and returns the previous value.
            #[track_caller]
            pub fn fetch_sub(&self, value: $value, order: Ordering) -> $value {
                scheduling_point();
                self.0.fetch_sub(value, order)
            }

            /// Stores the maximum of the current value and `value`, and returns the previous value.
            #[track_caller]
            pub fn fetch_max(&self, value: $value, order: Ordering) -> $value {
                scheduling_point();
                self.0.fetch_max(value, order)
            }
        })*
    };
}

atomics! {
    AtomicBool bool;
}

numbers! {
    AtomicI32 i32;
    AtomicI64 i64;
    AtomicIsize isize;
    AtomicU32 u32;
    AtomicU64 u64;
    AtomicUsize usize;
}
