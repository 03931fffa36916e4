// Stands in for the Docker engine of a test suite. With the real one, `docker compose down -v` would delete the user's volumes.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';

const MESSAGE = 'Windtunnel gives the tests no access to Docker, because it starts the compose file itself';

/** Resolves with the variables that lead Docker's and Podman's clients to the stand-in. @param folder gets its socket */
export async function refuseEngine(
  folder: string,
  onRequest: () => void,
  cleanup: AsyncDisposableStack,
): Promise<NodeJS.ProcessEnv> {
  const path = join(folder, 's');
  const server = createServer((_, response) => {
    onRequest();
    response
      .writeHead(403, { 'content-type': 'application/json', connection: 'close' })
      .end(JSON.stringify({ message: MESSAGE }));
  });
  await once(server.listen(path), 'listening');
  cleanup.defer(() => server.close().closeAllConnections());
  const address = `unix://${path}`;
  return { DOCKER_HOST: address, CONTAINER_HOST: address, DOCKER_CONTEXT: undefined, DOCKER_TLS_VERIFY: undefined };
}
