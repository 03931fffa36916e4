import { database } from '../database.js';

export default async function seed() {
  await database.query('CREATE TABLE IF NOT EXISTS notes (id int, author text)');
  await database.query('CREATE TABLE IF NOT EXISTS tags (note int, name text)');
  await database.query('TRUNCATE notes, tags');
  await database.query("INSERT INTO notes SELECT id, CASE id WHEN 1 THEN 'bob' ELSE 'ada' END FROM generate_series(1, 13) id");
  await database.query("INSERT INTO tags SELECT id, 'todo' FROM notes");
}
