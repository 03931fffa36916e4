import { expect, test } from 'vitest';
import { inheritedEnvironment, tracingEnvironment } from './tracing-environment.ts';

test("the user's exporter and sampler do not reach a member whose spans we collect", () => {
  const harmless = { PATH: '/bin', OTEL_LOG_LEVEL: 'debug', OTEL_EXPORTER_PROMETHEUS_PORT: '9464' };
  const shell = {
    ...harmless,
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://vendor.example/v1/traces',
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'grpc',
    OTEL_EXPORTER_OTLP_HEADERS: 'api-key=1',
    OTEL_TRACES_SAMPLER_ARG: '0.1',
    OTEL_PROPAGATORS: 'b3',
    OTEL_SDK_DISABLED: 'true',
  };
  expect(inheritedEnvironment(shell, tracingEnvironment('api', 'http://127.0.0.1:1/v1/traces'))).toEqual(harmless);
  expect(inheritedEnvironment(shell, {})).toEqual(shell);
});
