import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ScenarioError } from '../../options/options.ts';
import { encodeMessage } from './protobuf-encode.ts';
import { readProto } from './protobuf-files.ts';
import type { Method, Services } from './protobuf-schema.ts';
import type { ValidGrpc } from './options.ts';

const MAX_LISTED_CHARACTERS = 2_000;

/** Checks method and request against the .proto file. Throws ScenarioError, which names `load`. */
export async function checkGrpcWorkload(load: string, workload: ValidGrpc & { readonly proto: string }): Promise<void> {
  const path = `loads.${load}.workload`;
  const services = await loadProtoServices(path, workload.proto, workload.importPaths);
  const method = findMethod(workload.method, services, workload.proto, `${path}.method`);
  if (workload.request !== undefined) encodeRequest(`${path}.request`, method, workload.request);
}

/**
 * Returns the services of a .proto file.
 * @param path names the options in messages, such as 'clients.grpc'
 * @throws ScenarioError
 */
export async function loadProtoServices(path: string, proto: string, importPaths: readonly string[]): Promise<Services> {
  try {
    return await readProto(proto, importPaths);
  } catch (error) {
    const { code, message, path: missing } = error as NodeJS.ErrnoException;
    const reason =
      code === 'ENOENT' ? `there is no file ${missing}; the folders of imported files can be given as importPaths` : message;
    throw new ScenarioError([`${path}.proto: '${proto}' cannot be loaded: ${reason}`], { cause: error });
  }
}

/**
 * Looks up 'package.Service/Method'.
 * @param source the file or server that has described the services, for messages
 * @param option path of the option that names the method, with which messages then begin
 * @throws ScenarioError with the names that exist
 */
export function findMethod(wanted: string, services: Services, source: string, option?: string): Method {
  const prefix = option === undefined ? '' : `${option}: `;
  const [serviceName = '', methodName = ''] = wanted.split('/');
  const service = services.get(serviceName);
  if (service === undefined) {
    const names = [...services.keys()];
    const there = names.length === 0 ? 'no service' : listOf(names);
    throw new ScenarioError([
      `${prefix}there is no service '${serviceName}' in ${source}; there is ${there}${didYouMean(serviceName, names)}`,
    ]);
  }
  const method = service.get(methodName);
  if (method !== undefined) return method;
  const names = [...service.keys()];
  throw new ScenarioError([
    `${prefix}${serviceName} has no method '${methodName}'; it has ${listOf(names)}${didYouMean(methodName, names)}`,
  ]);
}

/** Joins names for a message, and shortens a long list, because a server may have any number of services and methods. */
function listOf(names: readonly string[]): string {
  const list = names.join(', ');
  return list.length <= MAX_LISTED_CHARACTERS ? list : `${list.slice(0, MAX_LISTED_CHARACTERS)}... (${names.length} in all)`;
}

/**
 * Encodes the messages of a call. A streaming call may have several messages. Throws ScenarioError with all problems. `path`
 * names the request in the problems.
 */
export function encodeRequest(
  path: string,
  method: Pick<Method, 'name' | 'request' | 'requestStream'>,
  request: unknown,
): Buffer[] {
  if (Array.isArray(request) && !method.requestStream)
    throw new ScenarioError([`${path} must be one message, not a list: ${method.name} does not take a stream of requests`]);
  const encoded = Array.isArray(request)
    ? request.map((each, at) => encodeMessage(each, method.request, `${path}[${at}]`))
    : [encodeMessage(request, method.request, path)];
  const problems = encoded.flatMap((each) => each.problems);
  if (problems.length > 0) throw new ScenarioError(problems);
  return encoded.map(({ bytes }) => bytes);
}
