-- A rider's orders, and the feed of any node. Each body is a JSON document with the
-- version that `meta.orders_header` names.

-- Only these rows hold a passenger's name and telephone number. The table is small, so an
-- erasure can rewrite it. `key` is the SHA-256 of the order's idempotency key.
CREATE TABLE open_orders (
    key  BYTEA NOT NULL PRIMARY KEY CHECK (octet_length(key) = 32),
    body TEXT NOT NULL CHECK (body::json IS NOT NULL)
);

-- The oldest rows by `seq` are deleted.
CREATE TABLE ended_orders (
    seq  BIGINT NOT NULL PRIMARY KEY,
    key  BYTEA NOT NULL UNIQUE CHECK (octet_length(key) = 32),
    body TEXT NOT NULL CHECK (body::json IS NOT NULL)
);

CREATE TABLE feed (
    number BIGINT NOT NULL PRIMARY KEY CHECK (number > 0),
    body   TEXT NOT NULL CHECK (body::json IS NOT NULL)
);
