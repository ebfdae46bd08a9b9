-- an enforced row whose lock has had a holder
CREATE TABLE item AS SELECT 'apple' AS sku, 0 AS units;
SELECT fencing_guard_enforce('item', $$'item:' || sku$$);
INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:apple', 1, repeat('1', 32));
-- a fence that was raised by mistake
INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:42', 4000000000000000, repeat('0', 32));
