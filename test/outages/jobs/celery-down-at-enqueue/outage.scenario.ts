import { defineJobScenario } from '../job-scenario.ts';

export default defineJobScenario(import.meta.dirname, 'jobs/celery_app.py', 'redis');
