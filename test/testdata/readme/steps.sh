#!/bin/sh
# A README's instructions. $COMPOSE is the command, and $CURL requests the published port. Only results go to standard output.
set -eu

# Traefik needs a moment to notice a container.
sites() {
  for site in web admin shop; do
    $CURL -fs -m 5 --retry 30 --retry-delay 1 --retry-all-errors -H "Host: $site.test"
  done
}

step() {
  $COMPOSE "$@" >&2
  echo "$*:" $($COMPOSE ps --services | sort)
}

step run --rm web psql -c 'create table books (title text)'
$COMPOSE run --rm web sh -c 'echo "$GREETING"; exit 3' || echo "exit $?"
step up -d
sites

printf 'copy books from stdin;\nEmma\nUlysses\n\\.\n' >dump.sql
$COMPOSE exec -T db psql <dump.sql
echo 'a note' >note
step cp note web:/tmp/note
$COMPOSE exec db sh -c 'pg_dump -at books >/tmp/books.sql'
step cp db:/tmp/books.sql .
grep Ulysses books.sql

step restart
sites
step stop
$CURL -fs -m 5 -H 'Host: web.test' || echo 'no site'
step start
sites

step pull
echo GREETING=welcome >.env
step up -d web
sites

step down
step up -d
sites
