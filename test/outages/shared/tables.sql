create table orders (id serial primary key, item text not null);
insert into orders (item) values ('mug'), ('tea');
create table tools (name text primary key, path text not null);
insert into tools values ('lookup', '/lookups');
create table receipts (id text not null);
create table unique_receipts (id text primary key);
