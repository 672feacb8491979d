-- Gives a journal of release 3337542 the schema of 0001, which allows greater fares.

ALTER TABLE slots
    DROP CONSTRAINT slots_fare_check,
    ADD CONSTRAINT slots_fare_check CHECK (fare BETWEEN 0 AND 1000000000000);
