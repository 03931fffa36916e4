CREATE TABLE orders (id serial PRIMARY KEY, email text NOT NULL);
CREATE INDEX ON orders (lower(email));
INSERT INTO orders (email) SELECT 'customer' || n || '@example.com' FROM generate_series(1, 10) n;
CREATE TABLE refunds (id serial PRIMARY KEY);
