-- A ride's name is the beginning of its REQUEST's id, so this index finds a ride by its name.

CREATE INDEX slots_by_request ON slots (request);
