-- a fence that was raised by mistake
INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:42', 4000000000000000, repeat('0', 32));
