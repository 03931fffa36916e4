import { defineScenario } from '@windtunnel/harness/scenario';
import orders from './orders.js';

export default defineScenario({
  ...orders,
  name: 'drained',
  description: 'A threshold limits the wait for background work.',
  passes: 'combined',
  thresholds: { drain_time: ['max<20s'] },
});
