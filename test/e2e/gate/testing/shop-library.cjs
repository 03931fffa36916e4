// The parts of a small shop on Redis, which the tests put together.

const db = require('node:net').connect(process.env.DB.split(':')[1], '127.0.0.1').setNoDelay();
const waiting = [];
require('node:readline')
  .createInterface(db)
  .on('line', () => waiting.shift()());

/** Queries a table, and resolves with a response that grows with the number of queries. */
async function read(table, times = 1) {
  const key = `${table}:1`;
  for (let at = 0; at < times; at++) {
    db.write(`*2\r\n$3\r\nGET\r\n$${key.length}\r\n${key}\r\n`);
    await new Promise((done) => waiting.push(done));
  }
  return table.repeat(100 * times);
}

function serve(respond) {
  require('node:http')
    .createServer(({ url, headers }, response) => {
      if (headers.cookie === undefined) response.end('Log in');
      else void respond(url).then((text) => response.end(text));
    })
    .listen(process.env.PORT, '127.0.0.1');
}

function poll(table) {
  setInterval(() => void read(table), 25);
}

module.exports = { poll, read, serve, sleep: require('node:timers/promises').setTimeout };
