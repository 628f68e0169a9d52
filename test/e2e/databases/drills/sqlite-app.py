"""A web application that keeps one SQLite connection open for each client connection."""

import json
import signal
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    return sqlite3.connect("/data/app.db", isolation_level=None)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def setup(self):
        super().setup()
        self.database = connect()

    def do_GET(self):
        self.respond("select id from orders")

    def do_POST(self):
        self.respond("insert into orders values (?)", int(self.path[1:]))

    def respond(self, sql, *values):
        body = json.dumps([row for (row,) in self.database.execute(sql, values)]).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
connect().executescript("pragma journal_mode = wal; create table if not exists orders (id integer primary key)")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
