CREATE TABLE products AS SELECT id, md5(id::text) AS name FROM generate_series(1, 100) id;
ALTER TABLE products ADD PRIMARY KEY (id);
ANALYZE;
