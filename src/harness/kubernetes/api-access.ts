// Access to a Kubernetes cluster, with errors that say what to do.

import { type ApiException, KubeConfig } from '@kubernetes/client-node';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';

/** The cluster cannot be reached, refuses a request, or cannot fulfil it. */
export class KubernetesError extends ExpectedError {
  override readonly name = 'KubernetesError';
}

export interface Place {
  /** Name of a context in the kubeconfig. Default: the current one. */
  readonly context?: string | undefined;
  /** Default: the namespace of the context, or 'default'. */
  readonly namespace?: string | undefined;
}

export interface ApiAccess {
  readonly config: KubeConfig;
  readonly context: string;
  readonly namespace: string;
}

/** Context that the client invents if it finds no kubeconfig. */
const MADE_UP_CONTEXT = 'loaded-context';

/** Uses the kubeconfig, or the service account of this process's pod. @throws KubernetesError */
export function apiAccess({ context: wanted, namespace }: Place): ApiAccess {
  const config = new KubeConfig();
  try {
    config.loadFromDefault();
  } catch (error) {
    throw new KubernetesError(`the kubeconfig cannot be read: ${errorMessage(error)}`, { cause: error });
  }
  const current = config.getCurrentContext();
  if (current === MADE_UP_CONTEXT)
    throw new KubernetesError('there is no kubeconfig: write ~/.kube/config, or name a file in KUBECONFIG');
  const names = config.getContexts().map(({ name }) => name);
  const context = wanted ?? current;
  const found = config.getContextObject(context);
  if (found === null) {
    const problem = context ? `has no context '${context}'${didYouMean(context, names)}` : 'has no current context';
    throw new KubernetesError(`the kubeconfig ${problem} (there are ${names.join(', ') || 'none'})`);
  }
  config.setCurrentContext(context);
  if (config.getCurrentCluster() === null)
    throw new KubernetesError(`the kubeconfig has no cluster '${found.cluster}', which its context '${context}' names`);
  return { config, context, namespace: namespace ?? found.namespace ?? 'default' };
}

/** Returns the API server's answer. @param what completes 'cannot ...' @throws KubernetesError */
export async function answered<T>(access: ApiAccess, what: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    throw new KubernetesError(`cannot ${what}: ${reasonOf(error, access)}`, { cause: error });
  }
}

export function isNotFound(error: unknown): boolean {
  return (error as Partial<ApiException<unknown>>).code === 404;
}

function reasonOf(error: unknown, { config, context, namespace }: ApiAccess): string {
  const { code, body, cause, message } = error as Partial<ApiException<unknown>> & Error;
  if (typeof code === 'number') {
    const said = messageIn(body) ?? `the API server answered ${code}`;
    if (code === 401) return `the cluster does not accept the credentials of the context '${context}': sign in again`;
    if (code === 403) return `${said}. docs/guides/agents.md lists the permissions that a run needs`;
    return said.startsWith('namespaces "') ? `${said}: kubectl create namespace ${namespace}` : said;
  }
  if (message !== 'fetch failed') return message;
  const why = (cause as NodeJS.ErrnoException | undefined)?.code ?? (cause as Error | undefined)?.message ?? message;
  return `the API server of the context '${context}' cannot be reached at ${config.getCurrentCluster()?.server} (${why})`;
}

/** The body of an error is a Status, as text or parsed. */
function messageIn(body: unknown): string | undefined {
  const status = (typeof body === 'string' ? jsonObjectIn(body) : body) as { readonly message?: unknown } | null | undefined;
  return typeof status?.message === 'string' ? status.message : undefined;
}
