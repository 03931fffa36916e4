import { Pool } from 'pg';

export const database = new Pool({ host: 'localhost', user: 'postgres', password: 'example-password', allowExitOnIdle: true });
