# The service responds with 200 only if the engine shows it its own container, and none of the user's.
services:
  watcher:
    image: node:26-bookworm-slim
    use_api_socket: true
    ports: ['8080']
    command:
      - node
      - -e
      - |
        http.createServer((_, response) => {
          http.get({ socketPath: '/var/run/docker.sock', path: '/containers/json' }, async (list) => {
            const names = (await require('stream/consumers').json(list)).flatMap((each) => each.Names).join();
            response.writeHead(names.includes('watcher') && !names.includes('/shop-db-1') ? 200 : 500).end(names);
          });
        }).listen(8080);
