// `windtunnel init SYSTEM LOAD`: writes the scenario that the other commands would run with the same arguments.

import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { existsSync, statSync } from 'node:fs';
import { EXIT, ExpectedError, UsageError } from '../../runtime/exit-code.ts';
import { plural } from '../../runtime/numbers.ts';
import { nameScenario, writeInputSource } from '../../harness/inputs/source/input-source.ts';
import { type DescribedInputs, findSizeOverrides } from '../../harness/inputs/inputs.ts';
import { printNote } from '../../harness/inputs/load-inputs.ts';
import { resolveInputs } from '../../harness/inputs/resolve-inputs.ts';
import { givenNames } from '../../harness/k6/given-variables.ts';
import { asArgument, chooseNewFile, createFile } from '../../harness/inputs/source/scenario-file.ts';

/** @param files the arguments that name the new module. Resolves with the exit code. @throws ExpectedError */
export async function initFromInputs(inputs: DescribedInputs, files: readonly string[]): Promise<number> {
  const { system, traffic } = inputs;
  const { file, module } = chooseNewFile(files, nameScenario(system));
  if (findSizeOverrides(inputs).ratePerSecond !== undefined)
    throw new UsageError('a scenario cannot change the rate of a script: give --rate to the command that runs the scenario');
  const missing = system.kind === 'compose' ? system.files.find((path) => !existsSync(path)) : undefined;
  if (missing !== undefined)
    throw new UsageError(`there is no file ${missing}: give the path of your compose file, starting from the current folder`);
  const empty =
    system.kind === 'compose' &&
    system.files.length > 0 &&
    system.files.every((path) => statSync(path).isFile() && !/^\s*[^#\s]/m.test(readSavedTextSync(path)));
  if (empty) throw new UsageError(`${system.files.join(', ')} has no services: add them, or name another compose file`);
  const options = { isTypeScript: file.endsWith('ts'), say: printNote, maySplit: true };
  const resolved = await resolveInputs(inputs, { ...options, leavesOut: 'unusable' }).catch(async (error: unknown) => {
    const canSkipTrial = error instanceof ExpectedError && error.exitCode !== EXIT.interrupted;
    if (!canSkipTrial || traffic.kind !== 'openapi' || traffic.isServed) throw error;
    // A scenario is how the user repairs what the flags cannot describe, so it is written all the same.
    const untried = await resolveInputs(inputs, { ...options, leavesOut: 'none' });
    process.stderr.write(
      `warning: the scenario also has operations that may fail, because the trial ended early: ${error.message}\n`,
    );
    return untried;
  });
  const { source, values, variables } = writeInputSource(resolved, file, module);
  await createFile(file, source);
  const needed = [...variables, ...Object.keys(values)];
  const given = givenNames(process.env).filter((name) => !needed.includes(name));
  const flow = resolved.traffic.kind === 'openapi' ? resolved.traffic.flow : undefined;
  const coverage =
    flow && `, with ${flow.operations.length} of ${plural(flow.operations.length + flow.leftOut.length, 'operation')}`;
  process.stdout.write(
    [
      `wrote ${file}${coverage ?? ''}`,
      ...(needed.length === 0 ? [] : [`secrets are left out: set ${needed.join(', ')} in the environment`]),
      ...(given.length === 0 ? [] : ['the values of variables were not saved in the file: put your values in place of ***']),
      `run it: npx --no-install windtunnel run ${asArgument(file)}${given.map((name) => ` -e '${name}=***'`).join('')}\n`,
    ].join('\n'),
  );
  return EXIT.passed;
}
