// The smallest client of Redis, for commands whose response is one line.

const { connect } = require('node:net');
const { createInterface } = require('node:readline');

exports.connectStore = () => {
  const socket = connect(Number(process.env.STORE_PORT ?? 6379), process.env.STORE_HOST ?? '127.0.0.1');
  const waiting = [];
  createInterface({ input: socket }).on('line', (line) => waiting.shift()(line));
  return (...args) =>
    new Promise((resolve) => {
      waiting.push(resolve);
      socket.write(`*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`);
    });
};
