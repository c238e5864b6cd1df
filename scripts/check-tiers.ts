/** A step of `npm run check`: exits with code 1 if a test file belongs to no tier, or a tier lists a path that has no tests. */
import { testFiles, tierFaults } from '../test/support/tiers.ts'

for (const fault of tierFaults(testFiles())) {
  console.error(fault)
  process.exitCode = 1
}
