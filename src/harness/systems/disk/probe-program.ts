// Runs inside a mount namespace, and fails if a simulated disk does not work there.

import { probeDisk } from './probe.ts';

const found = await probeDisk();
if (found !== undefined) {
  process.stderr.write(found.problem);
  process.exitCode = 1;
}
