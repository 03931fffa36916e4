// `windtunnel grpc HOST:PORT package.Service/Method`: loads a gRPC service without a scenario file.

import { buffer } from 'node:stream/consumers';
import { errorMessage } from '../../runtime/error-message.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { decodeSavedText, readSavedText } from '../../runtime/saved-text.ts';
import { byteSize } from '../../harness/options/options.ts';
import { external } from '../../harness/systems/kinds/external/options.ts';
import type { GrpcMessage, GrpcWorkload } from '../../harness/scenario/scenario.ts';
import { type CommandDefinition, flag, grouped, groupsFirst, type Invocation, list, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { CONNECTION_OPTIONS, connectionsOf, tlsOf } from '../options/connection-options.ts';
import { LOAD_OPTIONS, LOAD_OPTIONS_ELSEWHERE, type Request, REQUEST_GROUPS, runRequests } from '../request-scenario.ts';
import { nameRequestScenario } from '../../harness/result/routes/scenario-names.ts';

const OPTIONS = groupsFirst(REQUEST_GROUPS, {
  ...grouped('Request', {
    proto: {
      placeholder: 'FILE',
      description: 'the .proto file that describes the method',
      defaultText: 'ask the server, by reflection',
    },
    'import-path': {
      multiple: true,
      placeholder: 'DIR',
      description: 'where imported .proto files are; may be repeated',
    },
    data: {
      short: 'd',
      multiple: true,
      placeholder: 'JSON',
      description: "the request, or a list of them for a stream; '@FILE' reads a file, '@-' standard input",
      defaultText: '{}',
    },
    header: {
      short: 'H',
      multiple: true,
      placeholder: "'NAME: VALUE'",
      description: 'metadata; may be repeated',
    },
    'max-answer-bytes': {
      placeholder: 'SIZE',
      description: "size limit for one response: '64MiB', or bytes",
      defaultText: '4MiB',
    },
  }),
  tls: { group: 'Connection', description: 'use TLS; --insecure, --cacert and --cert imply it' },
  ...CONNECTION_OPTIONS,
  ...LOAD_OPTIONS,
});

type GrpcInvocation = Invocation<typeof OPTIONS>;

export const grpc: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  everyday: [
    'proto',
    'import-path',
    'data',
    'header',
    'rate',
    'vus',
    'duration',
    'stage',
    'iterations',
    'timeout',
    'threshold',
    'find-max-rate',
    'verbose',
    'ui',
    'write',
    'tls',
    'insecure',
  ],
  elsewhere: {
    ...LOAD_OPTIONS_ELSEWHERE,
    '-s': '--stage',
    '--json': '--data for the request, --reporter json for the result',
    '--max-msg-sz': '--max-answer-bytes',
    '-u': "--vus for the number of users, -H 'authorization: ...' to log in",
  },
  notes: `Calls start at a constant rate, and each response time counts from the call's scheduled start. The report, the files in results/ and
the exit codes are the same as for windtunnel run. Without --proto, the command first gets the method's definition by server reflection.
Apart from that and the load, it sends no calls.

Examples:
  windtunnel grpc localhost:50051 shop.Items/Get -d '{"id": 7}'
  windtunnel grpc localhost:50051 shop.Items/Get --proto shop.proto -d @request.json --rate 500 --duration 1m
  windtunnel grpc shop.example:443 shop.Items/Get --tls --vus 32 --write items.scenario.ts`,
  async run(invocation) {
    const [address, method, ...more] = invocation.positionals;
    if (address === undefined || method === undefined)
      throw new UsageError(
        'grpc takes an address and a method: npx --no-install windtunnel grpc localhost:50051 package.Service/Method',
      );
    if (more.length > 0)
      throw new UsageError(`grpc takes one address and one method, not also '${more.map((arg) => shownUrl(arg)).join("', '")}'`);
    return runRequests(await grpcRequest(address, method, invocation), invocation);
  },
};

/** @throws UsageError */
export async function grpcRequest(address: string, method: string, invocation: GrpcInvocation): Promise<Request> {
  if (!/^[^/@\s]+:\d+$/.test(address))
    throw new UsageError(`grpc takes an address such as localhost:50051, not '${shownUrl(address)}'`);
  // grpcurl also accepts a dot before the method.
  const path = method.includes('/') ? method : method.replace(/\.(\w+)$/, '/$1');
  if (!/^[\w.]+\/\w+$/.test(path))
    throw new UsageError(`grpc takes a method such as package.Service/Method, not '${shownUrl(method)}'`);
  const proto = text(invocation, 'proto');
  const request = await dataOf(list(invocation, 'data'));
  const metadata = metadataOf(invocation);
  const importPaths = list(invocation, 'import-path');
  const connections = connectionsOf(invocation);
  const tls = tlsOf(invocation) ?? (flag(invocation, 'tls') ? true : undefined);
  const workload: GrpcWorkload = {
    kind: 'grpc',
    ...(proto !== undefined && { proto }),
    ...(importPaths.length > 0 && { importPaths }),
    method: path,
    ...(request && { request }),
    ...(Object.keys(metadata).length > 0 && { metadata }),
    ...maxAnswerOf(text(invocation, 'max-answer-bytes')),
    ...(connections !== undefined && { connections }),
    ...(tls !== undefined && { tls }),
  };
  return {
    name: nameRequestScenario('grpc', `${address}-${path}`),
    title: `${path} on ${address}`,
    system: external({ endpoints: [address] }),
    workload,
  };
}

async function dataOf([word, ...more]: readonly string[]): Promise<GrpcMessage | readonly GrpcMessage[] | undefined> {
  if (word === undefined) return undefined;
  if (more.length > 0) throw new UsageError('--data may be given once; for a stream, write a list: [{"id": 1}, {"id": 2}]');
  if (/^\d[\d. a-z]*$/.test(word)) {
    const duration = /\d$/.test(word) ? `${word}s` : word;
    throw new UsageError(
      `-d ${word} is ambiguous: it is the request in grpcurl, and the duration in autocannon, wrk and k6. Nothing was sent. ` +
        `For a load that lasts ${duration}, write --duration ${duration}; --data must be a JSON object such as {"id": 7}, not ${word}`,
    );
  }
  try {
    // grpcurl reads standard input for '@'.
    const isPiped = word === '@-' || word === '@';
    const json = isPiped
      ? decodeSavedText(await buffer(process.stdin))
      : word.startsWith('@')
        ? await readSavedText(word.slice(1))
        : word;
    const request: unknown = JSON.parse(json);
    if (typeof request === 'object' && request !== null) return request as GrpcMessage | readonly GrpcMessage[];
  } catch (error) {
    throw new UsageError(`--data must be a request as JSON: ${errorMessage(error)}`);
  }
  throw new UsageError(`--data must be a JSON object such as {"id": 7}, not ${word}`);
}

function maxAnswerOf(word: string | undefined): Pick<GrpcWorkload, 'maxAnswerBytes'> {
  if (word === undefined) return {};
  const { data: maxAnswerBytes } = byteSize(1).safeParse(/^\d+$/.test(word) ? Number(word) : word);
  if (maxAnswerBytes === undefined) throw new UsageError(`--max-answer-bytes takes a size such as 64MiB, not '${word}'`);
  return { maxAnswerBytes };
}

function metadataOf(invocation: GrpcInvocation): Record<string, string> {
  return Object.fromEntries(
    list(invocation, 'header').map((line) => {
      const [, name, value = ''] = /^([^:\s]+):\s*(.*)$/s.exec(line) ?? [];
      // The message does not quote the header, because it may contain a secret.
      if (name === undefined) throw new UsageError("--header takes 'name: value'");
      return [name.toLowerCase(), value.trim()];
    }),
  );
}
