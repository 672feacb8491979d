-- A rider's orders, and the feed of any node. Each body is a JSON document with the
-- version that `meta.orders_header` names.

-- Only these rows hold a passenger's name and telephone number. The table is small, so an
-- erasure can rewrite it. `key` is the SHA-256 of the order's idempotency key.
CREATE TABLE open_orders (
    key  BLOB NOT NULL PRIMARY KEY CHECK (length(key) = 32),
    body TEXT NOT NULL CHECK (json_valid(body))
) STRICT;

-- The oldest rows by `seq` are deleted.
CREATE TABLE ended_orders (
    seq  INTEGER NOT NULL PRIMARY KEY,
    key  BLOB NOT NULL UNIQUE CHECK (length(key) = 32),
    body TEXT NOT NULL CHECK (json_valid(body))
) STRICT;

CREATE TABLE feed (
    number INTEGER NOT NULL PRIMARY KEY CHECK (number > 0),
    body   TEXT NOT NULL CHECK (json_valid(body))
) STRICT;
