import type { AgentJob } from '../api/manifests.ts';

/** Has none of the optional parts. */
export const AGENT_JOB: AgentJob = {
  name: 'windtunnel-1a2b3c4d',
  namespace: 'load',
  image: 'registry.example/windtunnel:1',
  agents: 2,
  token: 'a token of this test',
  cpu: '500m',
  memory: '512Mi',
  nodeSelector: {},
  tolerations: [],
  pullSecrets: [],
  serviceAccount: undefined,
  annotations: {},
  startLimitMs: 300_000,
  activeDeadlineSeconds: 3_660,
};
