"""The drivers of PostgreSQL that are compiled: psycopg 3 gets libpq in Python, and the others cannot connect."""
