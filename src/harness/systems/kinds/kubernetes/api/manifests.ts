// The manifests of a run's agents: a job with one pod for each agent, and a secret with their token.

import type { V1Container, V1Job, V1Secret, V1Toleration } from '@kubernetes/client-node';

export interface AgentJob {
  /** Name of the job and of everything that belongs to it. */
  readonly name: string;
  /** Namespace of the job. Undefined leaves the choice to the user who applies the manifests. */
  readonly namespace: string | undefined;
  /** Windtunnel image, of the same version as the run. */
  readonly image: string;
  /** Number of agents, 1 to 1,000. */
  readonly agents: number;
  /** Token that every run must present to the agents. */
  readonly token: string;
  /** Cores for each agent, as a Kubernetes quantity: '1', '500m'. */
  readonly cpu: string;
  /** Memory for each agent, as a Kubernetes quantity: '512Mi'. */
  readonly memory: string;
  /** Labels that the nodes must have. */
  readonly nodeSelector: Readonly<Record<string, string>>;
  /** Node taints that the agents tolerate. */
  readonly tolerations: readonly V1Toleration[];
  /** Names of secrets in the namespace, with logins for the image's registry. */
  readonly pullSecrets: readonly string[];
  /** Service account of the pods. If undefined, they use the namespace's default account, without its token. */
  readonly serviceAccount: string | undefined;
  /** Annotations of the pods. */
  readonly annotations: Readonly<Record<string, string>>;
  /** Time for all pods to become ready. */
  readonly startLimitMs: number;
  /** Time after which the cluster ends the agents in any case. */
  readonly activeDeadlineSeconds: number;
}

/** Agents listen here on their pod's loopback, which only the API server can reach. */
export const AGENT_PORT = 7_480;

/**
 * Agents exit if no run has connected this long after the start limit. The start limit is included because early agents must wait
 * until the last agent has started.
 */
const SPARE_IDLE_MS = 60_000;
/** Time after which the cluster deletes an ended job with its pods and its secret. */
const TTL_SECONDS = 60;

const TOKEN_FOLDER = '/run/windtunnel';

const PROBE = `require('node:net').connect(${AGENT_PORT}, '127.0.0.1').on('connect', () => process.exit()).on('error', () => process.exit(1))`;

function labelsOf(name: string) {
  return { 'app.kubernetes.io/name': 'windtunnel-agent', 'app.kubernetes.io/instance': name };
}

export function jobOf(job: AgentJob): V1Job {
  const { name, namespace, agents, nodeSelector, tolerations, pullSecrets, serviceAccount, annotations, activeDeadlineSeconds } =
    job;
  const labels = labelsOf(name);
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, ...(namespace !== undefined && { namespace }), labels },
    spec: {
      completionMode: 'Indexed',
      completions: agents,
      parallelism: agents,
      // One failed agent must not end the others. The run decides what to do.
      backoffLimit: agents,
      activeDeadlineSeconds,
      ttlSecondsAfterFinished: TTL_SECONDS,
      template: {
        metadata: { labels, ...(Object.keys(annotations).length > 0 && { annotations: { ...annotations } }) },
        spec: {
          restartPolicy: 'Never',
          terminationGracePeriodSeconds: 5,
          // If the user chose a service account, the account's own setting decides whether pods get the account's token.
          ...(serviceAccount === undefined ? { automountServiceAccountToken: false } : { serviceAccountName: serviceAccount }),
          ...(pullSecrets.length > 0 && { imagePullSecrets: pullSecrets.map((secret) => ({ name: secret })) }),
          ...(tolerations.length > 0 && { tolerations: [...tolerations] }),
          securityContext: {
            runAsNonRoot: true,
            runAsUser: 1_000,
            runAsGroup: 1_000,
            fsGroup: 1_000,
            seccompProfile: { type: 'RuntimeDefault' },
          },
          nodeSelector: { ...nodeSelector },
          // Spreads the agents over as many machines as possible.
          topologySpreadConstraints: [
            {
              maxSkew: 1,
              topologyKey: 'kubernetes.io/hostname',
              whenUnsatisfiable: 'ScheduleAnyway',
              labelSelector: { matchLabels: labels },
            },
          ],
          containers: [containerOf(job)],
          volumes: [{ name: 'token', secret: { secretName: name, defaultMode: 0o440 } }],
        },
      },
    },
  };
}

function containerOf({ image, cpu, memory, startLimitMs }: AgentJob): V1Container {
  const resources = { cpu, memory };
  return {
    name: 'agent',
    image,
    args: [
      'agent',
      '--listen',
      `127.0.0.1:${AGENT_PORT}`,
      '--token-file',
      `${TOKEN_FOLDER}/token`,
      '--idle-limit',
      `${Math.ceil((startLimitMs + SPARE_IDLE_MS) / 1_000)}s`,
    ],
    // Requests equal limits, so that no agent is faster because its neighbours are idle.
    resources: { requests: resources, limits: resources },
    startupProbe: {
      exec: { command: ['node', '-e', PROBE] },
      periodSeconds: 1,
      timeoutSeconds: 5,
      failureThreshold: 60,
    },
    // Adds the last lines of output to the status of a failed agent.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'token', mountPath: TOKEN_FOLDER, readOnly: true }],
  };
}

/**
 * Returns the secret with the agents' token.
 * @param jobUid the cluster deletes the secret with this job; undefined if the job does not exist yet
 */
export function secretOf({ name, namespace, token }: AgentJob, jobUid: string | undefined): V1Secret {
  const owner = jobUid !== undefined && { apiVersion: 'batch/v1', kind: 'Job', name, uid: jobUid };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      labels: labelsOf(name),
      ...(owner && { ownerReferences: [owner] }),
    },
    type: 'Opaque',
    stringData: { token },
  };
}
