"""Applies the new files in migrations/, in one transaction. Skein runs this script before it updates the web tasks."""

from pathlib import Path

from sqlalchemy import text

from db import pool

with pool.begin() as db:
    db.execute(text("create table if not exists migrations (name text primary key)"))
    for file in sorted(Path("migrations").glob("*.sql")):
        record = text("insert into migrations values (:name) on conflict do nothing")
        if db.execute(record, {"name": file.name}).rowcount == 1:
            print(f"applying {file.name}")
            # The driver runs the file as it is. text() would take ":name" for a parameter, even in a string.
            db.connection.cursor().execute(file.read_text())
