// The health check of the container image. A node is healthy if /healthz, or the path given as an
// argument, answers 200. The harness serves nothing, so it is healthy as long as it runs.
import { readFileSync } from 'node:fs';

const words = readFileSync('/proc/1/cmdline', 'utf8').split('\0');
const http = words
  .find((word) => word.startsWith('--http='))
  ?.split(':')
  .at(-1);
if (http !== undefined) {
  const { status } = await fetch(`http://127.0.0.1:${http}${process.argv[2] ?? '/healthz'}`, {
    signal: AbortSignal.timeout(2_000),
  });
  if (status !== 200) process.exit(1);
}
