import { expect, test } from 'vitest';
import { nodeProgramSha256 } from '../../../../../adapters/ssh/agent/program.ts';
import { eachTestHasContainer, hello, node } from '../container.ts';
import { ALL_VERBS } from '../world.ts';

eachTestHasContainer();

test('hello says who is there, with the SHA-256 that the set-up prints', async () => {
  const { code, answer } = await node.call(hello);
  expect(code).toBe(0);
  expect(answer).toMatchObject({ v: 1, id: 'run-1', ok: true });
  expect(answer.result.sha256).toBe(nodeProgramSha256());
  expect(answer.result.verbs).toEqual([...ALL_VERBS].sort());
  expect(answer.result.known).toEqual([...ALL_VERBS].sort());
  expect(answer.result.vmids).toEqual(['100-199']);
});
