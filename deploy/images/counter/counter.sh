#!/bin/sh
# PID 1 of the demo service. A shell is PID 1 instead of httpd, because PID 1 receives only the signals for which it has
# a handler.
httpd -f -p 80 -h /srv/www &
server=$!

# Stops accepting connections, waits up to a second for in-flight responses, then exits.
finish() {
  kill "$server"
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    pidof httpd >/dev/null || break
    usleep 100000
  done
  exit 0
}
trap finish TERM INT

wait "$server"
