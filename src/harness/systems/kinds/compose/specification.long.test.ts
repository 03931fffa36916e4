// Holds what a run does with each key of the Compose specification against the schema that the installed Compose has built in.
// A new key may reach outside the run, so it needs a decision.

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { type ModelService, mountApiSocket, mountsEngineSocket } from './model.ts';
import { composeVersions, docker } from './testing/versions.ts';

/**
 * handled: the run reads or rewrites it, and refuses the values that it cannot isolate. resolved: `compose config` turns it into
 * other keys. harmless: it concerns only the run's own container or image, or `compose up` ignores it. asItIs: it gives access to
 * the machine or to a server without state of the project, as it does under `compose up`.
 */
const DECISIONS = {
  top: { handled: 'name services networks volumes secrets configs', resolved: 'include', harmless: 'version', asItIs: 'models' },
  service: {
    handled: `build cgroup_parent command configs container_name depends_on deploy entrypoint environment expose external_links
      extra_hosts healthcheck hostname image ipc labels links network_mode networks pid ports post_start pre_start pre_stop profiles
      pull_policy restart scale secrets stop_grace_period stop_signal tmpfs use_api_socket volumes volumes_from`,
    resolved: 'env_file extends label_file',
    refused: 'provider',
    harmless: `annotations attach blkio_config cap_drop cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime
      cpu_shares cpus cpuset develop dns dns_opt dns_search domainname group_add init isolation mac_address mem_limit
      mem_reservation mem_swappiness memswap_limit oom_kill_disable oom_score_adj pids_limit platform pull_refresh_after read_only
      runtime shm_size stdin_open storage_opt sysctls tty ulimits user working_dir`,
    asItIs:
      'cap_add cgroup credential_spec device_cgroup_rules devices gpus logging models privileged security_opt userns_mode uts',
  },
  network: { handled: 'name driver_opts ipam external internal labels', harmless: 'driver enable_ipv4 enable_ipv6 attachable' },
  volume: { handled: 'name driver driver_opts external labels' },
};

/** Go keeps an embedded file as it is, and this one is indented, so it ends with the first brace at the start of a line. */
function readBuiltInSchema() {
  const plugins = JSON.parse(docker('info', '--format={{json .ClientInfo.Plugins}}'));
  const program = readFileSync(plugins.find(({ Name: name }) => name === 'compose').Path);
  const start = program.lastIndexOf('{', program.indexOf('"$id": "compose_spec.json"'));
  return JSON.parse(program.toString('utf8', start, program.indexOf('\n}', start) + 2));
}

test('each key of the specification has a decision', ({ skip }) => {
  const [{ problem }] = composeVersions();
  skip(problem !== undefined, problem);
  const schema = readBuiltInSchema();
  const definitions = { top: schema, ...schema.definitions, ...schema.$defs };
  for (const [part, decisions] of Object.entries(DECISIONS)) {
    const decided = Object.values(decisions).flatMap((keys) => keys.split(/\s+/));
    const keys = Object.keys(definitions[part].properties);
    expect(keys.length, part).toBeGreaterThan(4);
    expect(
      keys.filter((key) => !decided.includes(key)),
      part,
    ).toEqual([]);
  }
});

test.for([
  [undefined, '/var/run/docker.sock:/var/run/docker.sock'],
  ['unix:///run/user/1000/docker.sock', '/run/user/1000/docker.sock:/var/run/docker.sock'],
])('use_api_socket becomes a mount that the run filters, with DOCKER_HOST=%s', ([host, mount]) => {
  const service: ModelService = { use_api_socket: true };
  mountApiSocket(service, host);
  expect([service, mountsEngineSocket(service)]).toEqual([{ volumes: [mount] }, true]);
});
