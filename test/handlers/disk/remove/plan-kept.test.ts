import { expect, test } from 'vitest';
import { planKeptRemoval } from '../../../../handlers/disk/remove/plan-kept.ts';
import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { operationOf } from '../../../../src/core/operations/index.ts';
import { NODE_VERB } from '../../../../src/core/operations/node-verb.ts';
import { contextOf, failure, type Given, scenarioWith, ssh } from '../../../support/commands/scenario.ts';
import { judgedKept, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const node = (more: Partial<NodeReader> = {}) =>
  ssh({
    hello: async () => ({ verbs: ['guest.free'] }) as never,
    lostGuest: async () => ({ kept: [{ file: 'f', digest: setAside().digest, config: {} }] }) as never,
    dryRun: async () => ({}) as never,
    ...more,
  });
const plan = (given: Given[], kept = judgedKept()) =>
  planKeptRemoval(kept.guest!, [{ kept, disks: kept.disks }], contextOf(scenarioWith(...given)));

test.each([
  [[], 'deletes-lost-changes', /what it wrote from/],
  [[OLD_DISK], 'no-known-copy', /is the only copy/],
])('the node frees the disk, the record forgets it, and the plan names the loss (%j)', async (unsaved, code, says) => {
  expect(await plan([node()], judgedKept({ contents: { since: 5, unsaved } }))).toMatchObject({
    steps: [
      { call: { node: 'ovh2', verb: 'guest.free', args: { volume: OLD_DISK } } },
      { call: { value: { volumes: [] } } },
    ],
    risks: [{ code, says: expect.stringMatching(says) }],
  });
});

test('0.15.0 can read the waiting plan by its probe, and the node’s verb still says what it changes', async () => {
  const step = (await plan([node()])).steps[0]!;
  expect(step.probe).toMatchObject({ kind: 'disk-removed', volid: OLD_DISK, call: step.call });
  expect(step.probe, 'a run looks for the guest there').toMatchObject({ node: 'ovh1' });
  expect(operationOf(step.probe)).toBe(NODE_VERB);
  expect(changesOfStep(step)).toMatchObject([{ kind: 'other', does: ['deletes'] }]);
});

test.each<[string, Given[], boolean]>([
  ['has no SSH access', [], true],
  ['does not allow it', [node({ hello: async () => ({ verbs: [] }) as never })], true],
  ['has no kept config', [node({ lostGuest: async () => ({}) as never })], true],
  ['finds the disk in use', [node({ dryRun: async () => failure('conflict') })], false],
])('a node that %s is refused', async (_, given, hasLine) => {
  const error: unknown = await plan(given).catch((thrown) => thrown);
  expect(error instanceof Failed && [plainFailure(error.failure).next.includes('pvesm free')]).toEqual([hasLine]);
});
