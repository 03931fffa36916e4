import { appendFileSync, cpSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RpcError } from '../../../reference/rpc/errors.ts';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { toBinary } from '../../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../../telemetry/context.ts';
import { withContext } from '../../../telemetry/current-context.ts';
import { findClientModules } from '../../systems/kinds/reference/client-modules.ts';
import { contextOf } from '../testing/driver-of.ts';
import { connectSql } from './driver.ts';

const ROOT = join(import.meta.dirname, '../../../..');

const SEND_TWICE = `const { execute } = RetryPolicy.prototype;
RetryPolicy.prototype.execute = function (...args) { return execute.apply(this, args).catch(() => execute.apply(this, args)); };`;

test("the load uses another commit's retry policy, passes its trace on, and understands its errors", async () => {
  await using cleanup = new AsyncDisposableStack();
  const tree = cleanup.adopt(makeTemporaryFolder('commit'), (folder) => rmSync(folder, { recursive: true }));
  for (const part of ['package.json', 'src/reference', 'src/runtime', 'src/telemetry'])
    cpSync(join(ROOT, part), join(tree, part), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'));
  appendFileSync(join(tree, 'src/reference/retry/retry-policy.ts'), SEND_TWICE);
  const parents: unknown[] = [];
  const node = await startFakeNode(async (_query, _signal, { traceparent }) => {
    parents.push(traceparent);
    throw new RpcError('constraint', 'taken');
  });
  cleanup.defer(() => node.close());
  const clientModules = findClientModules({ program: join(tree, 'bin/windtunnel.js') });
  const store = await connectSql({ ...contextOf({ endpoints: [node.endpoint] }), clientModules });
  cleanup.defer(() => store.close());
  const caller = DistributedContext.root();
  const action = { operation: 'sql1', sql: 'insert into t values (1)', params: [] };
  const outcome = await withContext(caller, () => store.invoke(action, new AbortController().signal));
  expect(outcome).toMatchObject({ outcome: 'fail', code: 'constraint' });
  expect(parents).toEqual([toBinary(caller), toBinary(caller)]);
});

test('a commit without the client is named', () => {
  const notes: string[] = [];
  expect(findClientModules({ program: '/old/bin/windtunnel.js', onNote: (note) => notes.push(note) })).toBeUndefined();
  expect(notes).toEqual([expect.stringContaining('/old/src/reference/rpc/client.ts does not exist')]);
});
