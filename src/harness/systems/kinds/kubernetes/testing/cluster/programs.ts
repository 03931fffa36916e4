// The programs of a cluster with one node: their files and arguments.

import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Addresses, CNI_FOLDER, PAUSE_IMAGE } from './layout.ts';

/** Writes the files into `folder`, and returns the arguments of each program. */
export function configure(folder: string, { node, pods, services, apiService }: Addresses) {
  const at = (name: string) => join(folder, name);
  const write = (name: string, content: string | object) => {
    writeFileSync(at(name), typeof content === 'string' ? content : JSON.stringify(content));
    return at(name);
  };
  // One certificate is the authority, serves TLS, and signs the tokens of service accounts.
  const [certificate, key] = [at('certificate.pem'), at('key.pem')];
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=cluster -addext'.split(' ');
  execFileSync('openssl', [...request, `subjectAltName=IP:${node},IP:${apiService}`, '-keyout', key, '-out', certificate], {
    stdio: 'pipe',
  });
  const token = randomUUID();
  const kubeconfig = write('kubeconfig', {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server: `https://${node}:6443`, 'certificate-authority': certificate } }],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    'current-context': 'test',
  });
  mkdirSync(at('cni'));
  write('cni/pods.conflist', {
    cniVersion: '0.4.0',
    name: 'pods',
    plugins: [
      {
        type: 'bridge',
        bridge: 'pods',
        isDefaultGateway: true,
        hairpinMode: true,
        ipam: { type: 'host-local', subnet: pods, dataDir: at('addresses') },
      },
    ],
  });
  const containerd = `version = 2
root = "${at('containerd')}"
state = "/run/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[grpc]
address = "${at('containerd.sock')}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${CNI_FOLDER}"
conf_dir = "${at('cni')}"
`;
  const kubelet = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${at('containerd.sock')}`,
    authentication: { anonymous: { enabled: false }, webhook: { enabled: false }, x509: { clientCAFile: certificate } },
    authorization: { mode: 'AlwaysAllow' },
    tlsCertFile: certificate,
    tlsPrivateKeyFile: key,
    volumePluginDir: at('volume-plugins'),
    cgroupDriver: 'cgroupfs',
    cgroupsPerQOS: false,
    enforceNodeAllocatable: [],
    failSwapOn: false,
    resolvConf: '',
    makeIPTablesUtilChains: false,
    oomScoreAdj: 0,
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'memory.available': '1Mi' },
  };
  const controller = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0'];
  return {
    etcd: [`--data-dir=${at('etcd')}`, '--unsafe-no-fsync'],
    containerd: [`--config=${write('containerd.toml', containerd)}`],
    'kube-apiserver': [
      '--etcd-servers=http://127.0.0.1:2379',
      `--advertise-address=${node}`,
      `--service-cluster-ip-range=${services}`,
      `--tls-cert-file=${certificate}`,
      `--tls-private-key-file=${key}`,
      `--kubelet-client-certificate=${certificate}`,
      `--kubelet-client-key=${key}`,
      '--kubelet-preferred-address-types=InternalIP',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${certificate}`,
      `--service-account-signing-key-file=${key}`,
      `--token-auth-file=${write('tokens.csv', `${token},admin,admin,system:masters\n`)}`,
      '--authorization-mode=RBAC',
    ],
    'kube-controller-manager': [
      ...controller,
      `--root-ca-file=${certificate}`,
      `--service-account-private-key-file=${key}`,
      `--flex-volume-plugin-dir=${at('volume-plugins')}`,
    ],
    'kube-scheduler': controller,
    kubelet: [
      `--config=${write('kubelet.json', kubelet)}`,
      `--kubeconfig=${kubeconfig}`,
      `--root-dir=${at('kubelet')}`,
      `--cert-dir=${at('kubelet')}`,
      `--node-ip=${node}`,
      // The garbage collector can remove an exited container while its successor starts. Tests read its exit code and its log.
      '--minimum-container-ttl-duration=1h',
    ],
    'kube-proxy': [
      `--kubeconfig=${kubeconfig}`,
      '--proxy-mode=iptables',
      '--conntrack-max-per-core=0',
      '--masquerade-all',
      '--oom-score-adj=0',
    ],
  };
}
