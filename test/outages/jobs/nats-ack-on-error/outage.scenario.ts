import { defineJobScenario } from '../job-scenario.ts';

export default defineJobScenario(import.meta.dirname, 'nats', 'nats');
