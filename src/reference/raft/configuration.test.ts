import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { Configurations, decodeConfiguration, encodeConfiguration } from './configuration.ts';
import type { Configuration, Entry } from './protocol.ts';

test('a configuration survives its bytes, and other bytes are none', () => {
  const joint = { voters: ['a', 'b'], outgoing: ['a', 'c'], learners: ['d'] };
  for (const configuration of [joint, { voters: ['a'] }]) {
    expect(decodeConfiguration(encodeConfiguration(configuration))).toEqual(configuration);
  }
  for (const text of ['', '7', 'null', '{}', '{"voters":[1]}', '{"voters":["a","a"]}', '{"voters":["a"],"learners":"b"}'])
    expect(decodeConfiguration(Buffer.from(text))).toBeUndefined();
});

test('the configuration at each place of a log is that of the latest entry before, whatever was replaced and forgotten', () => {
  const random = new Random(3);
  const first: Configuration = { voters: ['founder'] };
  for (let round = 0; round < 300; round++) {
    const configurations = new Configurations([{ index: 0, configuration: first }]);
    const log: Entry[] = [];
    let base = 0;
    for (let step = 0; step < 20; step++) {
      const from = random.integer(base, log.length);
      log.length = from;
      const added = Array.from({ length: random.integer(0, 4) }, (_, at): Entry => {
        const index = from + at + 1;
        const isChange = random.chance(0.4);
        const data = isChange ? encodeConfiguration({ voters: [`${round}-${step}-${index}`] }) : new Uint8Array(1);
        return { index, term: step + 1, kind: isChange ? 'configuration' : 'command', data };
      });
      configurations.truncateFrom(from + 1);
      configurations.append(added);
      log.push(...added);
      if (random.chance(0.3)) configurations.forget((base = random.integer(base, log.length)));
      for (let index = base; index <= log.length; index++) {
        const entry = log.slice(0, index).findLast(({ kind }) => kind === 'configuration');
        const expected = entry ? decodeConfiguration(entry.data) : first;
        expect(configurations.at(index)).toEqual(expected);
        if (index === log.length) expect(configurations.latest.configuration).toEqual(expected);
      }
    }
  }
});
