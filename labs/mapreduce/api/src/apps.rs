//! Implements the MapReduce applications that the course provides.

use std::collections::BTreeSet;

use super::{Application, Error, Values};

/// An application that counts how often each word occurs. A word is a sequence of Unicode letters.
#[derive(Clone, Copy, Debug, Default)]
pub struct WordCount;

impl Application for WordCount {
    fn map(
        &self,
        _file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        words(contents).for_each(|word| emit(word, "1"));
        Ok(())
    }

    fn reduce(&self, _key: &str, values: &mut dyn Values) -> Result<String, Error> {
        let mut count = 0_u64;
        while values.next().is_some() {
            count += 1;
        }
        Ok(count.to_string())
    }
}

/// An application that lists the documents in which each word occurs. The output is the number of
/// documents and their names, for example `2 one.txt,two.txt`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Indexer;

impl Application for Indexer {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        let words: BTreeSet<&str> = words(contents).collect();
        for word in words {
            emit(word, file);
        }
        Ok(())
    }

    fn reduce(&self, _key: &str, values: &mut dyn Values) -> Result<String, Error> {
        let mut documents = Vec::new();
        while let Some(document) = values.next() {
            documents.push(document.to_owned());
        }
        documents.sort();
        Ok(format!("{} {}", documents.len(), documents.join(",")))
    }
}

/// Splits `text` into words. A word is a sequence of letters.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Listed;

    fn run_map(app: &dyn Application, text: &str) -> Vec<(String, String)> {
        let mut pairs = Vec::new();
        app.map("a.txt", text, &mut |key, value| pairs.push((key.to_owned(), value.to_owned())))
            .expect("any text will do");
        pairs
    }

    #[test]
    fn word_count_splits_text_at_characters_that_are_not_letters() {
        let words: Vec<String> = run_map(&WordCount, "It's naïve:\r\n42 Ελλάδα_x")
            .into_iter()
            .map(|pair| pair.0)
            .collect();
        assert_eq!(words, ["It", "s", "naïve", "Ελλάδα", "x"]);
    }

    #[test]
    fn word_count_reduce_returns_the_number_of_values() {
        let mut values = Listed::new(&["1", "1", "1"]);
        assert_eq!(WordCount.reduce("x", &mut values).expect("a count"), "3");
    }

    #[test]
    fn indexer_lists_each_document_once_in_sorted_order() {
        assert_eq!(run_map(&Indexer, "b a b").len(), 2);
        let mut documents = Listed::new(&["two.txt", "one.txt"]);
        let list = Indexer.reduce("x", &mut documents).expect("a list");
        assert_eq!(list, "2 one.txt,two.txt");
    }
}
