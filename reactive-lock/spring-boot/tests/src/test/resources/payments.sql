-- No unique constraint on the order: a second charge would be a second row.
CREATE TABLE IF NOT EXISTS charge (
    id       bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    order_id text NOT NULL,
    cents    bigint NOT NULL CHECK (cents > 0)
);
