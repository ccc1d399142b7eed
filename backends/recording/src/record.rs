//! The records of a run, as `backends/go/runtime/record.go` and `tape.go` write them.

use std::io::BufRead;

/// A kind of function that is recorded, with the letter of its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Hook {
    /// It makes a server or a client. Its name is that of its package and those of its parameters.
    Constructor = b'M',
    /// It answers a request. It begins with the arguments and ends with the reply.
    Handler = b'H',
    /// Any other exported method of a server or a client, with its parameters and results.
    Method = b'X',
    /// It sends a request. It begins with the method and the arguments, and ends with the reply and
    /// the result.
    Call = b'C',
    /// It makes, connects or switches an end of the network, or sets a mode.
    Network = b'N',
    /// It writes to a stable storage. Its values are numbers of bytes.
    Save = b'S',
    /// It copies a stable storage, as testers do when they crash its server.
    Copy = b'D',
}

/// What an object is in its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Class {
    /// It makes calls.
    Client,
    /// It has handlers.
    Server,
    /// It has a handler for votes.
    Raft,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A function begins. The first field is its name.
    Begin(Hook),
    /// That function returns.
    End(Hook),
    /// Somebody has received the only field from a channel of the caller's.
    Receive,
    /// The caller prints the only field.
    Print,
    /// A process begins. The only field is its program.
    Program,
    /// The process has ended whose id is the object.
    Exit,
    /// The test starts, for the first time or again.
    Attempt,
    /// Our own code in the test's process says something: see [`Record::note`].
    Note,
    /// A goroutine locks or waits. The fields are its function and file, the number is the line.
    Step,
}

impl Kind {
    fn of(letter: u8) -> Option<Self> {
        use Hook::{Call, Constructor, Copy, Handler, Method, Network, Save};
        let mut hooks = [Call, Handler, Save, Method, Constructor, Network, Copy].into_iter();
        Some(match hooks.find(|hook| *hook as u8 == letter.to_ascii_uppercase()) {
            Some(hook) if letter.is_ascii_uppercase() => Self::Begin(hook),
            Some(hook) => Self::End(hook),
            None => match letter {
                b'A' => Self::Receive,
                b'P' => Self::Print,
                b'B' => Self::Program,
                b'K' => Self::Exit,
                b'R' => Self::Attempt,
                b'E' => Self::Note,
                b'T' => Self::Step,
                _ => return None,
            },
        })
    }
}

/// An object of a process, by its address or by the number of its constructor's call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Object {
    pub(crate) process: u32,
    /// 0 is no object.
    pub(crate) address: u64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Record<'a> {
    pub(crate) kind: Kind,
    pub(crate) class: Class,
    /// Nanoseconds since the run began.
    pub(crate) ns: u64,
    /// Whom the goroutine worked for.
    pub(crate) caller: Object,
    /// The receiver of a method, or the object that a constructor makes.
    pub(crate) object: Object,
    /// The number that the beginning and the end of a function's call share.
    pub(crate) number: u64,
    /// Each field after its length.
    fields: &'a [u8],
}

pub(crate) const HEADER_BYTES: usize = 48;
/// A longer record would not fit on the tape.
const MOST_BYTES: usize = 4 << 20;
/// The bit by which the runtime knows a Raft.
const IS_RAFT: u64 = 1 << 62;
/// The caller of a channel that several objects were given.
pub(crate) const MANY: u64 = !IS_RAFT;

impl<'a> Record<'a> {
    pub(crate) fn fields(&self) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        let mut rest = self.fields;
        std::iter::from_fn(move || {
            let (length, after) = rest.split_first_chunk()?;
            let field;
            (field, rest) = after.split_at_checked(u32::from_le_bytes(*length) as usize)?;
            Some(field)
        })
    }

    /// The field at this place, from 0; empty if there is none.
    pub(crate) fn field(&self, place: usize) -> &'a [u8] {
        self.fields().nth(place).unwrap_or_default()
    }

    /// The name of the function that begins.
    pub(crate) fn name(&self) -> &'a str {
        str::from_utf8(self.field(0)).unwrap_or_default()
    }

    /// The kind and the text of a note.
    pub(crate) fn note(&self) -> (&'a str, &'a str) {
        self.name().split_once(':').unwrap_or((self.name(), ""))
    }

    /// A copy in which `change` has replaced each field. It gets the field's place, too.
    pub(crate) fn with_fields(&self, change: impl Fn(usize, &[u8]) -> Vec<u8>) -> OwnedRecord {
        let mut fields = Vec::new();
        for field in self.fields().enumerate().map(|(place, field)| change(place, field)) {
            fields.extend((field.len() as u32).to_le_bytes());
            fields.extend(field);
        }
        OwnedRecord { head: Record { fields: &[], ..*self }, fields: fields.into() }
    }

    /// The method and the arguments of a call or a handler that begins.
    pub(crate) fn request(&self) -> (&'a str, &'a [u8]) {
        if self.kind == Kind::Begin(Hook::Handler) {
            return (self.name(), self.field(1));
        }
        let method = str::from_utf8(self.field(1)).unwrap_or_default().trim_matches('"');
        (method, self.field(2))
    }

    /// The reply of a call or a handler that ends; none where its result says that it has failed.
    pub(crate) fn reply(&self) -> Option<&'a [u8]> {
        matches!(self.field(1), b"" | b"true" | b"null").then(|| self.field(0))
    }

    /// The object at `address` in the record's process.
    pub(crate) fn at(&self, address: u64) -> Object {
        Object { address, ..self.object }
    }
}

/// A record that outlives its reader.
pub(crate) struct OwnedRecord {
    head: Record<'static>,
    fields: Box<[u8]>,
}

impl From<&Record<'_>> for OwnedRecord {
    fn from(record: &Record<'_>) -> Self {
        Self { head: Record { fields: &[], ..*record }, fields: record.fields.into() }
    }
}

impl OwnedRecord {
    pub(crate) fn get(&self) -> Record<'_> {
        Record { fields: &self.fields, ..self.head }
    }
}

/// Reads one record after the other.
pub(crate) struct Records<'a> {
    from: &'a mut dyn BufRead,
    fields: Vec<u8>,
    is_whole: bool,
}

impl<'a> Records<'a> {
    pub(crate) fn new(from: &'a mut dyn BufRead) -> Self {
        Self { from, fields: Vec::new(), is_whole: false }
    }

    /// The next record; none at the end, and at bytes that are no record.
    pub(crate) fn next(&mut self) -> Option<Record<'_>> {
        self.is_whole = self.from.fill_buf().ok()?.is_empty();
        let mut header = [0; HEADER_BYTES];
        self.from.read_exact(&mut header).ok()?;
        let word = |place: usize| u64::from_le_bytes(header.as_chunks().0[place]);
        let (length, process) = (word(0) as u32 as usize, (word(0) >> 32) as u32);
        self.fields.resize(length.checked_sub(HEADER_BYTES).filter(|it| *it < MOST_BYTES)?, 0);
        self.from.read_exact(&mut self.fields).ok()?;
        Some(Record {
            kind: Kind::of(header[40])?,
            class: *[Class::Client, Class::Server, Class::Raft].get(usize::from(header[41]))?,
            ns: word(1),
            caller: Object { process, address: word(2) & !IS_RAFT },
            object: Object { process, address: word(3) & !IS_RAFT },
            number: word(4),
            fields: &self.fields,
        })
    }

    /// Whether all bytes were records.
    pub(crate) fn is_whole(&self) -> bool {
        self.is_whole
    }
}
