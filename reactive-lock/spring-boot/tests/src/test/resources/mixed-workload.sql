SELECT fencing_guard_lift('product');
UPDATE product SET units = 1000000;
SELECT fencing_guard_enforce('product', $$'item:' || sku$$);

-- Records the stock that each committed sale leaves.
CREATE TABLE sale (units int NOT NULL);
CREATE FUNCTION record_sale() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    INSERT INTO sale VALUES (NEW.units);
    RETURN NULL;
END $$;
CREATE TRIGGER record_sale AFTER UPDATE ON product FOR EACH ROW EXECUTE FUNCTION record_sale();

-- Delays new orders while slowness is active. A sequence counts them, because it is not rolled back.
CREATE TABLE slowness AS SELECT false AS active;
CREATE SEQUENCE slow_inserts;
CREATE FUNCTION delay_order() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    PERFORM nextval('slow_inserts') FROM slowness WHERE active;
    WHILE (SELECT active FROM slowness) LOOP
        PERFORM pg_sleep(0.5);
    END LOOP;
    RETURN NEW;
END $$;
CREATE TRIGGER delay_order BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION delay_order();
