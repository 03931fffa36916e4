// The flags that describe a system and its load. `run`, `resilience`, `hunt`, `gate` and `init` all take them.

import { grouped, type Invocation, type OptionSpec } from '../command.ts';
import { CURL_OPTIONS, EXPECT_STATUS_OPTION } from '../options/curl-options.ts';
import { ENV_FILE_OPTION } from '../options/env-file.ts';
import { OPENAPI_OPTIONS } from '../options/openapi-options.ts';
import { ENV_OPTION } from '../options/script-options.ts';
import { STEP_TIMEOUT_OPTION } from '../options/step-timeout.ts';

export const TRAFFIC_OPTIONS = grouped('Load', {
  url: { multiple: true, placeholder: 'PATH', description: 'a path to request; may be repeated' },
  script: { placeholder: 'FILE', description: 'a k6 script to run' },
  openapi: { placeholder: 'FILE|URL', description: 'an OpenAPI document to call, or the path at which the system serves it' },
  har: { placeholder: 'FILE', description: "a browser's recording to repeat" },
});

const TESTS_OPTIONS = grouped('Load', {
  tests: { placeholder: 'COMMAND', description: "for run and gate: count the requests of your own tests: 'npx playwright test'" },
  'test-files': {
    multiple: true,
    placeholder: 'PATH',
    description: "for gate: a file or folder of the tests, which both commits get; '!PATH' is the server's",
  },
  'tests-wait': {
    placeholder: 'D',
    description: 'longest time that a request of the tests waits for its turn',
    defaultText: '2s',
  },
  'tests-timeout': {
    placeholder: 'D',
    description: 'stop the tests if they print nothing and send no request for this long',
    defaultText: '5m',
  },
});

export const COMPOSE_OPTIONS = grouped('Compose', {
  app: { placeholder: 'COMMAND', description: "start the application on this machine, as the service app: 'npm start'" },
  'app-files': {
    placeholder: 'NAME',
    description: "with --app: it works on an 'overlay' or a 'copy' of the project; 'shared' lets it change your own files",
    defaultText: 'overlay where possible',
  },
  'app-network': {
    placeholder: 'NAME',
    description: "with --app: 'private' reaches only the published ports, and 'shared' is this machine's network",
    defaultText: 'private where possible',
  },
  service: {
    placeholder: 'NAME',
    description: 'the service that gets the requests',
    defaultText: 'guessed from the names and ports of the services',
  },
  port: {
    placeholder: 'N',
    description: 'with --service: the port inside its container; with --app: the port of the application',
    defaultText: 'the first that it publishes',
  },
  setup: {
    multiple: true,
    placeholder: 'COMMAND',
    description: "run this in a service before the load: 'api: npm run migrate'; may be repeated",
  },
  'compose-profile': {
    aliases: ['profile'],
    multiple: true,
    placeholder: 'NAME',
    description: 'also start the services of this profile; --profile works too; may be repeated',
  },
  without: { multiple: true, placeholder: 'NAMES', description: 'do not start these services; may be repeated' },
});

/** Flags that add headers to the requests of any load but a script. */
export const HEADER_OPTIONS = grouped('Request', {
  header: CURL_OPTIONS.header,
  cookie: withoutShortName(CURL_OPTIONS.cookie),
  user: withoutShortName(CURL_OPTIONS.user),
});

/** The other flags of `windtunnel http` that describe the requests of --url. */
export const URL_OPTIONS = grouped('Request', {
  request: CURL_OPTIONS.request,
  data: withoutShortName(CURL_OPTIONS.data),
  'data-raw': CURL_OPTIONS['data-raw'],
  'data-binary': CURL_OPTIONS['data-binary'],
  json: CURL_OPTIONS.json,
  form: CURL_OPTIONS.form,
  location: CURL_OPTIONS.location,
  'expect-status': EXPECT_STATUS_OPTION,
});

/** A command may replace these descriptions with its own. */
export const SIZE_OPTIONS = grouped('Load', {
  rate: { placeholder: 'R', description: "iterations a second of every load: '200', '30/min'" },
  vus: { placeholder: 'N', description: 'virtual users of every load' },
  duration: { placeholder: 'D', description: "how long every load lasts: '30s', '5m'" },
  timeout: { placeholder: 'D', description: 'how long a request may take, also after the end of the load' },
  warmup: { placeholder: 'D', description: 'length of the warm-up, which is measured separately' },
});

export const INPUT_OPTIONS = {
  'env-file': ENV_FILE_OPTION,
  env: ENV_OPTION,
  'step-timeout': STEP_TIMEOUT_OPTION,
  ...TRAFFIC_OPTIONS,
  ...TESTS_OPTIONS,
  ...COMPOSE_OPTIONS,
  ...grouped('System', {
    'allow-outside': {
      multiple: true,
      placeholder: 'HOST:PORT',
      description:
        "let the survey, the growth test, the trial of an OpenAPI document and the gate's builds and benchmarks reach this server outside the run; also a host, '*:PORT', 'all', or the path of a socket or folder that the sandbox leaves open; may be repeated",
    },
  }),
  ...HEADER_OPTIONS,
  ...URL_OPTIONS,
  ...OPENAPI_OPTIONS,
};

export type InputInvocation = Invocation<typeof INPUT_OPTIONS>;

/** A command declares those flags of `SIZE_OPTIONS` that make sense for it. */
export type SizeInvocation = {
  readonly options: Partial<Invocation<typeof SIZE_OPTIONS>['options']>;
};

/** The flags that a short help text shows. */
export const EVERYDAY_INPUTS: readonly string[] = [...Object.keys(TRAFFIC_OPTIONS), 'app', 'setup', 'without', 'header'];

export const INPUT_NOTE =
  'SYSTEM is compose files or their folder. For run and init, it may be a URL. With --app, it is optional. Give the load with --url, --script, --openapi or --har. SYSTEM may also be a scenario file, which describes both the system and the load. --openapi logs in with API_USER and API_PASSWORD.';

/** The short names -b, -d and -u of curl mean other things in `run` and `hunt`. */
function withoutShortName<Spec extends OptionSpec>(option: Spec): Omit<Spec, 'short'> {
  const { short: _, ...spec } = option;
  return spec;
}
