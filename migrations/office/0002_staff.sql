-- Clerks' sessions, the audit log, erasure, and what a revocation needs under a wrong clock or after a restore.

-- The list of revoked serials is signed whenever it is asked for. `revocation_seq` rises with each revocation.
ALTER TABLE office DROP COLUMN revocation;
ALTER TABLE office DROP COLUMN revocation_at;
-- When this store was copied into a backup. NULL: it is no copy, or has had a new issuer since.
ALTER TABLE office ADD COLUMN copied_at INTEGER;

ALTER TABLE member ADD COLUMN erased INTEGER NOT NULL DEFAULT 0;

-- The `revocation_seq` that listed the serial.
ALTER TABLE revoked ADD COLUMN seq INTEGER NOT NULL DEFAULT 0;
-- Whose serial it was, and the end of its latest credential. NULL: not known.
ALTER TABLE revoked ADD COLUMN member TEXT;
ALTER TABLE revoked ADD COLUMN credential_until INTEGER;
-- NULL: the serial was only replaced, as for another vehicle.
ALTER TABLE revoked ADD COLUMN reason TEXT;
-- The licence number of a member that the staff have revoked. Erasure leaves only its digest.
ALTER TABLE revoked ADD COLUMN licence TEXT;
ALTER TABLE revoked ADD COLUMN licence_digest BLOB;

UPDATE revoked SET member = identity, reason = revoked_for, licence = json_extract(form, '$.licence')
FROM member WHERE member.serial = revoked.serial AND revoked_for IS NOT NULL;

-- The agreement, whether its rider has signed the complaint, and while that is open a digest of the sender's address.
ALTER TABLE complaint ADD COLUMN agreement BLOB;
ALTER TABLE complaint ADD COLUMN signed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE complaint ADD COLUMN source BLOB;

-- A sign-in link, which becomes a session with another secret when it is used.
CREATE TABLE session (
    digest       BLOB    PRIMARY KEY, -- of the secret
    clerk        TEXT    NOT NULL,
    signed_in_at INTEGER,             -- NULL: the link is not used yet
    until        INTEGER NOT NULL
) STRICT;

CREATE TABLE audit (
    id     INTEGER PRIMARY KEY AUTOINCREMENT,
    at     INTEGER NOT NULL,
    actor  TEXT    NOT NULL,
    action TEXT    NOT NULL,
    member TEXT,
    serial INTEGER,
    detail TEXT    NOT NULL,          -- emptied when the member is erased
    count  INTEGER NOT NULL DEFAULT 1 -- wrong sign-ins share an entry
) STRICT;

CREATE INDEX audit_by_member ON audit (member);
CREATE INDEX audit_by_action ON audit (action);

-- Members whose questions were refused for their time, since the last one that was not.
CREATE TABLE clock_report (
    member   TEXT    PRIMARY KEY,
    at       INTEGER NOT NULL,
    ahead_ms INTEGER NOT NULL -- of the office's clock
) STRICT;
