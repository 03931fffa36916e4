import { expect, test } from 'vitest';
import { resourceFrom } from './resource.ts';

test('the environment names the service and says more of it; the harness knows its processes by their identity', () => {
  expect(resourceFrom({}, 'windtunnel')).toEqual({ 'service.name': 'windtunnel' });
  const environment = {
    OTEL_SERVICE_NAME: 'checkout-load',
    OTEL_RESOURCE_ATTRIBUTES: 'service.name=other, deployment.environment.name = staging ,team=a%2Cb%3Dc,service.instance.id=x',
  };
  expect(resourceFrom(environment, 'windtunnel', { 'service.instance.id': 'n1' })).toEqual({
    'service.name': 'checkout-load',
    'deployment.environment.name': 'staging',
    team: 'a,b=c',
    'service.instance.id': 'n1',
  });
  expect(resourceFrom({ OTEL_RESOURCE_ATTRIBUTES: 'service.name=other', OTEL_SERVICE_NAME: '' }, 'windtunnel')).toEqual({
    'service.name': 'other',
  });
});

test.each(['staging', 'a=b=c', 'a=%', '=b'])('one entry that cannot be read discards all, with a warning: %s', (text) => {
  const warnings: string[] = [];
  const resource = resourceFrom({ OTEL_RESOURCE_ATTRIBUTES: `x=1,${text}` }, 'windtunnel', {}, (each) => warnings.push(each));
  expect(resource).toEqual({ 'service.name': 'windtunnel' });
  expect(warnings).toEqual([expect.stringContaining('OTEL_RESOURCE_ATTRIBUTES is ignored: entry 2 must be key=value')]);
});
