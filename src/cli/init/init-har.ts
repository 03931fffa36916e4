// `windtunnel init --har`: writes a flow that repeats a browser's recording.

import { basename } from 'node:path';
import { EXIT } from '../../runtime/exit-code.ts';
import { asArgument, chooseNewFile, createFile } from '../../harness/inputs/source/scenario-file.ts';
import { asScenarioName } from '../../harness/result/routes/scenario-names.ts';
import { flowSource } from '../../harness/inputs/har/flow-source.ts';
import { readHarFile } from '../../harness/inputs/har/har-file.ts';
import { type InitInvocation, refuseOtherFlags } from './init-options.ts';

/** Resolves with the exit code. @throws UsageError */
export async function initFromHar(har: string, invocation: InitInvocation): Promise<number> {
  refuseOtherFlags(invocation, 'har');
  const stem = asScenarioName(basename(har).replace(/\.(har|json)$/i, ''));
  const { file, name, module } = chooseNewFile(invocation.positionals, stem || 'recorded');
  const { recording, warnings } = await readHarFile(har);
  const { source, variables } = flowSource(recording, name, module);
  await createFile(file, source);
  process.stdout.write(
    [
      `wrote ${file}, with ${recording.visits.length} of the ${recording.recorded} recorded requests`,
      ...(variables.length === 0 ? [] : [`secrets are left out: set ${variables.join(', ')} in the environment`]),
      ...warnings,
      `try it: npx --no-install windtunnel run ${asArgument(file)} --once\n`,
    ].join('\n'),
  );
  return EXIT.passed;
}
