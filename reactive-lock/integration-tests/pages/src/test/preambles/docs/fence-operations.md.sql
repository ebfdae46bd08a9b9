-- an enforced row whose lock has had a holder
CREATE TABLE stock AS SELECT 7 AS sku, 0 AS units;
SELECT fencing_guard_enforce('stock', $$'item:' || sku$$);
INSERT INTO fencing_guard (resource, token, holder) VALUES ('item:7', 1, repeat('1', 32));
-- the table of the restock
CREATE TABLE item AS SELECT 'apple' AS sku, 0 AS units;
