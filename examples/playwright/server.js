import express from 'express';
import { database } from './database.js';

const app = express();

app.get('/', (_, response) => {
  response.send(
    '<script src="/app.js"></script><form action="/notes"><input name="author" aria-label="Author"><button>Show</button></form>',
  );
});

app.get('/app.js', (_, response) => response.type('js').send("document.title = 'Notes';"));

async function listNotes(request, response) {
  const client = await database.connect();
  try {
    const { rows } = await client.query('SELECT id FROM notes WHERE author = $1', [request.query.author]);
    const items = [];
    for (const { id } of rows) {
      const tags = await client.query('SELECT name FROM tags WHERE note = $1', [id]);
      items.push(`<li>Note ${id} has ${tags.rowCount} tags</li>`);
    }
    response.status(items.length === 0 ? 404 : 200).send(`<ul>${items.join('')}</ul>`);
  } finally {
    client.release();
  }
}

app.get('/notes', (request, response) => listNotes(request, response));
app.listen(3000);
