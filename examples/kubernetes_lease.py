"""kubernetes.leaderelection, unmodified. With wrong=true, all candidates have one identity."""

from conclave import KubernetesServer, Param, Party, Program


class Candidate(Program):
    store = Party("kubernetes", actor=KubernetesServer)
    wrong = Param(False, "use the name of the application as the identity")
    claims = ("uniqueness",)

    def main(self):
        from kubernetes import config
        from kubernetes.leaderelection import electionconfig, leaderelection
        from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

        config.load_incluster_config()
        lock = LeaseLock("leader", "default", "scheduler" if self.wrong else f"pod{self.me}")
        settings = electionconfig.Config(lock, 6, 3, 2, lambda: setattr(self, "leader", self.me), None)
        leaderelection.LeaderElection(settings).run()
        self.leader = None
