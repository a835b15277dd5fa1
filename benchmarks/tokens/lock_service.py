"""A lock service and its clients. It compares fencing tokens as text, which first fails at the hundredth grant."""

import asyncio

PORT = 7000
holders: set[int] = set()


async def serve() -> None:
    holder = None
    token = 0

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        nonlocal holder, token
        while line := await reader.readline():
            verb, client, last_token = line.decode().split()
            if verb == "release" and holder == client:
                holder = None

            seems_newer = token >= 100 and last_token > str(token)
            is_granted = verb == "acquire" and (holder is None or seems_newer)
            if is_granted:
                holder = client
                token += 1
            writer.write(b"%d\n" % (token if is_granted else 0))

    server = await asyncio.start_server(answer, "127.0.0.1", PORT)
    await server.serve_forever()


async def compete(me: int) -> None:
    await asyncio.sleep(1)
    reader, writer = await asyncio.open_connection("127.0.0.1", PORT)
    last_token = 0
    for _ in range(200):
        writer.write(b"acquire %d %d\n" % (me, last_token))
        if token := int(await reader.readline()):
            last_token = token
            holders.add(me)
            await asyncio.sleep(2)
            holders.discard(me)
            writer.write(b"release %d %d\n" % (me, last_token))
            await reader.readline()
        await asyncio.sleep(1)
