-- The desk: its bookings, and whom it notifies.

CREATE TABLE booking (
    id     TEXT PRIMARY KEY,
    hailed TEXT,         -- the member who has been told that the desk hails it
    record TEXT NOT NULL -- JSON
) STRICT;

CREATE TABLE subscription (
    owner   TEXT    PRIMARY KEY,        -- the id of a booking, or the key of a member
    push    TEXT    NOT NULL,           -- endpoint and keys as JSON
    budget  INTEGER NOT NULL,           -- subscriptions with the same number share a rate limit
    until   INTEGER,                    -- NULL: it is erased with its booking
    reason  TEXT,                       -- the newest push, until it is sent
    due_at  INTEGER NOT NULL DEFAULT 0, -- its next try
    made_at INTEGER NOT NULL DEFAULT 0
) STRICT;

CREATE INDEX subscription_by_due ON subscription (due_at) WHERE reason IS NOT NULL;
