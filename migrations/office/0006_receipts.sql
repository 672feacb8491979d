-- The receipts of booked rides. The desk's journal has them too, but is in no backup.

CREATE TABLE receipt (
    ride TEXT PRIMARY KEY, -- its id at the desk
    file BLOB NOT NULL
) STRICT;
