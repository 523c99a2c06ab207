#!/bin/sh
# checksum.sh VOLUME: prints a checksum of the generated contents of a volume. It leaves out what the project's programs write.
set -eu
case $1 in
data)
  psql -U postgres -qAt -c "set jit = off; set max_parallel_workers_per_gather = 0" \
    -c "select count(*), sum(hashtext(concat(id, customer, cents, token, note))) from orders" \
    -c "select count(*), sum(hashtext(concat(id, profile))) from customers" \
    -c "set enable_seqscan = off" -c "select sum(id) from orders" -c "select sum(customer) from orders"
  ;;
uploads)
  cd "${UPLOADS:-/srv/uploads}"
  find archive -type f | wc -l
  find archive -type f -exec md5sum {} + | LC_ALL=C sort | md5sum
  ;;
queue) redis-cli ${REDIS_SOCKET:+-s "$REDIS_SOCKET"} hvals sessions | LC_ALL=C sort | md5sum ;;
esac
