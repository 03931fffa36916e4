// Runs a shell script twice on private files of the current folder. The arguments are the script and, optionally, 'copy'.

import { systemClock as clock } from '../../../../runtime/clock.ts';
import { runProgram } from '../../../../runtime/program.ts';
import { openPrivateFiles } from '../private-files.ts';

const [, , script = '', means] = process.argv;
for (let launch = 0; launch < 2; launch++) {
  await using files = await openPrivateFiles({
    folders: [process.cwd()],
    shared: [],
    means: means === 'copy' ? means : undefined,
    clock,
  });
  const cwd = files.rewrite(process.cwd());
  const env = { ...process.env, ...files.variables };
  process.stdout.write(
    `${files.kind}: ${await runProgram([...files.enter(cwd), 'sh', '-ec', files.rewrite(script)], { cwd, env })}\n`,
  );
}
