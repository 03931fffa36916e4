// `windtunnel init --compose`: writes a scenario for the services of a compose file.

import { basename, dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import { longRunning, outlineOf } from '../../harness/systems/kinds/compose/outline.ts';
import { readProject, unusedOverride } from '../../harness/systems/kinds/compose/read-model.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { list } from '../command.ts';
import { asArgument, chooseNewFile, createFile } from '../../harness/inputs/source/scenario-file.ts';
import { asScenarioName } from '../../harness/result/routes/scenario-names.ts';
import { composeSource } from '../../harness/inputs/compose/compose-source.ts';
import { describeMissingApp } from '../../harness/inputs/compose/missing-app.ts';
import { type InitInvocation, refuseOtherFlags } from './init-options.ts';

/**
 * Runs `init --compose`, which needs Docker Compose, but no running Docker engine. Resolves with the exit code.
 * @throws UsageError, LaunchError
 */
export async function initFromCompose(invocation: InitInvocation): Promise<number> {
  const { positionals } = invocation;
  refuseOtherFlags(invocation, 'compose', ['compose-profile']);
  const [files, profiles] = [[...list(invocation, 'compose')], [...list(invocation, 'compose-profile')]];
  const { model, directory } = readProject({ file: files, ...(profiles.length > 0 && { profiles }) }, process.cwd());
  const outline = outlineOf(model);
  const running = longRunning(outline);
  if (running.length === 0)
    throw new UsageError(
      `${files.join(' with ')} starts no service that keeps running: its services may need --compose-profile NAME, with a name from their \`profiles\``,
    );
  const { file, name, module } = chooseNewFile(positionals, asScenarioName(basename(directory)) || 'compose');
  const { source, load } = composeSource({
    name,
    module,
    files: files.map((path) =>
      isAbsolute(path)
        ? path
        : relative(dirname(resolve(file)), path)
            .split(sep)
            .join('/') || '.',
    ),
    profiles,
    model,
    outline,
  });
  await createFile(file, source);
  const override = files.length === 1 ? unusedOverride({ file: String(files[0]) }, process.cwd()) : undefined;
  process.stdout.write(
    [
      `wrote ${file}, for ${running.flatMap(({ members }) => members).join(', ')}`,
      ...(override === undefined
        ? []
        : [`${override} is left out, as with \`docker compose -f\`: to include it, name it with a second --compose`]),
      `its load is only a starting point: ${load}`,
      ...[describeMissingApp(model) ?? []].flat(),
      `run it: npx --no-install windtunnel run ${asArgument(file)}\n`,
    ].join('\n'),
  );
  return EXIT.passed;
}
