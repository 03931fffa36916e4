// `windtunnel init`: writes a scenario to start from, with comments on its options.

import { EXIT } from '../../runtime/exit-code.ts';
import { type CommandDefinition, firstGiven, flag, optionNames, parseInvocation, text, UsageError } from '../command.ts';
import { grpc, grpcRequest } from './grpc.ts';
import { http, httpRequest } from './http.ts';
import { LOAD_OPTIONS, type Request, requestScenario, saveRequest } from '../request-scenario.ts';
import { INIT_OPTIONS, type InitInvocation } from '../init/init-options.ts';
import { asArgument, createFile, moduleFor, PACKAGE, scenarioNameOf } from '../init/scenario-file.ts';
import type { PlainScenario } from '../init/scenario-source.ts';
import { referenceTemplate, serviceTemplate } from '../init/scenario-template.ts';

export const init: CommandDefinition<typeof INIT_OPTIONS> = {
  options: INIT_OPTIONS,
  notes: `FILE is a new module, TypeScript or JavaScript. Nothing else is created, and nothing is overwritten. Without a
flag the scenario starts a server and its database, and breaks them: put your own programs there.

It imports ${PACKAGE} where that is installed, and else this program's own files.

Examples:
  windtunnel init --example redis
  windtunnel init orders.scenario.ts
  windtunnel init --http http://localhost:3000/items
  windtunnel init items.scenario.ts --grpc localhost:50051 shop.Items/Get
  windtunnel init --har recording.har shop.scenario.ts
  windtunnel init --openapi http://localhost:3000/openapi.json
  windtunnel init --compose compose.yaml
  windtunnel init --reference store.scenario.ts
  windtunnel run ./store.scenario.ts`,
  async run(invocation) {
    if (flag(invocation, 'example')) {
      const other = firstGiven(
        invocation,
        optionNames(INIT_OPTIONS).filter((name) => name !== 'example'),
      );
      if (other !== undefined) throw new UsageError(`init takes --example or --${other}, not both`);
      const [name, ...others] = invocation.positionals;
      if (others.length > 0) throw new UsageError(`--example takes one name, not also '${others.join("', '")}'`);
      return (await import('../init/init-example.ts')).initFromExample(name);
    }
    const openapi = text(invocation, 'openapi');
    if (openapi !== undefined) return (await import('../init/openapi/init-openapi.ts')).initFromOpenApi(openapi, invocation);
    if (invocation.options['compose'] !== undefined)
      return (await import('../init/compose/init-compose.ts')).initFromCompose(invocation);
    if (invocation.options['compose-profile'] !== undefined) throw new UsageError('--compose-profile requires --compose');
    const har = text(invocation, 'har');
    if (har !== undefined) return (await import('../init/har/init-har.ts')).initFromHar(har, invocation);
    const request = await requestOf(invocation);
    const files = invocation.positionals.filter((word) => word !== request?.method);
    const [file = `${request?.name ?? 'my'}.scenario.ts`, ...more] = files;
    if (more.length > 0) throw new UsageError(`init takes one file, not also '${more.join("', '")}'`);
    if (request !== undefined && flag(invocation, 'reference'))
      throw new UsageError('--reference cannot be used with --http or --grpc');
    const template = flag(invocation, 'reference') ? referenceTemplate : serviceTemplate;
    if (request === undefined)
      await createFile(file, template({ name: scenarioNameOf(file, 'init'), module: moduleFor(file), file }));
    else await saveRequest(request.scenario(file), file);
    process.stdout.write(`wrote ${file}\nrun it: npx --no-install windtunnel run ${asArgument(file)}\n`);
    return EXIT.passed;
  },
};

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
    throw new UsageError(`--grpc takes a method as well: windtunnel init --grpc ${address} package.Service/Method`);
  const args = proto === undefined ? [] : [`--proto=${proto}`];
  return { ...of(await grpcRequest(address, method, parseInvocation(grpc, args))), method };
}
