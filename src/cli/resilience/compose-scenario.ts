// Writes the scenario for `windtunnel resilience compose.yaml --url PATH`.

import { basename, dirname, relative, resolve } from 'node:path';
import { USUAL_RATE } from '../../harness/explore/resilience/variant.ts';
import { asScenarioName, PACKAGE } from '../init/scenario-file.ts';
import { quote } from '../init/scenario-source.ts';

export interface ComposeLoad {
  readonly urls: readonly string[];
  readonly service: string | undefined;
}

/** Returns the source of a module at `file`. Each URL is a load of its own, so that the survey can run it alone. */
export function composeScenarioSource(composeFile: string, { urls, service }: ComposeLoad, file: string): string {
  const path = resolve(composeFile);
  const more = service === undefined ? '' : `, {}, { requestsTo: ${quote(service)} }`;
  const loads = urls.map(
    (url, at) =>
      `    url${at + 1}: { executor: 'constant-arrival-rate', rate: ${USUAL_RATE}, duration: '10s', preAllocatedVUs: 20, workload: { kind: 'http', url: ${quote(url)} } },`,
  );
  return `import { compose, defineScenario } from ${quote(PACKAGE)};

export default defineScenario({
  name: ${quote(asScenarioName(basename(dirname(path))) || 'compose')},
  description: 'Requests to a compose project.',
  system: compose(${quote(relative(dirname(file), path))}${more}),
  loads: {
${loads.join('\n')}
  },
});
`;
}
