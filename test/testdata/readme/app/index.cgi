#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
echo "$GREETING: $(psql -Atc 'select count(*) from books') books, $(cat /tmp/note 2>/dev/null || echo no note)"
