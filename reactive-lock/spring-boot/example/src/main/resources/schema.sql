CREATE TABLE IF NOT EXISTS product (sku text PRIMARY KEY, units int NOT NULL CHECK (units >= 0));
CREATE TABLE IF NOT EXISTS orders (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    reference uuid NOT NULL UNIQUE,
    sku text NOT NULL,
    shipped boolean NOT NULL
);
CREATE TABLE IF NOT EXISTS review (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    sku text NOT NULL,
    comment text NOT NULL
);
CREATE TABLE IF NOT EXISTS inventory (counted_at timestamp with time zone NOT NULL, units bigint NOT NULL);

-- Insert only once, because in production the enforced table later rejects writes that bypass the guard.
INSERT INTO product SELECT '4711', 150 WHERE NOT EXISTS (SELECT 1 FROM product);
