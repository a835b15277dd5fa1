"""The lock service and two clients as programs."""

from conclave import Party, Program


class Service(Program):
    async def main(self):
        import lock_service

        await lock_service.serve()


class Client(Program):
    service = Party("service", actor=Service)
    claims = ("uniqueness",)
    holders = ()

    async def main(self):
        import lock_service

        self.holders = lock_service.holders
        await lock_service.compete(self.me)

    @property
    def leader(self):
        return self.me if self.holders else None
