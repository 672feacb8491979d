-- The files that prove how a booked ride was corrected and paid, so that a backup holds them.
ALTER TABLE receipt ADD COLUMN correction BLOB;
ALTER TABLE receipt ADD COLUMN payment BLOB;

-- A complaint follows the account of its ride. `total` is then what binds the rider.
ALTER TABLE complaint ADD COLUMN correction INTEGER; -- the counter of the rider's note that signs the correction in force
ALTER TABLE complaint ADD COLUMN balance TEXT; -- JSON
ALTER TABLE complaint ADD COLUMN correction_file BLOB;
ALTER TABLE complaint ADD COLUMN payment_file BLOB;

CREATE INDEX complaint_by_agreement ON complaint (agreement);
