create table orders (
  id bigint generated always as identity primary key,
  item text not null,
  status text not null default 'new'
);
create index on orders (id) where status = 'new';
