-- The store of a co-op's office. Times are milliseconds since 1970, days are YYYY-MM-DD, keys are hexadecimal.

-- The profile and its issuer share a row, so that they change together.
CREATE TABLE office (
    id             INTEGER PRIMARY KEY CHECK (id = 1),
    profile        TEXT    NOT NULL, -- as sealed by the root key
    issuer_secret  BLOB    NOT NULL CHECK (length(issuer_secret) = 32),
    staff_token    TEXT    NOT NULL,
    revocation     BLOB,             -- NULL: to be signed
    revocation_seq INTEGER NOT NULL DEFAULT 0,
    revocation_at  INTEGER NOT NULL DEFAULT 0
) STRICT;

CREATE TABLE application (
    id       INTEGER PRIMARY KEY, -- rises with the order of arrival
    identity TEXT    NOT NULL UNIQUE,
    code     TEXT    UNIQUE,      -- NULL: declined
    at       INTEGER NOT NULL,    -- when it came, or was declined
    source   TEXT    NOT NULL,    -- the prefix of the sender's address
    form     TEXT    NOT NULL     -- name, licence and vehicle as JSON
) STRICT;

CREATE INDEX application_by_age ON application (at);

CREATE TABLE member (
    identity           TEXT    PRIMARY KEY,
    serial             INTEGER NOT NULL UNIQUE,
    form               TEXT    NOT NULL, -- the approved application
    salt               BLOB    NOT NULL CHECK (length(salt) = 32),
    licence_ends       TEXT    NOT NULL,
    insurance_ends     TEXT    NOT NULL,
    approved_at        INTEGER NOT NULL,
    pass_at            INTEGER,          -- when the current pass was issued; NULL: a new one is due
    credential_until   INTEGER,          -- the end of the latest credential with this serial
    revoked_for        TEXT,             -- NULL: not revoked
    refused_complaints INTEGER NOT NULL DEFAULT 0,
    photo              BLOB    NOT NULL
) STRICT;

-- Rows stay, so that no serial is given twice.
CREATE TABLE revoked (
    serial INTEGER PRIMARY KEY,
    issuer TEXT    NOT NULL,
    until  INTEGER NOT NULL -- no credential with this serial lasts longer
) STRICT;

CREATE TABLE complaint (
    id      INTEGER PRIMARY KEY AUTOINCREMENT,
    digest  BLOB    NOT NULL UNIQUE, -- of agreement, text and contact
    member  TEXT    NOT NULL REFERENCES member (identity),
    closed  INTEGER NOT NULL DEFAULT 0,
    at      INTEGER NOT NULL,
    ride    TEXT    NOT NULL,
    ride_at INTEGER NOT NULL,
    total   TEXT,
    text    TEXT    NOT NULL,
    contact TEXT    NOT NULL,
    receipt BLOB    NOT NULL
) STRICT;

CREATE INDEX complaint_by_member ON complaint (member, closed);
