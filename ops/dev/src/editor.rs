//! Separates the lines that the user types for a node from the keys that control the cluster. It
//! does no I/O.

const BACKSPACE: u8 = 0x08;
const DELETE: u8 = 0x7f;

/// The line that is being typed. It has bytes, because a character can arrive in several reads.
#[derive(Default)]
pub(crate) struct Editor(Vec<u8>);

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Typed {
    Line(String),
    Key(char),
    NextNode,
}

impl Editor {
    pub(crate) fn push(&mut self, byte: u8) -> Option<Typed> {
        match (self.0.as_slice(), byte) {
            (_, b'\t') => return Some(Typed::NextNode),
            ([], b'1'..=b'9') => return Some(Typed::Key(byte.into())),
            ([b'/', command @ ..], b'\n' | b'\r') => {
                // An unknown key shows the help.
                let key = match command {
                    [key] => char::from(*key),
                    _ => '?',
                };
                self.0.clear();
                return Some(Typed::Key(key));
            }
            ([_, ..], b'\n' | b'\r') => {
                let line = self.text();
                self.0.clear();
                return Some(Typed::Line(line));
            }
            (_, BACKSPACE | DELETE) => {
                let mut text = self.text();
                text.pop();
                self.0 = text.into_bytes();
            }
            _ if byte.is_ascii_control() => {}
            _ => self.0.push(byte),
        }
        None
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.0).into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(input: &str) -> Vec<Typed> {
        let mut editor = Editor::default();
        input.bytes().filter_map(|byte| editor.push(byte)).collect()
    }

    #[test]
    fn letters_and_digits_inside_a_line_are_text() {
        assert_eq!(
            typed("quiz at 3/r\r\n"),
            [Typed::Line("quiz at 3/r".into())]
        );
    }

    #[test]
    fn digit_or_slash_at_the_start_of_a_line_is_a_key() {
        assert_eq!(
            typed("2/r\n\t"),
            [Typed::Key('2'), Typed::Key('r'), Typed::NextNode]
        );
    }

    #[test]
    fn unknown_command_is_neither_sent_nor_taken_for_its_first_letter() {
        assert_eq!(typed("/rooms\n"), [Typed::Key('?')]);
    }

    #[test]
    fn backspace_removes_a_whole_character() {
        assert_eq!(typed("größ\x7f\n"), [Typed::Line("grö".into())]);
    }
}
