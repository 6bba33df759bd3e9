import { expect, test } from 'vitest';
import { planKeptRemoval } from '../../../../handlers/disk/remove/plan-kept.ts';
import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { operationOf } from '../../../../src/core/operations/index.ts';
import { NODE_VERB } from '../../../../src/core/operations/node-verb.ts';
import {
  contextOf,
  disks,
  failure,
  type Given,
  guest,
  scenarioWith,
  ssh,
  world,
} from '../../../support/commands/scenario.ts';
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

test.each<[string, 'running' | 'stopped', string[], RegExp]>([
  ['stay for a stopped guest whose node lacks its own', 'stopped', ['ovh2'], /no disks on ovh1.*recover 103/s],
  ['may go for a stopped guest that has its own', 'stopped', ['ovh1', 'ovh2'], /^planned$/],
  ['may go for a guest that runs', 'running', ['ovh2'], /^planned$/],
])('the old disks %s', async (_, status, nodes, expected) => {
  const kept = judgedKept({ guest: { ...judgedKept().guest!, status } });
  const outcome = await plan([node(), guest(103, { status }), world({ disksOn: { 103: nodes } })], kept).then(
    () => 'planned',
    (error: Failed) => JSON.stringify(plainFailure(error.failure)),
  );
  expect(outcome).toMatch(expected);
});

const OTHER_DISK = 'local-zfs:subvol-103-disk-8';

test('a kept disk that was not chosen is not freed, and stays on record', async () => {
  const volids = [OLD_DISK, OTHER_DISK];
  const kept = judgedKept({ aside: setAside({ volumes: volids }), volids });
  const chosen = [{ kept, disks: kept.disks.slice(0, 1) }];
  expect((await planKeptRemoval(kept.guest!, chosen, contextOf(scenarioWith(node())))).steps).toMatchObject([
    { call: { args: { volume: OLD_DISK } } },
    { call: { value: { volumes: [OTHER_DISK] } } },
  ]);
});

test.each([
  [false, ['remove-unused1', 'forget-1']],
  [true, ['unprotect', 'remove-unused1', 'protect', 'forget-1']],
])(
  'of the unused disks in the config, Proxmox deletes only the kept one (protected: %s)',
  async (protection, names) => {
    const given = [node(), disks(103, { unused0: OTHER_DISK, unused1: OLD_DISK }), guest(103, { protection })];
    const { steps } = await plan(given, judgedKept({ unusedKeys: { [OLD_DISK]: 'unused1' } }));
    expect(steps.map(({ name }) => name)).toEqual(names);
  },
);
