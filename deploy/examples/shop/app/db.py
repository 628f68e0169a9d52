"""The connection pool of the web application, the worker and the migrations."""

from pathlib import Path

from sqlalchemy import create_engine

pool = create_engine(
    "postgresql+psycopg2://postgres@db/postgres",
    connect_args={
        "password": Path("/run/secrets/db_password").read_text().rstrip("\n"),
        # Without a timeout, a connection attempt to a dead server blocks its thread for two minutes.
        "connect_timeout": 10,
    },
    pool_size=8,
    # Skein resets the connections to the old database after a failover. The ping replaces them before a request fails.
    pool_pre_ping=True,
)
