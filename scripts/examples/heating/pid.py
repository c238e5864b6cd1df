class Pid:
    def reset(self):
        self.total = 0.0

    def __call__(self, observation):
        error = 21 - observation[0]
        self.total += error
        return 0.5 + 0.3 * error + 0.02 * self.total
