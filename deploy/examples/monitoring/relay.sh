# Responds to a single HTTP request with the metrics from the skeind socket $1. The request is never forwarded, so
# services on the network cannot reach the rest of the API.
while read -r line && [ "${#line}" -gt 1 ]; do :; done
printf 'GET /skein/v1/metrics?usage=1 HTTP/1.0\r\n\r\n' | socat -t 10 - "UNIX-CONNECT:$1,shut-none"
