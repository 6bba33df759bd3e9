import { describe, expect, test } from 'vitest';
import type { GuestLocation } from '../../../../src/core/cluster/guest-lookup.ts';
import { matchesMark } from '../../../../src/core/operations/evidence.ts';
import {
  locateGuest,
  probeAnswer,
  readTask,
  readWhereGuestIs,
  stepStartOnNodeMs,
  unlessNotFound,
  unlessUnreachable,
} from '../../../../src/core/operations/lookups.ts';
import type { ProbedCluster } from '../../../../src/core/operations/operation.ts';
import { failure } from '../../../support/commands/scenario.ts';
import { CT, OUR_MARK, TRACE } from './probe-answers.ts';

/** The lookups that all probes share. None may take a failure for "there is no such thing". */

const clusterWith = (parts: object) => parts as ProbedCluster;
const listing = (...rows: object[]) => clusterWith({ read: async () => rows });
const failsWith = (kind: string) => ({ failure: { kind } });
const BUG = new Error('a bug');

test('an answer without a task has no field for one', () => {
  expect(probeAnswer('done', 'so')).toStrictEqual({ state: 'done', evidence: 'so' });
});

test.each([
  ['not-found', unlessNotFound],
  ['unavailable', unlessUnreachable],
] as const)('only the failure %s is taken for no answer by its lookup', async (kind, unless) => {
  const failing = async (how: Parameters<typeof failure>[0]) => failure(how);
  expect(await unless(failing(kind))).toBeUndefined();
  await expect(unless(failing('no-privilege'))).rejects.toMatchObject(failsWith('no-privilege'));
  await expect(unless(Promise.reject(BUG))).rejects.toBe(BUG);
});

test('a bug in reading the clock of a node is not taken for a missing right', async () => {
  await expect(stepStartOnNodeMs(clusterWith({ read: () => Promise.reject(BUG) }), 'ovh1', TRACE)).rejects.toBe(BUG);
});

test.each([
  ['bascule:{run}', true],
  [OUR_MARK, true],
  ['bascule:r-0', false],
  ['at 100', undefined],
])('notes with our mark match the identity %s: %s', (identity, matches) => {
  expect(matchesMark(OUR_MARK, identity, TRACE)).toBe(matches);
});

describe('a task', () => {
  const cluster = clusterWith({ taskState: async (_upid: string, node: string) => ({ running: false, exit: node }) });

  test.each([
    ['UPID:ovh2:00000001:00000001:00000001:vzstart:103:root@pam:', 'ovh2'],
    ['unreadable', 'ovh1'],
  ])('%s is read on %s', async (upid, exit) => {
    expect(await readTask(cluster, upid, 'ovh1')).toEqual({ upid, running: false, exit });
  });

  test('is none without its id, or where Proxmox has forgotten it', async () => {
    expect(await readTask(cluster, undefined, 'ovh1')).toBeUndefined();
    expect(await readTask(clusterWith({ taskState: async () => failure('not-found') }), 'a', 'ovh1')).toBeUndefined();
  });
});

describe('a guest', () => {
  const moved = { ...CT, node: 'ovh2' };
  const asVm = { ...CT, type: 'qemu' };
  const onlyAt = (node: string, type: string) => async (_: unknown, spot: GuestLocation) =>
    spot.node === node && spot.type === type ? 'seen' : undefined;

  test('is located by its number among guests alone', async () => {
    const others = [
      { ...CT, type: 'storage' },
      { ...CT, vmid: 110 },
    ];
    expect(await locateGuest(listing(...others, moved), 103)).toEqual(moved);
    expect(await locateGuest(listing(...others), 103)).toBeUndefined();
  });

  test.each([CT, moved, asVm])('is read where it is: %j', async (spot) => {
    expect(await readWhereGuestIs(listing(spot), CT, onlyAt(spot.node, spot.type))).toEqual({ spot, seen: 'seen' });
  });

  test('is not found where it has left its new node too', async () => {
    expect(await readWhereGuestIs(listing(moved), CT, onlyAt('ovh3', 'lxc'))).toBeUndefined();
  });

  test('is not read a second time in the same place', async () => {
    const answers = [undefined, 'seen'];
    expect(await readWhereGuestIs(listing(CT), CT, async () => answers.shift())).toBeUndefined();
  });

  test('is not taken for gone while its node is silent', async () => {
    await expect(readWhereGuestIs(listing(), CT, async () => failure())).rejects.toMatchObject(
      failsWith('unavailable'),
    );
  });

  test('is not looked for elsewhere after a refusal', async () => {
    const read = async (_: unknown, { node }: GuestLocation) => (node === 'ovh1' ? failure('no-privilege') : 'seen');
    await expect(readWhereGuestIs(listing(moved), CT, read)).rejects.toMatchObject(failsWith('no-privilege'));
  });
});
