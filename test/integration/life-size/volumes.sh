#!/bin/sh
# volumes.sh DIRECTORY POSTGRES_PROGRAMS: generates NAME.tar and NAME.checksum for each volume, unless DIRECTORY has them.
set -eu
[ ! -e "$1/complete" ] || exit 0
# The servers end with this PID namespace.
[ $$ = 1 ] || exec unshare --pid --net --kill-child sh "$0" "$@"
here=${0%/*}
rm -rf "$1"
mkdir -p "$1/work/queue"
cd "$1/work"
chown postgres .
export PATH="$2:$PATH" TZ=UTC PGDATA="$PWD/data" PGHOST="$PWD" REDIS_SOCKET="$PWD/redis" UPLOADS=uploads

generate() { node "$here/contents/main.ts" "$@"; }
as_postgres() { setpriv --reuid postgres --regid postgres --clear-groups "$@"; }

generate uploads uploads/archive 50000 500 1
generate lines notes 2000000 640 2
generate lines profiles 200000 60 3
generate lines sessions 20000 10 4

as_postgres initdb --no-sync --auth trust --no-locale --encoding UTF8
echo 'host all all all trust' >>data/pg_hba.conf
as_postgres pg_ctl start -l log -o "-k $PWD -c listen_addresses= -c fsync=off -c wal_level=minimal -c max_wal_senders=0"
psql -U postgres -v ON_ERROR_STOP=1 <<SQL
begin;
create table inserted (id bigint primary key);
create table customers (id bigserial, profile text);
create table orders (
  id bigserial,
  customer bigint default 1 + random() * 199999,
  placed timestamptz default now() - random() * interval '5 years',
  cents int default random() * 50000,
  views int default 0,
  token uuid default gen_random_uuid(),
  note text
);
copy customers (profile) from '$PWD/profiles' (freeze);
copy orders (note) from '$PWD/notes' (freeze);
alter table customers add primary key (id);
alter table orders add primary key (id);
create index on orders (customer, placed);
commit;
vacuum analyze;
SQL

redis-server --port 0 --unixsocket "$REDIS_SOCKET" --dir queue &
timeout 60 sh -c 'until [ -S redis ]; do sleep 0.1; done'
awk '{ print "hset sessions " NR " \"" $0 "\"" }' sessions | redis-cli -s redis --pipe

for name in data uploads queue; do sh "$here/checksum.sh" $name >../$name.checksum; done
as_postgres pg_ctl stop
redis-cli -s redis shutdown save
for name in data uploads queue; do tar -C $name --numeric-owner --owner 999 --group 999 -cf ../$name.tar .; done
cd ..
rm -rf work
touch complete
