-- The bookings of a backup are held until they are confirmed.
UPDATE booking SET record = json_set(record, '$.is_restored', json('true'))
WHERE (SELECT copied_at FROM office) IS NOT NULL;

-- A booking names its driver, so that a revocation and an erasure reach it. A shared plate names none.
UPDATE booking SET record = json_set(record, '$.driver', (
    SELECT CASE count(*) WHEN 1 THEN min(identity) END FROM member
    WHERE json_extract(form, '$.vehicle.plate') = json_extract(record, '$.status.car.plate')
));
