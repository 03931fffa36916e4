// `windtunnel init`: writes a scenario to start from, with comments on its options.

import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { type CommandDefinition, firstGiven, flag, list, optionNames, parseInvocation, text } from '../command.ts';
import { grpc, grpcRequest } from './grpc.ts';
import { http, httpRequest } from './http.ts';
import { LOAD_OPTIONS, type Request, requestScenario, saveRequest } from '../request-scenario.ts';
import { INIT_OPTIONS, type InitInvocation, refuseOtherFlags } from '../init/init-options.ts';
import { asArgument, chooseNewFile, createFile, PACKAGE } from '../../harness/inputs/source/scenario-file.ts';
import type { PlainScenario } from '../../harness/inputs/source/scenario-source.ts';
import { referenceTemplate, serviceTemplate } from '../../harness/inputs/source/scenario-template.ts';
import { classifyArgument } from '../../harness/inputs/argument-kind.ts';
import { EVERYDAY_INPUTS, TRAFFIC_OPTIONS } from '../inputs/input-options.ts';
import { readInputs, startsOnHost } from '../inputs/read-inputs.ts';
import { loadEnvFiles } from '../options/env-file.ts';
import { setVariables } from '../options/script-options.ts';
import { refuseTests } from '../inputs/read-tests.ts';

export const init: CommandDefinition<typeof INIT_OPTIONS> = {
  options: INIT_OPTIONS,
  elsewhere: { '--count-calls': '`countCalls: true` in the scenario', '--threshold': '`thresholds` in the scenario' },
  everyday: ['example', 'http', 'grpc', 'compose', 'reference', ...EVERYDAY_INPUTS],
  notes: `With a system and a load, init writes the scenario that run, resilience, hunt and gate would use with the same arguments. For --openapi, it starts the system once, to try the operations.

FILE is the TypeScript or JavaScript file to create. Nothing else is created, and nothing is overwritten. Without a flag, you get a template that starts a server and its database, and injects faults. Replace the server and the database with your own programs.

The scenario imports ${PACKAGE} if your project has that package. Otherwise it imports this copy of Windtunnel by its path.

Examples:
  windtunnel init --example redis
  windtunnel init orders.scenario.ts
  windtunnel init --http http://localhost:3000/items
  windtunnel init items.scenario.ts --grpc localhost:50051 shop.Items/Get
  windtunnel init --har recording.har shop.scenario.ts
  windtunnel init --openapi http://localhost:3000/openapi.json
  windtunnel init compose.yaml --script load.js
  windtunnel init --reference store.scenario.ts
  windtunnel run ./store.scenario.ts`,
  async run(invocation) {
    if (flag(invocation, 'example')) {
      refuseOtherFlags(invocation, 'example');
      const [name, ...others] = invocation.positionals;
      if (others.length > 0) throw new UsageError(`--example takes one name, not also '${others.join("', '")}'`);
      return (await import('../init/init-example.ts')).initFromExample(name);
    }
    const hasLoadFlag = firstGiven(invocation, optionNames(TRAFFIC_OPTIONS)) !== undefined;
    const args = Object.groupBy(invocation.positionals, (arg) => classifyArgument(arg, hasLoadFlag));
    const { scenario: files = [], running = [], script = [], openapi = [], har = [] } = args;
    const projects = [...list(invocation, 'compose'), ...(args.compose ?? [])];
    const positionals = [...projects, ...running, ...script, ...openapi, ...har];
    if (positionals.length > projects.length || (projects.length > 0 && hasLoadFlag) || startsOnHost(invocation)) {
      const other = firstGiven(invocation, ['http', 'grpc', 'reference', 'proto']);
      if (other !== undefined) throw new UsageError(`init takes a system with its load, or --${other}, not both`);
      refuseTests(invocation, 'init');
      const inputs = await readInputs({ ...invocation, positionals });
      if (inputs.kind === 'scenarios')
        throw new UsageError(
          `${script[0]} is a k6 script, which runs as it is. To give it a system, name a compose file too, or add --app`,
        );
      return (await import('../init/init-inputs.ts')).initFromInputs(inputs, files);
    }
    setVariables(invocation);
    await loadEnvFiles(invocation);
    const options = { ...invocation.options, compose: projects.length === 0 ? undefined : projects };
    return writeTemplate({ options, positionals: files });
  },
};

/** Writes a scenario to edit, for arguments that lack a system or a load. */
async function writeTemplate(invocation: InitInvocation): Promise<number> {
  const { openapi, compose, har } = invocation.options;
  if (openapi !== undefined) return (await import('../init/init-openapi.ts')).initFromOpenApi(openapi, invocation);
  if (compose !== undefined) return (await import('../init/init-compose.ts')).initFromCompose(invocation);
  if (invocation.options['compose-profile'] !== undefined) throw new UsageError('--compose-profile requires --compose');
  if (har !== undefined) return (await import('../init/init-har.ts')).initFromHar(har, invocation);
  refuseOtherFlags(invocation, undefined, ['http', 'grpc', 'proto', 'reference']);
  const request = await requestOf(invocation);
  const files = invocation.positionals.filter((word) => word !== request?.method);
  const { file, name, module } = chooseNewFile(files, request?.name ?? 'my');
  if (request !== undefined && flag(invocation, 'reference'))
    throw new UsageError('--reference cannot be used with --http or --grpc');
  const template = flag(invocation, 'reference') ? referenceTemplate : serviceTemplate;
  if (request === undefined) await createFile(file, template({ name, module, file }));
  else await saveRequest(request.scenario(file), file);
  process.stdout.write(`wrote ${file}\nrun it: npx --no-install windtunnel run ${asArgument(file)}\n`);
  return EXIT.passed;
}

interface Requested {
  readonly name: string;
  /** The positional argument that names the gRPC method. It must not be taken for the name of the file to write. */
  readonly method?: string;
  readonly scenario: (file: string) => PlainScenario;
}

/** Reads --http or --grpc. @throws UsageError */
async function requestOf(invocation: InitInvocation): Promise<Requested | undefined> {
  const url = text(invocation, 'http');
  const address = text(invocation, 'grpc');
  if (url !== undefined && address !== undefined) throw new UsageError('init takes --http or --grpc, not both');
  const proto = text(invocation, 'proto');
  if (address === undefined && proto !== undefined) throw new UsageError('--proto requires --grpc');
  const of = (request: Request) => ({
    name: request.name,
    scenario: (file: string) => requestScenario(request, parseInvocation({ options: LOAD_OPTIONS }, []), file),
  });
  if (url !== undefined) return of(await httpRequest(url, parseInvocation(http, [])));
  if (address === undefined) return undefined;
  const method = invocation.positionals.find((word) => /^[\w.]+[/.]\w+$/.test(word) && !/\.[cm]?[jt]s$/.test(word));
  if (method === undefined)
    throw new UsageError(
      `--grpc takes a method as well: npx --no-install windtunnel init --grpc ${shownUrl(address)} package.Service/Method`,
    );
  const args = proto === undefined ? [] : [`--proto=${proto}`];
  return { ...of(await grpcRequest(address, method, parseInvocation(grpc, args))), method };
}
