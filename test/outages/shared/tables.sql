create table orders (id serial primary key, item text not null);
insert into orders (item) values ('mug'), ('tea');
create table tools (name text primary key, path text not null);
insert into tools values ('lookup', '/lookups');
