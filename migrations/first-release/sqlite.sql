-- Gives a journal of release 3337542 the schema of 0001, which allows greater fares.
--
-- SQLite cannot alter a CHECK. A wider one holds for all stored rows, so the text of the
-- schema may be replaced (https://sqlite.org/lang_altertable.html#otheralter).

PRAGMA writable_schema = ON;
UPDATE sqlite_schema
SET sql = replace(sql, 'CHECK (fare BETWEEN 0 AND 1000000000)', 'CHECK (fare BETWEEN 0 AND 1000000000000)')
WHERE type = 'table' AND name = 'slots';
PRAGMA writable_schema = RESET;

-- Raises the schema version in the header, as every change of the schema must.
CREATE TABLE schema_changed (unused INTEGER);
DROP TABLE schema_changed;
