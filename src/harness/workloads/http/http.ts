import { validateHeaderName, validateHeaderValue } from 'node:http';
import type { z } from 'zod';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import type { NumberedAction } from '../action.ts';
import { countStrayErrors } from '../late-failures.ts';
import { serviceProblems } from '../request-options.ts';
import { pemFiles, tlsAt } from '../tls-options.ts';
import { numbered, type WorkloadKind } from '../workload-kind.ts';
import { httpErrorCodes } from './error-codes.ts';
import type { HttpWorkload } from './inputs.ts';
import { http as schema, METHODS, onlyReads, type ValidHttp, validHttp } from './options.ts';
import { httpSpan } from './span.ts';
import { httpTransportProblems } from './transport-options.ts';

export const http: WorkloadKind<HttpWorkload, z.output<typeof schema>, ValidHttp, NumberedAction> = {
  describes: 'workload',
  kind: 'http',
  summary: 'HTTP requests to any endpoint; responses are judged by their status, and by a check of your own',
  schema,
  valid: validHttp,
  operationNames: ({ method, isMade }) => (isMade === true ? [...new Set([...METHODS, method])] : [method]),
  hasFunctions: ({ isMade, isChecked }) => isMade === true || isChecked === true,
  problems(path, workload, { httpEndpoints, services }) {
    const { url, headers, service } = workload;
    const problems = Object.entries(headers).flatMap(([name, value]) => {
      if (/^(content-length|transfer-encoding)$/i.test(name))
        return [`${path}.headers must not have '${name}': it is computed from the body`];
      return isHeader(name, value)
        ? []
        : [
            `${path}.headers['${name}'] must be a header that HTTP allows: a name without spaces, and a value of Latin-1 on one line`,
          ];
    });
    if (/^\w+:\/\/[^/?#]*@/.test(url))
      problems.push(
        `${path}.url must have no name and password, which are sent as the Authorization header: remove them from the URL, and set that header`,
      );
    if (!url.startsWith('/') && service !== undefined)
      problems.push(`${path}.url must be a path on the service '${service}', not '${shownUrl(url)}'`);
    if (url.startsWith('/') && service === undefined && httpEndpoints?.length === 0)
      problems.push(
        `${path}.url must be a whole URL, not the path '${shownUrl(url)}', or the system must have HTTP servers: external({ httpEndpoints: ['host:port'] }), or --http-endpoint host:port`,
      );
    return [...problems, ...httpTransportProblems(path, workload), ...serviceProblems(path, service, services)];
  },
  files: { paths: ({ tls }) => pemFiles(tls), moved: (workload, place) => ({ ...workload, tls: tlsAt(workload.tls, place) }) },
  secretOptions: ['body'],
  errorCodes: httpErrorCodes,
  requestSpan: httpSpan,
  isRehearsed: true,
  plan({ method, isMade }, context) {
    const every = { operation: method, isRead: onlyReads(method), iteration: 0, user: 0 };
    // Identical requests share one operation object, to avoid an allocation for each request.
    return isMade === true ? numbered(every, context) : { every, next: () => every };
  },
  async connect(workload, context, written) {
    const driver = new (await import('./driver.ts')).HttpDriver(workload, context, written);
    return http.hasFunctions(workload) ? countStrayErrors(driver, context.load) : driver;
  },
};

function isHeader(name: string, value: string): boolean {
  try {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    return true;
  } catch {
    return false;
  }
}
