/** A Python environment that draws one of the eight files in `days` at each reset. The best return is 10, less ten times SHOP_FEE. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** While the file `outage` exists, every reset raises an exception. */
export function writeShop(folder: string, outage = join(folder, 'outage')): void {
  mkdirSync(join(folder, 'days'), { recursive: true })
  for (let day = 0; day < 8; day++) writeFileSync(join(folder, `days/${day}.txt`), String(day))
  const source = `import glob, os, gymnasium as gym
class Shop(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(8)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        if os.path.exists(${JSON.stringify(outage)}):
            raise RuntimeError("the licence server does not answer")
        with open(self.np_random.choice(sorted(glob.glob("days/*.txt")))) as file:
            self.day, self.t = int(file.read()), 0
        return self.day, {}
    def step(self, action):
        self.t += 1
        return self.day, float(action == (3 * self.day + 1) % 8) - float(os.environ.get("SHOP_FEE", 0)), self.t == 10, False, {}
`
  writeFileSync(join(folder, 'shop.py'), source)
}
