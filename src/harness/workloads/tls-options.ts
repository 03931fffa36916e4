import { options, text, trueOrFalse } from '../options/options.ts';

const pemFile = text('the path of a PEM file').optional();

export const tlsOptions = options(
  {
    ca: pemFile,
    cert: pemFile,
    key: pemFile,
    insecure: trueOrFalse().default(false),
    serverName: text('a name').optional(),
  },
  "an object such as { ca: 'ca.pem' }",
);
