CREATE TABLE orders AS SELECT id, md5(id::text) AS note FROM generate_series(1, 20) id;
CREATE TABLE items AS SELECT id, id % 20 + 1 AS order_id FROM generate_series(1, 60) id;
CREATE TABLE customers AS SELECT id, 'user' || id AS name FROM generate_series(1, 200000) id;
CREATE INDEX ON customers (name);
ANALYZE;
