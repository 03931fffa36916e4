// `windtunnel init --openapi`: writes a flow that calls the operations of an OpenAPI document.

import { basename } from 'node:path';
import { EXIT } from '../../runtime/exit-code.ts';
import { plural } from '../../runtime/numbers.ts';
import { optionNames } from '../command.ts';
import { OPENAPI_OPTIONS, readOpenApiOptions } from '../options/openapi-options.ts';
import { type InitInvocation, refuseOtherFlags } from './init-options.ts';
import { asArgument, chooseNewFile, createFile } from '../../harness/inputs/source/scenario-file.ts';
import { asScenarioName } from '../../harness/result/routes/scenario-names.ts';
import { parseDocumentUrl } from '../../harness/inputs/openapi/document.ts';
import { readOpenApiFlow } from '../../harness/inputs/openapi/openapi-flow.ts';
import { writeScenario } from '../../harness/inputs/openapi/standalone-source.ts';

/** Number of left-out operations that are printed. The file lists all. */
const MAX_PRINTED = 20;

/** Resolves with the exit code. @throws UsageError */
export async function initFromOpenApi(place: string, invocation: InitInvocation): Promise<number> {
  refuseOtherFlags(invocation, 'openapi', optionNames(OPENAPI_OPTIONS));
  const stem = parseDocumentUrl(place) === undefined ? asScenarioName(basename(place).replace(/\.(json|ya?ml)$/i, '')) : '';
  const { file, name, module } = chooseNewFile(invocation.positionals, stem || 'api');
  const flow = await readOpenApiFlow(place, {
    ...readOpenApiOptions(invocation),
    isTypeScript: file.endsWith('ts'),
    wayOutside: 'the scenario starts no system',
  });
  await createFile(file, writeScenario(flow, name, module));
  const { operations, leftOut, origin, variables, warnings } = flow;
  process.stdout.write(
    [
      `wrote ${file}, with ${operations.length} of ${plural(operations.length + leftOut.length, 'operation')}`,
      ...leftOut.slice(0, MAX_PRINTED).map(({ operation, reason }) => `left out ${operation}: ${reason}`),
      ...(leftOut.length > MAX_PRINTED ? [`left out ${leftOut.length - MAX_PRINTED} more, which the end of the file lists`] : []),
      ...warnings.map((warning) => `warning: ${warning}`),
      origin === undefined
        ? 'the document names no server: set API_URL in the environment, such as http://localhost:3000'
        : `requests go to ${origin}, unless you set API_URL`,
      ...(variables.length === 0 ? [] : [`credentials: set ${variables.join(', ')} in the environment`]),
      `try it: npx --no-install windtunnel run ${asArgument(file)} --once\n`,
    ].join('\n'),
  );
  return EXIT.passed;
}
