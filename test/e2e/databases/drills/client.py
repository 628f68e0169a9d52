"""Writes rows through the usual connection pool of a database, and reports them over HTTP.

The pools keep their default timeouts, so a connection to a failed node hangs unless Skein resets it.
"""

import itertools
import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

WRITERS = 3


def connect_sql(url):
    from sqlalchemy import create_engine, text

    pool = create_engine(url)

    def insert(row):
        with pool.begin() as connection:
            if not state["acks"]:
                connection.execute(text("create table if not exists orders (id int primary key)"))
            connection.execute(text("insert into orders values (:row)"), {"row": row})

    def select():
        with pool.begin() as connection:
            return [row for (row,) in connection.execute(text("select id from orders"))]

    return insert, select


def connect_mongodb(url):
    from pymongo import MongoClient

    orders = MongoClient(url).shop.orders
    return lambda row: orders.insert_one({"_id": row}), lambda: orders.distinct("_id")


def connect_redis(url):
    from redis import Redis

    pool = Redis.from_url(url)
    return lambda row: pool.sadd("orders", row), lambda: [int(row) for row in pool.smembers("orders")]


def connect_http(url):
    from urllib3 import PoolManager

    pool = PoolManager(maxsize=WRITERS)

    def send(method, path):
        return json.loads(pool.request(method, f"{url}/{path}").data)

    return lambda row: send("POST", row), lambda: send("GET", "")


url = sys.argv[1]
connectors = {"mongodb": connect_mongodb, "redis": connect_redis, "http": connect_http}
insert, select = connectors.get(url.split(":")[0], connect_sql)(url)
rows = itertools.count()
state = {"startedAt": time.time(), "writers": WRITERS, "acks": [], "lastError": ""}


def write(writer):
    while True:
        row, sent_at = next(rows), time.time() * 1000
        try:
            insert(row)
            state["acks"].append({"row": row, "writer": writer, "sentAt": sent_at, "at": time.time() * 1000})
        except Exception as error:
            state["lastError"] = repr(error)
        time.sleep(0.5)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            status, body = 200, select() if self.path == "/rows" else state
        except Exception as error:
            status, body = 503, repr(error)
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


for index in range(WRITERS):
    threading.Thread(target=write, args=[index], daemon=True).start()
ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
