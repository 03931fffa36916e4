// Connects to a database with its usual Node driver.

import { createRequire } from 'node:module';

/**
 * Resolves with a connection: `send` resolves with rows, and `handshake` lists the statements that the driver has sent by itself.
 * @param folder has the drivers in its node_modules
 */
export function connect(folder, database, address) {
  const [host, port] = address.split(':');
  return DRIVERS[database](createRequire(`${folder}/`), { host, port: Number(port) });
}

/** A driver reports a lost connection as an event, and also to the next statement. */
function ignore() {}

const DRIVERS = {
  async postgresql(require, server) {
    const { Client } = require('pg');
    const client = new Client({ ...server, user: 'postgres', password: 'local-only' }).on('error', ignore);
    await client.connect();
    return { handshake: [], send: async (text) => (await client.query(text)).rows, close: () => client.end() };
  },

  async mysql(require, server) {
    const client = await require('mysql2/promise').createConnection({ ...server, user: 'root', database: 'shop' });
    client.on('error', ignore);
    return { handshake: [], send: async (text) => (await client.query(text))[0], close: () => client.end() };
  },

  async redis(require, server) {
    const { Redis } = require('ioredis');
    const client = new Redis({ ...server, lazyConnect: true, retryStrategy: null }).on('error', ignore);
    const handshake = [];
    client.sendCommand = (command, stream) => {
      handshake.push([command.name, ...command.args].join(' '));
      return Redis.prototype.sendCommand.call(client, command, stream);
    };
    await client.connect();
    delete client.sendCommand;
    return { handshake, send: (text) => client.call(...text.split(' ')), close: () => client.disconnect() };
  },
};
