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
            db.execute(text(file.read_text()))
