//! Generates input texts for MapReduce jobs from a seed. The same seed produces the same text on
//! every machine.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`book`](mod@book) | generates a book with the word frequencies of a natural language |
//! | [`credit`](mod@credit) | generates a table of credit scores |
//! | `vocabulary` | the words of a book and their frequencies |

pub mod book;
pub mod credit;
mod vocabulary;

pub use book::book;
pub use credit::credit;
