-- P34.1: a proven boarding opens a driver's next slot. So a lane has at most two live slots, both of one key, and the
-- earlier one is firm and has its boarding secret (purpose 4). The later one gets no such secret while both are live.

DROP INDEX one_live_slot_per_driver_lane;
CREATE INDEX live_slots_by_driver_lane ON slots (lane) WHERE role = 1 AND outcome IS NULL;

CREATE OR REPLACE FUNCTION slots_begin_live() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    IF NEW.outcome IS NOT NULL OR NEW.role = 1 AND EXISTS (
        SELECT 1 FROM slots AS live WHERE live.role = 1 AND live.outcome IS NULL AND live.lane = NEW.lane
            AND (live.key <> NEW.key OR live.firm_at IS NULL OR NOT EXISTS (
                SELECT 1 FROM secrets WHERE key = live.key AND lane = live.lane AND slot = live.slot AND purpose = 4))) THEN
        RAISE EXCEPTION 'another slot of this lane is live, and not boarded'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION one_party_on_board() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
    IF NEW.purpose = 4 AND EXISTS (
        SELECT 1 FROM slots WHERE role = 1 AND outcome IS NULL AND lane = NEW.lane AND key = NEW.key AND slot < NEW.slot) THEN
        RAISE EXCEPTION 'an earlier ride of this lane is on board'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER one_party_on_board BEFORE INSERT ON secrets FOR EACH ROW EXECUTE FUNCTION one_party_on_board();
