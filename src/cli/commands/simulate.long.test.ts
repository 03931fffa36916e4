import { expect, test } from 'vitest';
import { windtunnel } from '../testing/windtunnel.ts';

test('the simulation finds every known defect', async () => {
  const { code, out } = await windtunnel('simulate', '--mutant', 'all', '--seeds', '300');
  expect(out).not.toContain('NOT found');
  expect(code).toBe(0);
}, 3_600_000);
