//! What the columns of a trip file leave open, and the flags that decide it.

use hailmesh_sim::quoted::quoted;

/// The open points of one table.
#[derive(Default)]
pub(super) struct Doubts {
    /// Readings that the values have confirmed, but that no name has proposed.
    pub(super) warnings: Vec<String>,
    /// What could change the answer, each after the role whose `--column` decides it.
    questions: Vec<(&'static str, String)>,
}

impl Doubts {
    pub(super) fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    pub(super) fn ask(&mut self, role: &'static str, question: String) {
        self.questions.push((role, question));
    }

    /// Asks whether a column has a role. `doubt` continues a sentence that begins with the column's name.
    pub(super) fn ask_whether(&mut self, role: &'static str, column: &str, doubt: &str) {
        let [read, leave_out] = [column, ""].map(|name| flag(role, name));
        self.ask(
            role,
            format!("\"{}\" {doubt}: read it with {read}, or leave it out with {leave_out}", quoted(column)),
        );
    }

    /// Asks which of two columns has a role.
    pub(super) fn ask_which(&mut self, role: &'static str, column: &str, other: &str) {
        self.ask(role, both_readings(role, column, other));
    }

    /// The first question that the user's own choices of columns do not answer.
    pub(super) fn open_question(&self, named: &[(String, String)]) -> Option<&str> {
        let open = self.questions.iter().find(|(role, _)| named.iter().all(|(own, _)| own != role));
        open.map(|(_, question)| question.as_str())
    }
}

/// The flag that gives a column a role, as a shell reads it.
pub(super) fn flag(role: &str, column: &str) -> String {
    format!("--column '{role}={}'", quoted(column).replace('\'', r"'\''"))
}

pub(super) fn both_readings(role: &str, column: &str, other: &str) -> String {
    format!(
        "the columns \"{}\" and \"{}\" may both be {role}: choose with {} or {}",
        quoted(column),
        quoted(other),
        flag(role, column),
        flag(role, other)
    )
}
