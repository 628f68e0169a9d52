# Answers one HTTP request, whatever it asks for, with the metrics of the skeind whose socket is $1. Nothing of the request is
# passed on, so that services on the network cannot read anything else of the API.
while read -r line && [ "${#line}" -gt 1 ]; do :; done
printf 'GET /skein/v1/metrics?usage=1 HTTP/1.0\r\n\r\n' | socat -t 10 - "UNIX-CONNECT:$1,shut-none"
