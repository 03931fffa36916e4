# Agents and a system under test in a cluster made by kind. It has what the cluster of the tests
# (*.cluster.long.test.ts) lacks: DNS, Chaos Mesh, and the official base image.
name: kubernetes

on:
  push:
    branches: [main]
  pull_request:
    paths:
      [
        Dockerfile,
        'src/cli/**/*agent*',
        'test/e2e/load/agents*',
        'src/cli/**/image*',
        'src/cli/**/kubernetes*',
        'src/harness/load/generators/**',
        'src/harness/systems/packaging/**',
        'src/harness/systems/kinds/kubernetes/**',
        .github/workflows/kubernetes.yml,
      ]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: kubernetes-${{ github.ref }}
  cancel-in-progress: true

jobs:
  kind:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    env:
      # Of everything that a run creates for its agents.
      AGENTS: app.kubernetes.io/name=windtunnel-agent
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: kind create cluster --wait 180s
      - name: the image, in the cluster
        run: |
          image=$(npm run --silent windtunnel -- image src/harness/systems/kinds/kubernetes/testing/pods.scenario.ts)
          kind load docker-image "$image"
          echo "IMAGE=$image" >> "$GITHUB_ENV"
      - name: a system to test
        run: |
          kubectl create deployment api --image "$IMAGE" --replicas 2 -- \
            node -e "require('node:http').createServer((_, response) => response.end('ok')).listen(8080)"
          kubectl expose deployment api --port 80 --target-port 8080
          kubectl rollout status deployment api --timeout 180s
      - name: Chaos Mesh
        run: |
          helm repo add chaos-mesh https://charts.chaos-mesh.org
          helm install chaos-mesh chaos-mesh/chaos-mesh --namespace chaos-mesh --create-namespace --wait --timeout 10m \
            --set chaosDaemon.runtime=containerd --set chaosDaemon.socketPath=/run/containerd/containerd.sock
      - name: load from three agents
        run: |
          npm run --silent windtunnel -- http http://api/ --rate 100 --duration 20s --on kubernetes --agents 3 --agent-cpu 250m --agent-image "$IMAGE" --results load
          jq --exit-status '.scenarios[0] | .totals.ok > 1900 and (.instrument.agents | length) == 3' load/*/run.json
      - name: pods of the system are killed, cut off and slowed
        run: |
          npm run --silent windtunnel -- run src/harness/systems/kinds/kubernetes/testing/pods.scenario.ts --on kubernetes --agents 2 --agent-cpu 250m --agent-image "$IMAGE" --results faults || true
          jq --exit-status '.scenarios[0].faults | length == 3 and all(.proof.proven)' faults/*/run.json
      - name: a run that is killed leaves nothing behind
        run: |
          node_modules/.bin/node bin/windtunnel.js http http://api/ --rate 20 --duration 5m --on kubernetes --agents 2 --agent-cpu 250m --agent-image "$IMAGE" &
          kubectl wait --for=create job --selector "$AGENTS" --timeout 60s
          kubectl wait --for=condition=Ready pod --selector "$AGENTS" --timeout 120s
          sleep 10
          kill -KILL $!
          for _ in $(seq 180); do
            test -n "$(kubectl get jobs,pods,secrets --selector "$AGENTS" --output name)" || exit 0
            sleep 1
          done
          exit 1
      - if: failure()
        run: |
          kubectl get events --all-namespaces --sort-by .lastTimestamp | tail -n 50
          kubectl get jobs,pods,secrets,networkchaos --output wide
