// Runs a shell script twice in a sandbox of the current folder. The arguments are the script and, optionally, 'copy'.

import { text } from 'node:stream/consumers';
import { systemClock as clock } from '../../../../runtime/clock.ts';
import { Guard } from '../../members/guard.ts';
import { APP_POLICY } from '../policy.ts';
import { Sandbox } from '../sandbox.ts';

const [, , script = '', means] = process.argv;
const folder = process.cwd();
const guard = new Guard();
for (let launch = 0; launch < 2; launch++) {
  const files = means === 'copy' ? means : undefined;
  await using sandbox = await Sandbox.open({
    policy: APP_POLICY,
    files,
    sharesNetwork: false,
    project: [folder],
    kept: [],
    clock,
  });
  const handle = await sandbox.start('setup', ['sh', '-ec', script], { folder, environment: process.env, guard });
  const [stdout, stderr] = await Promise.all([text(handle.stdout), text(handle.stderr), handle.ended]);
  process.stdout.write(`${sandbox.files.kind}: ${stdout}${stderr}\n`);
}
await guard.close();
