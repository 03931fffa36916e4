create table orders (
  id bigint primary key,
  taken_by text not null,
  created_at timestamptz not null default now()
);

-- Mails to send, written in the transaction of their order.
create table outbox (
  order_id bigint primary key references orders,
  queued_at timestamptz not null default clock_timestamp()
);
