"""Accepts and lists orders."""

from flask import Flask, request
from sqlalchemy import text
from sqlalchemy.exc import OperationalError

from db import pool

app = Flask(__name__)


@app.get("/")
def list_orders():
    with pool.begin() as db:
        rows = db.execute(text("select item, status from orders order by id desc limit 100"))
        return [dict(row) for row in rows.mappings()]


@app.post("/")
def create_order():
    item = request.form["item"]
    with pool.begin() as db:
        order_id = db.execute(text("insert into orders (item) values (:item) returning id"), {"item": item}).scalar()
    return {"id": order_id}, 201


@app.get("/health")
def check_health():
    # The check leaves out the database, because restarting this task would not repair the database.
    return "ok\n"


@app.errorhandler(OperationalError)
def report_outage(error):
    app.logger.error("the database is unavailable: %s", error.orig)
    return {"error": "the database is unavailable"}, 503
