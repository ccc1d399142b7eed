//! Writes and reads a list of notes as the two JSON fields `notes` and `subjects`. Use this module
//! with `#[serde(flatten, with = …)]`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Note;
use crate::old_reports::UNKNOWN_SUBJECT;

#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StoredNotes {
    /// Notes about the whole session.
    notes: Vec<String>,
    /// The notes together with their subjects, which determine where each note is shown. The list
    /// covers the entries of `notes`. It also covers the notes that are shown after the compiler
    /// errors if a lab does not build.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    subjects: Vec<Note>,
}

pub(crate) fn serialize<S: Serializer>(notes: &[Note], serializer: S) -> Result<S::Ok, S::Error> {
    let listed = notes.iter().filter(|note| !note.is_in_build_error);
    let texts = listed.map(|note| note.text.clone()).collect();
    StoredNotes { notes: texts, subjects: notes.to_vec() }.serialize(serializer)
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Note>, D::Error> {
    let StoredNotes { notes: texts, subjects } = StoredNotes::deserialize(deserializer)?;
    let mut listed = texts.iter().map(|text| {
        let stored = subjects.iter().find(|note| note.text == *text);
        stored.cloned().unwrap_or_else(|| Note::new(text, UNKNOWN_SUBJECT))
    });
    // The field `notes` determines the order of its entries. The other notes keep their positions
    // in `subjects`.
    let in_order = subjects.iter().filter_map(|note| {
        if texts.contains(&note.text) {
            listed.next()
        } else {
            Some(Note { is_in_build_error: true, ..note.clone() })
        }
    });
    let mut notes: Vec<Note> = in_order.collect();
    notes.extend(listed);
    Ok(notes)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use serde_json::value::Serializer;

    use super::*;
    use crate::remarks::Subject;

    #[test]
    fn note_in_a_build_error_is_stored_only_among_the_subjects() {
        let notes = [
            Note::new("first", Subject::Deadline),
            Note { is_in_build_error: true, ..Note::new("second", Subject::Files) },
            Note::new("third", Subject::Session),
        ];
        let stored = serialize(&notes, Serializer).unwrap();
        assert_eq!(stored["notes"], json!(["first", "third"]));
        assert_eq!(stored["subjects"][1], json!({"text": "second", "subject": "files"}));
        assert_eq!(deserialize(stored).unwrap(), notes);
    }
}
