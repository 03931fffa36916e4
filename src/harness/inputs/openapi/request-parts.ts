// Writes the query, headers, cookies and body of a request.

import type { Field } from '../source/literals.ts';
import { quote } from '../source/scenario-source.ts';
import { isCredentialName } from './credentials.ts';
import { asText } from './document.ts';
import { normalize } from './names.ts';
import { type ApiBody, type ApiOperation, type ApiParameter, JSON_TYPE } from './operations.ts';
import { LeftOutError } from './schemas.ts';
import type { FlowStep } from './steps.ts';
import { findExample, isIdName, type ValueRules, ValueWriter } from './values.ts';

const SEPARATORS = new Map(
  Object.entries({ csv: ',', ssv: ' ', tsv: '\t', pipes: '|', spaceDelimited: ' ', pipeDelimited: '|' }),
);
/** Optional parameters whose example would name a position in data that does not exist. */
const POSITION = /cursor|token|after|before|marker/i;

/** @throws LeftOutError */
export function writeRequestParts(
  operation: ApiOperation,
  rules: ValueRules,
): Pick<FlowStep, 'query' | 'headers' | 'cookies' | 'body'> {
  const isSent = ({ name, place, isRequired, example, schema }: ApiParameter) => {
    if (rules.findGiven(name, '', 0) !== undefined) return true;
    if (isCredentialName(name) || (place === 'header' && /^(accept|content-type|content-length|host)$/i.test(name))) return false;
    if (isRequired || (place === 'query' && !rules.isWrite && rules.demanded?.has(normalize(name)) === true)) return true;
    if (place !== 'query' || rules.isWrite || rules.skipsExamples === true || POSITION.test(name) || isIdName(name)) return false;
    return (example ?? findExample(rules.schemas.flatten(schema).keywords)) !== undefined;
  };
  const fieldsIn = (place: string) =>
    operation.parameters.filter((each) => each.place === place && isSent(each)).flatMap((each) => writeParameter(each, rules));
  const { body, type } = operation.body === undefined ? {} : writeBody(operation.body, rules);
  const { mediaTypes } = operation.response;
  const accepted = mediaTypes.some((each) => /xml/.test(each)) ? mediaTypes.find((each) => JSON_TYPE.test(each)) : undefined;
  return {
    query: fieldsIn('query'),
    headers: [
      ...fieldsIn('header').map(([name, source]): Field => [
        name,
        /^'|^unique|^randomUUID/.test(source) ? source : `String(${source})`,
      ]),
      ...(type === undefined ? [] : [['content-type', quote(type)] as const]),
      ...(accepted === undefined ? [] : [['accept', quote(accepted)] as const]),
    ],
    cookies: fieldsIn('cookie').map(([name, source]) => `${quote(`${name}=`)} + ${source}`),
    body,
  };
}

function writeParameter(
  { name, place, schema, example, definition }: ApiParameter,
  rules: ValueRules,
): (readonly [string, string])[] {
  if (/^(idempotency-key|x-request-id|x-idempotency-key)$/i.test(name)) return [[name, 'randomUUID()']];
  const writer = new ValueWriter(rules);
  const { type, properties, required } = rules.schemas.flatten(schema);
  if ('content' in definition) return [[name, `JSON.stringify(${writer.write(name, schema, example)})`]];
  if (type === 'object')
    return [...(required.size > 0 ? required : [...properties.keys()].slice(0, 1))].map((key) => [
      definition['style'] === 'deepObject' ? `${name}[${key}]` : key,
      writer.write(key, properties.get(key), (example as Record<string, unknown> | undefined)?.[key], 1),
    ]);
  const source = writer.write(name, schema, example);
  if (!source.startsWith('[')) return [[name, source]];
  // A list is repeated by default in OpenAPI 3, and joined with commas in Swagger 2.
  const style = asText(definition['collectionFormat'] ?? definition['style']);
  const isRepeated = 'schema' in definition ? (definition['explode'] ?? !SEPARATORS.has(style)) === true : style === 'multi';
  return [[name, isRepeated && place === 'query' ? source : `${source}.join(${quote(SEPARATORS.get(style) ?? ',')})`]];
}

/** Returns the option with the body, and the content type unless `http` sets it. */
function writeBody({ mediaType, schema, example }: ApiBody, rules: ValueRules): { body?: Field; type?: string } {
  const isForm = /urlencoded|^multipart\/form-data/i.test(mediaType);
  const source = new ValueWriter({ ...rules, isForm }).write(
    '',
    schema ?? (/json|form/.test(mediaType) ? { type: 'object' } : {}),
    example,
  );
  if (JSON_TYPE.test(mediaType)) {
    return { body: ['json', source], ...(mediaType.includes('+') && { type: mediaType }) };
  }
  if (isForm && source.startsWith('{')) {
    if (/urlencoded/i.test(mediaType) || source.includes('new File(')) return { body: ['form', source] };
    return { body: ['body', `multipart(${source})`] };
  }
  if (!/^['"]/.test(source))
    throw new LeftOutError(
      `its body has the type ${mediaType}, and no example as text; add an example of the body to the document`,
    );
  return { body: ['body', source], type: mediaType.includes('*') ? 'application/octet-stream' : mediaType };
}
