"""PostgreSQL as a party. pglast parses statements and SQLite evaluates expressions; transactions and locks are here."""
