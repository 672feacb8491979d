-- ANALYZE copies sampled values into the server's statistics, where they outlast an erasure. So the columns that may
-- hold names or places get no statistics. Setting a column's type deletes the samples that it has.

ALTER TABLE open_orders  ALTER COLUMN body  TYPE TEXT,  ALTER COLUMN body  SET STATISTICS 0;
ALTER TABLE ended_orders ALTER COLUMN body  TYPE TEXT,  ALTER COLUMN body  SET STATISTICS 0;
ALTER TABLE feed         ALTER COLUMN body  TYPE TEXT,  ALTER COLUMN body  SET STATISTICS 0;
ALTER TABLE secrets      ALTER COLUMN bytes TYPE BYTEA, ALTER COLUMN bytes SET STATISTICS 0;
