//! Reads and writes the file format of a *run*, which is a sorted sequence of keys with their
//! values.
//!
//! ```text
//! run   = key*                          keys are unique, in ascending byte order
//! key   = text value* 0
//! value = count text                    the value occurs `count` times, at least once
//! text  = length bytes                  UTF-8
//! ```
//!
//! Numbers are encoded as varints. Each byte holds seven bits, starting with the least significant
//! bits. The top bit is set in every byte except the last.
//!
//! A 0 terminates the values of a key, so the writer does not need to know the number of values in
//! advance.

use std::cmp::Ordering;

use crate::error::Result;
use crate::files::{FileWriter, Segment, SegmentReader};

/// Writes one sorted run to a file.
#[derive(Debug)]
pub(crate) struct RunWriter<'a>(pub(crate) &'a mut FileWriter);

impl RunWriter<'_> {
    /// Writes the next key. The key's values must follow.
    pub(crate) fn begin_key(&mut self, key: &[u8]) -> Result<()> {
        self.write_text(key)
    }

    /// Appends a value that occurs `count` times to the current key.
    pub(crate) fn write_value(&mut self, value: &[u8], count: u64) -> Result<()> {
        assert!(count > 0, "`count` must be at least 1, because 0 marks the end of a key's values");
        self.write_varint(count)?;
        self.write_text(value)
    }

    /// Writes the terminator that ends the values of the current key.
    pub(crate) fn end_key(&mut self) -> Result<()> {
        self.write_varint(0)
    }

    fn write_text(&mut self, text: &[u8]) -> Result<()> {
        self.write_varint(text.len() as u64)?;
        self.0.write(text)
    }

    fn write_varint(&mut self, mut number: u64) -> Result<()> {
        let mut bytes = [0; 10];
        let mut length = 0;
        loop {
            let has_more = number > 0x7f;
            bytes[length] = (number & 0x7f) as u8 | u8::from(has_more) << 7;
            length += 1;
            number >>= 7;
            if !has_more {
                return self.0.write(&bytes[..length]);
            }
        }
    }
}

/// Reads one sorted run from a file. Readers are ordered by their current key.
#[derive(Debug)]
pub(crate) struct RunReader {
    input: SegmentReader,
    key: String,
    value: String,
    /// Whether the current key may have values that have not been read yet.
    may_have_values: bool,
}

impl RunReader {
    /// Opens the run in `segment`. The reader is positioned before the first key.
    pub(crate) fn open(segment: Segment) -> Result<Self> {
        let input = SegmentReader::open(segment)?;
        Ok(Self { input, key: String::new(), value: String::new(), may_have_values: false })
    }

    /// Advances to the next key, and skips any unread values of the current key. Returns `false` at
    /// the end of the run.
    pub(crate) fn next_key(&mut self) -> Result<bool> {
        while self.next_value()?.is_some() {}
        let Some(first_byte) = self.input.read_byte()? else { return Ok(false) };
        let length = self.finish_varint(first_byte)?;
        let key = std::mem::take(&mut self.key);
        self.key = self.read_text(length, key)?;
        self.may_have_values = true;
        Ok(true)
    }

    /// Returns the current key.
    pub(crate) fn key(&self) -> &str {
        &self.key
    }

    /// Advances to the next value of the current key, and returns how many times that value occurs.
    /// Returns `None` if the key has no more values.
    pub(crate) fn next_value(&mut self) -> Result<Option<u64>> {
        if !self.may_have_values {
            return Ok(None);
        }
        let count = self.read_varint()?;
        if count == 0 {
            self.may_have_values = false;
            return Ok(None);
        }
        let length = self.read_varint()?;
        let value = std::mem::take(&mut self.value);
        self.value = self.read_text(length, value)?;
        Ok(Some(count))
    }

    /// Returns the current value.
    pub(crate) fn value(&self) -> &str {
        &self.value
    }

    /// Reads a string of `length` bytes, and reuses the allocation of `buffer` for it.
    fn read_text(&mut self, length: u64, buffer: String) -> Result<String> {
        let mut bytes = buffer.into_bytes();
        self.input.read_bytes(length, &mut bytes)?;
        String::from_utf8(bytes)
            .map_err(|_| self.input.damage_error("a key or value is not valid UTF-8"))
    }

    fn read_varint(&mut self) -> Result<u64> {
        match self.input.read_byte()? {
            Some(first_byte) => self.finish_varint(first_byte),
            None => Err(self.input.damage_error("unexpected end of file")),
        }
    }

    /// Reads the rest of a varint that starts with `first_byte`, and returns the decoded number.
    fn finish_varint(&mut self, first_byte: u8) -> Result<u64> {
        let (mut number, mut shift, mut byte) = (0, 0, first_byte);
        loop {
            let bits = u64::from(byte & 0x7f);
            if shift > 63 || (bits << shift) >> shift != bits {
                return Err(self.input.damage_error("an encoded number is longer than 64 bits"));
            }
            number |= bits << shift;
            if byte & 0x80 == 0 {
                return Ok(number);
            }
            shift += 7;
            byte = match self.input.read_byte()? {
                Some(byte) => byte,
                None => return Err(self.input.damage_error("unexpected end of file")),
            };
        }
    }
}

impl Ord for RunReader {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key.cmp(&other.key)
    }
}

impl PartialOrd for RunReader {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for RunReader {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for RunReader {}
