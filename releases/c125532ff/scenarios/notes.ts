import { defineScenario, processes } from '@windtunnel/harness/scenario';

/** A file 'unindexed' drops the index, and makes the list read each note by itself. */
const API = `
  const isFlawed = require('node:fs').existsSync('unindexed');
  const db = new (require('node:sqlite').DatabaseSync)(':memory:');
  db.exec('CREATE TABLE notes (id INTEGER PRIMARY KEY, title TEXT)');
  if (!isFlawed) db.exec('CREATE INDEX by_title ON notes (title)');
  const ids = Array.from({ length: 12 }, (_, id) => id);
  for (const id of ids) db.prepare('INSERT INTO notes VALUES (?, ?)').run(id, 'note ' + id);
  function read(path) {
    if (path === '/find') return db.prepare('SELECT id FROM notes WHERE title = ?').all('note 3');
    if (isFlawed) return ids.map((id) => db.prepare('SELECT title FROM notes WHERE id = ?').get(id));
    return db.prepare('SELECT title FROM notes ORDER BY id LIMIT 12').all();
  }
  require('node:http').createServer(({ url }, response) => response.end(JSON.stringify(read(url)))).listen(process.env.PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'notes',
  description: 'An agent counts the statements of an API on SQLite, and reads their plans.',
  system: processes({ api: { command: ['node', '--eval', API] } }),
  passes: 'both',
  warmup: '0s',
  operationTimeout: '1m',
  generators: 1,
  loads: {
    readers: {
      executor: 'shared-iterations',
      vus: 1,
      iterations: 20,
      workload: {
        kind: 'function',
        async run({ http }) {
          await http.get('/list');
          await http.get('/find');
        },
      },
    },
  },
});
