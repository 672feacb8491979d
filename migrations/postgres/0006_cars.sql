-- One journal holds all cars of a fleet. `car` is a car's name, and empty in the journal of a single node.
-- An evicted slot has ended, and its car reads it only when something names it (P11.10).

ALTER TABLE keys   ADD COLUMN car TEXT NOT NULL DEFAULT '';
ALTER TABLE outbox ADD COLUMN car TEXT NOT NULL DEFAULT '';
ALTER TABLE slots  ADD COLUMN car TEXT NOT NULL DEFAULT '';
ALTER TABLE slots  ADD COLUMN is_evicted BIGINT NOT NULL DEFAULT 0
    CHECK (is_evicted = 0 OR is_evicted = 1 AND outcome IS NOT NULL);

DROP INDEX live_slots_by_driver_lane;
CREATE INDEX live_slots_by_driver_lane ON slots (car, lane) WHERE role = 1 AND outcome IS NULL;

-- A single node writes none of these.
CREATE INDEX keys_of_cars ON keys (car, seq) WHERE car <> '';
CREATE INDEX outbox_of_cars ON outbox (car, seq) WHERE car <> '';
CREATE INDEX rides_of_cars ON slots (car, ride) WHERE car <> '';
CREATE INDEX accepts_of_cars ON slots (accept) WHERE car <> '';
CREATE INDEX agreements_of_cars ON slots (agreement) WHERE car <> '';
CREATE INDEX loaded_slots_of_cars ON slots (car) WHERE car <> '' AND is_evicted = 0;
CREATE INDEX evicted_slots ON slots (ended_at) WHERE is_evicted = 1;

-- What a single driver keeps in the JSON files of its home.
CREATE TABLE documents (
    car   TEXT NOT NULL,
    name  TEXT NOT NULL,
    bytes BYTEA NOT NULL,
    PRIMARY KEY (car, name)
);
ALTER TABLE documents ALTER COLUMN bytes SET STATISTICS 0;

-- The entries of a fleet's feed name their car, and their number in that car's own feed.
ALTER TABLE feed ADD COLUMN car  TEXT GENERATED ALWAYS AS (body::json ->> 'car') STORED;
ALTER TABLE feed ADD COLUMN ride TEXT GENERATED ALWAYS AS (body::json -> 'entry' ->> 'ride') STORED;
ALTER TABLE feed ADD COLUMN car_number BIGINT GENERATED ALWAYS AS ((body::json ->> 'car_number')::bigint) STORED;
CREATE INDEX feed_by_car ON feed (car, car_number) WHERE car IS NOT NULL;
CREATE INDEX feed_by_ride ON feed (ride, number) WHERE ride IS NOT NULL;

-- P3.4 holds for each car, over all its keys.
CREATE OR REPLACE FUNCTION slots_begin_live() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    IF NEW.outcome IS NOT NULL OR NEW.role = 1 AND EXISTS (
        SELECT 1 FROM slots AS live WHERE live.role = 1 AND live.outcome IS NULL AND live.car = NEW.car AND live.lane = NEW.lane
            AND (live.key <> NEW.key OR live.firm_at IS NULL OR NOT EXISTS (
                SELECT 1 FROM secrets WHERE key = live.key AND lane = live.lane AND slot = live.slot AND purpose = 4))) THEN
        RAISE EXCEPTION 'another slot of this lane is live, and not boarded'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION slots_have_the_car_of_their_key() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM keys WHERE key = NEW.key AND car <> NEW.car) THEN
        RAISE EXCEPTION 'the key is that of another car'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER slots_have_the_car_of_their_key BEFORE INSERT ON slots FOR EACH ROW
    EXECUTE FUNCTION slots_have_the_car_of_their_key();

CREATE TRIGGER keys_keep_their_car BEFORE UPDATE OF car ON keys FOR EACH ROW
    EXECUTE FUNCTION refuse('a key never changes its car');

CREATE TRIGGER slots_keep_their_car BEFORE UPDATE OF car ON slots FOR EACH ROW
    EXECUTE FUNCTION refuse('a slot never changes its car');
