// Recognises the requests whose responses report a failure in their body, so that no other response has to be read.

import { isGraphqlRequest } from './graphql.ts';
import { isJsonRpcRequest } from './json-rpc.ts';

export type CallProtocol = 'graphql' | 'json-rpc' | 'none';

/** @param path includes the query */
export function findCallProtocol(path: string, body: Buffer | undefined): CallProtocol {
  if (isGraphqlRequest(path, body)) return 'graphql';
  return isJsonRpcRequest(body) ? 'json-rpc' : 'none';
}
