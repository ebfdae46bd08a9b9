-- The columns of the lock table that the page uses, and a held lock with its fence.
CREATE TABLE reactive_lock (name text PRIMARY KEY, token bigint NOT NULL, holder uuid);
INSERT INTO reactive_lock VALUES ('item:42', 1795812345678901, repeat('a', 32)::uuid);
INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:42', 1795812345678901, repeat('a', 32));
