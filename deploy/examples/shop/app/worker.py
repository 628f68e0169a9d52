"""Ships new orders in the background."""

import logging
import signal
import sys
import time

from sqlalchemy import text
from sqlalchemy.exc import OperationalError

from db import pool

logging.basicConfig(level=logging.INFO, format="%(message)s")
# The first process of a container ignores SIGTERM unless it has a handler.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

while True:
    try:
        with pool.begin() as db:
            shipped = db.execute(text("update orders set status = 'shipped' where status = 'new' returning id")).all()
        for order in shipped:
            logging.info("shipped order %d", order.id)
    except OperationalError as error:
        logging.error("the database is unavailable: %s", error.orig)
    time.sleep(1)
