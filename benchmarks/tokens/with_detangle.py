"""The lock service and two clients in the simulator detangle. The exit status is 1 if it finds two holders."""

import asyncio
import sys

import detangle
import lock_service


async def two_clients():
    lock_service.holders.clear()
    detangle.invariant(lambda: len(lock_service.holders) <= 1, "uniqueness")
    service = asyncio.create_task(lock_service.serve())
    await asyncio.gather(lock_service.compete(0), lock_service.compete(1))
    service.cancel()


try:
    detangle.explore(two_clients, seed=0, database=False)
except detangle.BugFound as bug:
    sys.exit(1 if "uniqueness" in str(bug) else 3)
