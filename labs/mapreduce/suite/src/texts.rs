//! Creates input files for tests in which the content of the input is not important.

use labkit::Failure;

use super::job::TestJob;

/// The content of each input file, which is 26 different words. Some reduce tasks get several of
/// these words, and some get no word.
pub(super) const WORDS: &str = "\
alpha bravo charlie delta echo foxtrot golf hotel india juliett kilo lima mike
november oscar papa quebec romeo sierra tango uniform victor whiskey xray yankee zulu
";

/// Adds `count` input files, named `text-1.txt`, `text-2.txt` and so on.
pub(super) fn add_numbered_texts(job: &mut TestJob<'_>, count: usize) -> Result<(), Failure> {
    (1..=count).try_for_each(|number| add_texts(job, &[&format!("text-{number}.txt")]))
}

/// Adds one input file for each of `names`. Each file contains `WORDS`.
pub(super) fn add_texts(job: &mut TestJob<'_>, names: &[&str]) -> Result<(), Failure> {
    names.iter().try_for_each(|name| job.add_input(name, WORDS))
}

#[cfg(test)]
mod tests {
    use mapreduce_api::bucket;

    use super::super::job::REDUCES;
    use super::*;

    #[test]
    fn sample_words_are_spread_unevenly_over_reduce_tasks() {
        let tasks: Vec<u32> = WORDS.split_whitespace().map(|word| bucket(word, REDUCES)).collect();
        let word_count = |reduce| tasks.iter().filter(|&&task| task == reduce).count();
        assert!((0..REDUCES).any(|reduce| word_count(reduce) == 0), "{tasks:?}");
        assert!((0..REDUCES).any(|reduce| word_count(reduce) > 2), "{tasks:?}");
    }
}
