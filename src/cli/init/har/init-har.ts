// `windtunnel init --har`: writes a flow that repeats a browser's recording.

import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { decodeSavedText } from '../../../runtime/saved-text.ts';
import { type Invocation, UsageError } from '../../command.ts';
import { asArgument, asScenarioName, createFile, moduleFor, scenarioNameOf } from '../scenario-file.ts';
import { flowSource } from './flow-source.ts';
import { readRecording } from './recording.ts';

const MAX_BYTES = 256 * 2 ** 20;
const NO_BODIES =
  'warning: the recording has no response bodies, so tokens and password fields were not found; save it with content';

/** Resolves with the exit code. @throws UsageError */
export async function initFromHar(har: string, { options, positionals }: Invocation): Promise<number> {
  const other = ['http', 'grpc', 'reference', 'proto'].find((name) => options[name] !== undefined);
  if (other !== undefined) throw new UsageError(`init takes --har or --${other}, not both`);
  const [file = `${asScenarioName(basename(har).replace(/\.(har|json)$/i, '')) || 'recorded'}.scenario.ts`, ...more] =
    positionals;
  if (more.length > 0) throw new UsageError(`init takes one file, not also '${more.join("', '")}'`);
  const name = scenarioNameOf(file, 'init');
  const recording = readRecording(await contentOf(har), har);
  const { source, variables } = flowSource(recording, name, moduleFor(file));
  await createFile(file, source);
  process.stdout.write(
    [
      `wrote ${file}, with ${recording.visits.length} of the ${recording.recorded} recorded requests`,
      ...(variables.length === 0 ? [] : [`secrets are left out: set ${variables.join(', ')} in the environment`]),
      ...(recording.visits.some(({ text }) => text !== '') ? [] : [NO_BODIES]),
      `try it: npx --no-install windtunnel run ${asArgument(file)} --once\n`,
    ].join('\n'),
  );
  return EXIT.passed;
}

async function contentOf(har: string): Promise<string> {
  let bytes: Buffer;
  try {
    if ((await stat(har)).size > MAX_BYTES)
      throw new Error(`the file is larger than ${MAX_BYTES >> 20} MiB; record a shorter visit`);
    bytes = await readFile(har);
  } catch (error) {
    throw new UsageError(`cannot read ${har}: ${errorMessage(error)}`);
  }
  if (bytes.toString('latin1', 0, 2) === 'PK')
    throw new UsageError(`${har} is an archive: unpack it, and name the .har file in it`);
  return decodeSavedText(bytes);
}
