-- The detail of an entry as a code with arguments, in JSON. NULL: it has no detail, or only the English one.
ALTER TABLE audit ADD COLUMN message TEXT;
