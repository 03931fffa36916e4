// The options are in grpc-options.ts.

import type { z } from 'zod';
import { grpc as schema, validGrpc } from './options.ts';
import { serviceProblems } from '../request-options.ts';
import type { ValidGrpc } from '../valid-requests.ts';
import type { WorkloadKind } from '../workload-kind.ts';

export const grpc: WorkloadKind<z.output<typeof schema>, ValidGrpc> = {
  describes: 'workload',
  kind: 'grpc',
  summary: 'calls of any gRPC service, unary or streaming; replies are judged by their status, and by a check of your own',
  schema,
  valid: validGrpc,
  operationNames: ({ method }) => [method],
  hasFunctions: ({ isChecked, request }) => isChecked || request === undefined,
  problems(path, { metadata, service }, { endpoints, services }) {
    const problems = Object.entries(metadata).flatMap(([key, value]) => {
      if (!/^[0-9a-z_.-]+$/.test(key) || key.startsWith('grpc-'))
        return [
          `${path}.metadata['${key}'] must be a key of lower case letters, digits, '_', '.' and '-' that does not begin with 'grpc-'`,
        ];
      // Values are not shown, because they may be secrets.
      if (key.endsWith('-bin'))
        return /^[\w+/-]*={0,2}$/.test(value) ? [] : [`${path}.metadata['${key}'] must be bytes in base64`];
      return /^[ -~]*$/.test(value) ? [] : [`${path}.metadata['${key}'] must be printable ASCII`];
    });
    if (service === undefined && endpoints?.length === 0)
      problems.push(`${path} needs a gRPC server: external({ endpoints: ['host:port'] }), or --endpoint host:port`);
    return [...problems, ...serviceProblems(path, service, services)];
  },
  plan(request, { numberInLoad }) {
    let taken = 0;
    return {
      next: (user) => ({
        kind: 'grpc',
        operation: request.method,
        request,
        iteration: numberInLoad(taken++),
        user: numberInLoad(user),
      }),
    };
  },
};
