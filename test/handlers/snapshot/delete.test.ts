import { expect, test } from 'vitest';
import { planFingerprint } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { noRecords, planOf } from '../../support/commands/call-command.ts';
import { fourNodes, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { asIs, expectRefusedWithAdvice, halfSnapshot, type RefusalRow } from '../../support/commands/refusal-cases.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['snapshot delete', 'an unknown snapshot', { vmid: '103', snapshot: 'nosuch' }, asIs, 'not-found', /no snapshot nosuch/],
  ['snapshot delete', 'the pseudo snapshot', { vmid: '103', snapshot: 'current' }, asIs, 'not-found', /no snapshot current/],
  ['snapshot delete', 'half a snapshot', { vmid: '103', snapshot: 'v3' }, halfSnapshot, 'conflict', /v3 is incomplete: creating or deleting it was interrupted/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('snapshot delete says who made the snapshot, and that the replicas lose it too', async () => {
  const world = fourNodes();
  const remove = (name: string) => planOf('snapshot delete', { vmid: '103', snapshot: name }, world);
  expect(dangerCodes(await remove('before-upgrade'))).toEqual(['replicated']);
  expect((await remove('autodaily261114020001')).risks[0]?.says).toContain('A schedule on the node made this snapshot');
  world.snapshots[103]!.push(snapshot('mine', 1));
  world.states = [{ ...world.states[0]!, ...copiedAt(0), running: true }];
  const plan = await remove('mine');
  expect(dangerCodes(plan)).toEqual(['not-made-here', 'replicated', 'replication-may-need-it']);
  expect(plan.observations.at(-1)).toEqual({
    label: 'Replication',
    value: '103-0 runs now; Proxmox waits 10 s for it',
  });
});

test('a namesake made since is another snapshot: votes for the old one do not count', async () => {
  const world = fourNodes();
  const remove = () => planOf('snapshot delete', { vmid: '103', snapshot: 'before-upgrade' }, world);
  const before = planFingerprint(await remove());
  world.snapshots[103] = [snapshot('before-upgrade', 1, { description: 'bascule:r-0' })];
  expect(planFingerprint(await remove())).not.toBe(before);
});

const withEnd = (stamp: string) => ({ description: `Bascule: to be deleted after ${stamp}\nbascule:r-1 by alice` });
const waitingRollback = (name: string) => {
  const request = {
    id: 'r-9',
    plan: { target: { vmid: 110 }, intent: { snapshot: name } },
  } as unknown as RequestRecord;
  return { records: { ...noRecords, requests: async () => [request] } };
};

// biome-ignore format: this is a table
test.each([
  ['has passed', withEnd('20261101T000000Z'), {}, true],
  ['is ahead', withEnd('20271101T000000Z'), {}, false],
  ['was never given', { description: 'bascule:r-1' }, {}, false],
  ['has passed, but a rollback waits', withEnd('20261101T000000Z'), waitingRollback('prepatch'), false],
  ['has passed, and a rollback waits for another', withEnd('20261101T000000Z'), waitingRollback('other'), true],
])('a snapshot whose end %s', async (_name, fields, around, hasEnded) => {
  const world = { ...fourNodes(), snapshots: { 110: [snapshot('prepatch', 900, fields)] } };
  const plan = await planOf('snapshot delete', { vmid: '110', snapshot: 'prepatch' }, world, around);
  expect(dangerCodes(plan).includes('ended')).toBe(hasEnded);
});

test('older: takes only what people made and nobody needs, and counts the rest', async () => {
  const all = [
    { ...snapshot('undated', 0), at: 0 },
    snapshot('v1', 900),
    snapshot('autodaily261001020001', 899),
    snapshot('bascule-daily-20261001T0007', 898, { description: 'scheduled daily\nbascule:r-0' }),
    snapshot('half', 897, { usable: false }),
    snapshot('prepatch', 896, withEnd('20271101T000000Z')),
    snapshot('wanted', 895),
    snapshot('vzdump', 894),
    snapshot('v2', 14 * 24 + 1),
    snapshot('young', 14 * 24 - 1),
  ];
  const world = { ...fourNodes(), snapshots: { 110: all } };
  const plan = await planOf('snapshot delete', { vmid: '110', older: '14d' }, world, waitingRollback('wanted'));
  expect(plan.steps.map(({ name }) => name)).toEqual(['delete-v1', 'delete-v2']);
  expect(plan.observations.find(({ label }) => label === 'Old, but not deleted')?.value).toBe(
    '1 of unknown age, 2 made by a schedule, 1 incomplete, 1 with an end, 1 needed by an open request, 1 made by a backup',
  );
});
