//! Parses the binary records that `grader/go/runtime/record.go` and `tape.go` write during a run.

use std::io::BufRead;

/// A kind of Go function whose calls are recorded. The discriminant is the letter that marks its
/// records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Hook {
    /// A function that creates a server or a client. The name in its record consists of the package
    /// name followed by the parameter names.
    Constructor = b'M',
    /// An RPC handler. Its start record contains the arguments, and its end record contains the
    /// reply.
    Handler = b'H',
    /// Any other exported method of a server or a client. Its records contain the parameters and
    /// the return values.
    Method = b'X',
    /// A function that sends an RPC. Its start record contains the method and the arguments. Its
    /// end record contains the reply and the return value.
    Call = b'C',
    /// A network function that creates, connects, enables or disables an endpoint, or that sets a
    /// network mode.
    Network = b'N',
    /// A function that writes to persistent storage. Its record contains the sizes of the written
    /// data in bytes.
    Save = b'S',
    /// A function that copies a server's persistent storage. Testers do this when they crash the
    /// server.
    Copy = b'D',
}

/// The role of a recorded object in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Class {
    /// An object that makes RPC calls but has no RPC handlers. This is also the placeholder in
    /// records that do not concern a server or a client.
    Client,
    /// An object that has RPC handlers.
    Server,
    /// An object that has the handlers and the methods of a Raft (see `inspector/roles.go`).
    Raft,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecordKind {
    /// A recorded function is called. The first field of the record is the function's name, except
    /// for a [`Hook::Constructor`].
    Begin(Hook),
    /// A recorded function returns.
    End(Hook),
    /// A value was received from a channel that belongs to the record's `caller`. The record's only
    /// field is the value.
    Receive,
    /// The record's `caller` prints text. The record's only field is the text.
    Print,
    /// A process starts. The record's only field is the path of the process's program.
    Program,
    /// A process has exited. The address in the record's `object` is the process ID. The
    /// record's `call_id` encodes an [`Exit`](crate::exit::Exit).
    Exit,
    /// An attempt at the test starts. This is either the first attempt or a retry.
    Attempt,
    /// A message from the grader's own code in the test process. See [`Record::note`].
    Note,
    /// A goroutine takes a lock or waits. The record's two fields are the function name and the
    /// file path of that place in the code. The record's `call_id` contains the line number.
    Step,
    /// The unshortened arguments or results of the key/value operation with the record's `call_id`.
    WholeValues,
}

impl RecordKind {
    fn from_letter(letter: u8) -> Option<Self> {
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
                b'V' => Self::WholeValues,
                _ => return None,
            },
        })
    }
}

/// Identifies an object in a Go process, either by its address or by the call ID of its
/// constructor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ObjectId {
    pub(crate) process: u32,
    /// The object's address or its constructor's call ID. The value 0 means no object.
    pub(crate) address: u64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Record<'a> {
    pub(crate) kind: RecordKind,
    pub(crate) class: Class,
    /// The time of the record, in nanoseconds since the start of the run.
    pub(crate) ns: u64,
    /// The object on whose behalf the current goroutine was running.
    pub(crate) caller: ObjectId,
    /// The receiver of the method, or the object that the constructor creates.
    pub(crate) object: ObjectId,
    /// An ID that is shared by the start record and the end record of one function call.
    pub(crate) call_id: u64,
    /// The encoded fields of the record. Each field is preceded by its length as a little-endian
    /// `u32`.
    fields: &'a [u8],
}

pub(crate) const HEADER_BYTES: usize = 48;
/// Upper bound for the size of a record's fields, in bytes. A longer record would not fit into the
/// Go runtime's record buffer.
const MAX_RECORD_BYTES: usize = 4 << 20;
/// Maximum time of a record, in nanoseconds. Go measures time with an `int64`. Later times are
/// reduced to this value, so that adding a duration to a time cannot overflow.
const MAX_NS: u64 = i64::MAX as u64;
/// The bit that the Go runtime sets in an object's address to mark the object as a Raft.
const RAFT_FLAG: u64 = 1 << 62;
/// The `caller` address in a `Receive` record for a channel that was passed to several Rafts.
pub(crate) const SHARED_CHANNEL_OWNER: u64 = !RAFT_FLAG;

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

    /// Returns the field at the zero-based `index`, or an empty slice if there is no such field.
    pub(crate) fn field(&self, index: usize) -> &'a [u8] {
        self.fields().nth(index).unwrap_or_default()
    }

    /// Returns the first field as a string. In most `Begin` records, this is the name of the called
    /// function.
    pub(crate) fn name(&self) -> &'a str {
        str::from_utf8(self.field(0)).unwrap_or_default()
    }

    /// Returns the kind and the text of a `Note` record, which has the form `kind:text`.
    pub(crate) fn note(&self) -> (&'a str, &'a str) {
        self.name().split_once(':').unwrap_or((self.name(), ""))
    }

    /// Returns a copy of the record in which each field is replaced by the result of `transform`.
    /// `transform` receives the index and the content of the field.
    pub(crate) fn map_fields(&self, transform: impl Fn(usize, &[u8]) -> Vec<u8>) -> OwnedRecord {
        let mut fields = Vec::new();
        for field in self.fields().enumerate().map(|(index, field)| transform(index, field)) {
            fields.extend((field.len() as u32).to_le_bytes());
            fields.extend(field);
        }
        OwnedRecord { head: Record { fields: &[], ..*self }, fields: fields.into() }
    }

    /// Returns the RPC method and the JSON arguments from the start record of a call or a handler.
    pub(crate) fn request(&self) -> (&'a str, &'a [u8]) {
        if self.kind == RecordKind::Begin(Hook::Handler) {
            return (self.name(), self.field(1));
        }
        let method = str::from_utf8(self.field(1)).unwrap_or_default().trim_matches('"');
        (method, self.field(2))
    }

    /// Returns the JSON reply from the end record of a call or a handler, or `None` if the return
    /// value indicates a failure.
    pub(crate) fn reply(&self) -> Option<&'a [u8]> {
        matches!(self.field(1), b"" | b"true" | b"null").then(|| self.field(0))
    }

    /// Returns the ID of the object at `address` in this record's process.
    pub(crate) fn object_at(&self, address: u64) -> ObjectId {
        ObjectId { address, ..self.object }
    }
}

/// A record that owns its fields, so that it can be stored after the reader has moved on.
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
    pub(crate) fn as_record(&self) -> Record<'_> {
        Record { fields: &self.fields, ..self.head }
    }
}

/// Reads records one at a time from a recording.
pub(crate) struct RecordReader<'a> {
    input: &'a mut dyn BufRead,
    fields: Vec<u8>,
    is_complete: bool,
}

impl<'a> RecordReader<'a> {
    pub(crate) fn new(input: &'a mut dyn BufRead) -> Self {
        Self { input, fields: Vec::new(), is_complete: false }
    }

    /// Returns the next record, or `None` at the end of the input or at bytes that are not a valid
    /// record.
    pub(crate) fn next(&mut self) -> Option<Record<'_>> {
        self.is_complete = self.input.fill_buf().ok()?.is_empty();
        let mut header = [0; HEADER_BYTES];
        self.input.read_exact(&mut header).ok()?;
        let word = |index: usize| u64::from_le_bytes(header.as_chunks().0[index]);
        let (length, process) = (word(0) as u32 as usize, (word(0) >> 32) as u32);
        self.fields
            .resize(length.checked_sub(HEADER_BYTES).filter(|size| *size < MAX_RECORD_BYTES)?, 0);
        self.input.read_exact(&mut self.fields).ok()?;
        Some(Record {
            kind: RecordKind::from_letter(header[40])?,
            class: *[Class::Client, Class::Server, Class::Raft].get(usize::from(header[41]))?,
            ns: word(1).min(MAX_NS),
            caller: ObjectId { process, address: word(2) & !RAFT_FLAG },
            object: ObjectId { process, address: word(3) & !RAFT_FLAG },
            call_id: word(4),
            fields: &self.fields,
        })
    }

    /// Returns whether the reader reached the end of the input without finding invalid or truncated
    /// data.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete
    }
}
