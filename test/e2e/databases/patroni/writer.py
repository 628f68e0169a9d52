"""Places five orders a second over one persistent connection, and logs the time and the item of each acknowledged order.

Usage: writer.py LOG sql, in a task, or writer.py LOG ADDRESS..., for HTTPS from outside.
"""

import http.client
import socket
import ssl
import sys
import time

log_path, *addresses = sys.argv[1:]


def connect_sql():
    import psycopg2

    # The connection has no timeout and no keepalive, so only a reset ends it.
    password = open("/run/secrets/db_password").read()
    connection = psycopg2.connect(host="db", user="postgres", password=password, connect_timeout=3)
    connection.autocommit = True
    return connection


def order_sql(connection, item):
    connection.cursor().execute("insert into orders (item) values (%s)", (item,))


def connect_https():
    # Like a browser, try the next address of the name after a failure.
    addresses.append(addresses.pop(0))
    connection = http.client.HTTPConnection("shop.test")
    plain = socket.create_connection((addresses[0], 443), timeout=3)
    connection.sock = ssl.create_default_context().wrap_socket(plain, server_hostname="shop.test")
    return connection


def order_https(connection, item):
    connection.request("POST", "/", f"item={item}", {"Content-Type": "application/x-www-form-urlencoded"})
    response = connection.getresponse()
    response.read()
    if response.status != 201:
        raise RuntimeError(f"status {response.status}")


connect, order = (connect_sql, order_sql) if addresses == ["sql"] else (connect_https, order_https)
prefix = f"{socket.gethostname()}-{time.time_ns()}"
connection = None
with open(log_path, "a", buffering=1) as log:
    for number in range(sys.maxsize):
        try:
            connection = connection or connect()
            order(connection, f"{prefix}-{number}")
            print(round(time.time() * 1000), "ok", f"{prefix}-{number}", file=log)
        except Exception as error:
            print(round(time.time() * 1000), "error", " ".join(repr(error).split())[:160], file=log)
            if connection:
                connection.close()
            connection = None
        time.sleep(0.2)
