-- Run this as the database owner, after schema.sql and fencing_guard.sql. The user "shop" must exist.

-- The table rejects writes without the lock of Sales.sell.
SELECT fencing_guard_enforce('product', $$'item:' || sku$$);

GRANT USAGE ON SCHEMA public TO shop;
GRANT SELECT, INSERT, UPDATE ON product, orders, review, inventory TO shop;

-- For the guard
GRANT SELECT, INSERT, UPDATE ON fencing_guard TO shop;
GRANT SELECT, INSERT, UPDATE, DELETE ON fencing_guard_operation TO shop;

-- For the daily cleanup
GRANT DELETE ON fencing_guard TO shop;
GRANT EXECUTE ON FUNCTION fencing_guard_clean(interval) TO shop;
