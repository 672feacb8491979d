//! Transactions that are collected as a script and sent at once.
//!
//! SQLite runs on a thread of its own, and each statement costs two thread switches: for
//! the ten rows of a signed promise that is more than the writes themselves. So a batch
//! first becomes a script, which assumes that every statement changes something. If a
//! record is stored already, that is wrong: the script fails, and with it the whole
//! transaction.

use super::{Execute, Row, Value};
use crate::Error;

/// A value that outlives its record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OwnedValue {
    Int(Option<i64>),
    Bytes(Option<Vec<u8>>),
    Text(Option<String>),
}

impl From<&Value<'_>> for OwnedValue {
    fn from(value: &Value<'_>) -> Self {
        match *value {
            Value::Int(value) => Self::Int(value),
            Value::Bytes(value) => Self::Bytes(value.map(<[u8]>::to_vec)),
            Value::Text(value) => Self::Text(value.map(str::to_owned)),
        }
    }
}

/// Fails when the previous statement changed nothing, because the value must not be null.
const GUARD_STATEMENT: &str = "INSERT INTO meta (name, value) SELECT 'guard', NULL WHERE changes() = 0;";

/// A transaction as one text, with numbered parameters.
#[derive(Debug)]
pub(crate) struct Script {
    sql: String,
    values: Vec<OwnedValue>,
}

impl Default for Script {
    fn default() -> Self {
        Self { sql: "BEGIN IMMEDIATE;".to_owned(), values: Vec::new() }
    }
}

impl Script {
    /// The complete text, and the values.
    pub(crate) fn finish(self) -> (String, Vec<OwnedValue>) {
        (self.sql + "COMMIT", self.values)
    }

    /// Adds a statement. Its parameters `$1`, `$2` … get the next numbers.
    fn add(&mut self, sql: &str, values: &[Value<'_>]) {
        // A conflict that is normally ignored must fail here.
        let strict = sql.strip_suffix("DO NOTHING").and_then(|rest| rest.split(" ON CONFLICT ").next());
        let sql = strict.unwrap_or(sql);
        let mut parts = sql.split('$');
        self.sql.push_str(parts.next().unwrap_or_default());
        for part in parts {
            let digits = part.bytes().take_while(u8::is_ascii_digit).count();
            let number: usize = part[..digits].parse().unwrap_or(0);
            self.sql.push('$');
            self.sql.push_str(&(number + self.values.len()).to_string());
            self.sql.push_str(&part[digits..]);
        }
        self.sql.push(';');
        self.values.extend(values.iter().map(OwnedValue::from));
        let plain = sql.starts_with("INSERT") && sql.contains(" VALUES ") && !sql.contains(" ON CONFLICT ");
        // An insert or delete without an error has the intended result.
        if !plain && !sql.starts_with("DELETE") {
            self.sql.push_str(GUARD_STATEMENT);
        }
    }
}

impl Execute for Script {
    /// Adds the statement to the script.
    async fn execute(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<u64, Error> {
        self.add(sql, values);
        Ok(1)
    }

    /// A script cannot query: such a batch takes the normal way.
    async fn fetch(&mut self, _: &'static str, _: &[Value<'_>]) -> Result<Vec<Row>, Error> {
        Err(Error::conflict("it depends on what is stored"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_parameters_across_statements_and_guards_against_no_change() {
        let mut script = Script::default();
        let row = [1.into(), [7_u8, 8].as_slice().into()];
        script.add("INSERT INTO a VALUES ($1, $2) ON CONFLICT (x) DO NOTHING", &row);
        script.add("DELETE FROM b", &[]);
        script.add("UPDATE c SET x = $2 WHERE y = $1 AND z > $1", &["k".into(), 12.into()]);
        let (sql, values) = script.finish();
        let expected = [
            "BEGIN IMMEDIATE;INSERT INTO a VALUES ($1, $2);DELETE FROM b;",
            "UPDATE c SET x = $4 WHERE y = $3 AND z > $3;",
            GUARD_STATEMENT,
            "COMMIT",
        ];
        assert_eq!(sql, expected.concat());
        let texts = [OwnedValue::Text(Some("k".to_owned())), OwnedValue::Int(Some(12))];
        assert_eq!(values[..2], [OwnedValue::Int(Some(1)), OwnedValue::Bytes(Some(vec![7, 8]))]);
        assert_eq!(values[2..], texts);
    }
}
