// Access to a Kubernetes cluster, with errors that say what to do.

import type { RequestOptions } from 'node:https';
import { type ApiException, KubeConfig, type RequestContext } from '@kubernetes/client-node';
import { jsonObjectIn } from '../../../../../runtime/attempt.ts';
import { type Clock, systemClock } from '../../../../../runtime/clock.ts';
import { formatDuration } from '../../../../../runtime/duration.ts';
import { ExpectedError } from '../../../../../runtime/exit-code.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { didYouMean } from '../../../../../runtime/did-you-mean.ts';

/** The cluster cannot be reached, refuses a request, or cannot fulfil it. */
export class KubernetesError extends ExpectedError {
  override readonly name = 'KubernetesError';
}

export interface Place {
  /** Name of a context in the kubeconfig. Default: the current one. */
  readonly context?: string | undefined;
  /** Kubernetes namespace. Default: the namespace of the context, or 'default'. */
  readonly namespace?: string | undefined;
}

export interface Patience {
  /** After this signal is aborted, as by Ctrl-C, the server gets only a short time for each response. */
  readonly interrupt?: AbortSignal | undefined;
  readonly clock?: Clock;
}

/** Time for the API server to respond to one request. */
export const ANSWER_MS = 15_000;
/**
 * Time for each response after an interruption. The time is not 0, because the run must still remove the resources that it
 * created.
 */
const LAST_ANSWER_MS = 2_000;

/** A KubeConfig that adds time limits, because the Kubernetes client has none. */
class LimitedConfig extends KubeConfig {
  readonly #patience: Patience;

  constructor(patience: Patience) {
    super();
    this.#patience = patience;
  }

  /** Returns a signal that is aborted when a response is overdue. Call `met` to cancel the deadline. */
  deadline(): { readonly signal: AbortSignal; readonly met: () => void } {
    const { interrupt, clock = systemClock } = this.#patience;
    const [overdue, over] = [new AbortController(), new AbortController()];
    const met = (): void => over.abort();
    const limit = (limitMs: number): void => {
      const cancel = clock.scheduleBackground(limitMs, () => {
        overdue.abort(
          new Error(
            `the API server did not respond within ${formatDuration(limitMs)}. Check the connection with \`kubectl cluster-info\``,
          ),
        );
        met();
      });
      over.signal.addEventListener('abort', cancel);
    };
    limit(interrupt?.aborted === true ? LAST_ANSWER_MS : ANSWER_MS);
    // Derives a new signal, because Node warns if one signal has many listeners.
    if (interrupt) AbortSignal.any([interrupt]).addEventListener('abort', () => limit(LAST_ANSWER_MS), { signal: over.signal });
    return { signal: overdue.signal, met };
  }

  override async applySecurityAuthentication(request: RequestContext): Promise<void> {
    await super.applySecurityAuthentication(request);
    request.setSignal(this.deadline().signal);
  }

  /** Adds a time limit to WebSocket handshakes, which the client opens with these options. */
  override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    await super.applyToHTTPSOptions(options);
    Object.assign(options, { handshakeTimeout: ANSWER_MS });
  }
}

export interface ApiAccess {
  /** Every request of the clients made from this config has a time limit. */
  readonly config: LimitedConfig;
  readonly context: string;
  readonly namespace: string;
}

/** Name of the placeholder context that the Kubernetes client creates if it finds no kubeconfig. */
const MADE_UP_CONTEXT = 'loaded-context';

/** Uses the kubeconfig, or the service account of this process's pod. @throws KubernetesError */
export function apiAccess({ context: wanted, namespace }: Place, patience: Patience = {}): ApiAccess {
  const config = new LimitedConfig(patience);
  try {
    config.loadFromDefault();
  } catch (error) {
    throw new KubernetesError(
      `the kubeconfig cannot be read: ${errorMessage(error)}. Correct ~/.kube/config, or the file that KUBECONFIG names`,
      { cause: error },
    );
  }
  const current = config.getCurrentContext();
  if (current === MADE_UP_CONTEXT)
    throw new KubernetesError('there is no kubeconfig: write ~/.kube/config, or name a file in KUBECONFIG');
  const names = config.getContexts().map(({ name }) => name);
  const context = wanted ?? current;
  const found = config.getContextObject(context);
  if (found === null) {
    const problem = context ? `has no context '${context}'${didYouMean(context, names)}` : 'has no current context';
    throw new KubernetesError(
      `the kubeconfig ${problem} (there are ${names.join(', ') || 'none'}). Name an existing context, or set the current one with \`kubectl config use-context NAME\``,
    );
  }
  config.setCurrentContext(context);
  if (config.getCurrentCluster() === null)
    throw new KubernetesError(
      `the kubeconfig's context '${context}' refers to the cluster '${found.cluster}', which is not defined. Add that cluster to the kubeconfig, or choose another context`,
    );
  return { config, context, namespace: namespace ?? found.namespace ?? 'default' };
}

/**
 * Returns the API server's response.
 * @param what completes 'cannot ...'
 * @throws KubernetesError
 */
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
    const said = messageIn(body) ?? `the API server responded with status ${code}`;
    if (code === 401) return `the cluster does not accept the credentials of the context '${context}': sign in again`;
    if (code === 403) return `${said}. docs/guides/kubernetes.md and agents.md list the permissions that a run needs`;
    return said.startsWith('namespaces "') ? `${said}. Create it with: kubectl create namespace ${namespace}` : said;
  }
  if (message !== 'fetch failed' && typeof code !== 'string') return message;
  const why = code ?? (cause as NodeJS.ErrnoException | undefined)?.code ?? (cause as Error | undefined)?.message ?? message;
  return `the API server of the context '${context}' cannot be reached at ${config.getCurrentCluster()?.server} (${why}). Check that the cluster is running, and that this is the right context`;
}

/** Returns the message from an error response's body, which is a Kubernetes Status object, as text or already parsed. */
function messageIn(body: unknown): string | undefined {
  const status = (typeof body === 'string' ? jsonObjectIn(body) : body) as { readonly message?: unknown } | null | undefined;
  return typeof status?.message === 'string' ? status.message : undefined;
}
