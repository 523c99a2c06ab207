from postgres import query

query("create table if not exists orders (id uuid primary key default gen_random_uuid())")
