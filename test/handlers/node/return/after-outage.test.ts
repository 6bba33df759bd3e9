import { expect, test } from 'vitest';
import { planAfterOutage } from '../../../../handlers/node/return/after-outage.ts';
import {
  around,
  type Given,
  guest,
  hidden,
  inContext,
  off,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import { afterFailover } from './failed-over.ts';

type Lists = Partial<Record<'leftOut' | 'movedByHa', number[]>>;

async function plan(lists: Lists, ...given: Given[]) {
  const { context, way } = await afterFailover(...given);
  return planAfterOutage('ovh3', { ...way, leftOut: [], movedByHa: [], ...lists }, context);
}

test('a guest moves home only after its job is enabled and has run', async () => {
  expect((await plan({})).steps).toMatchObject([
    { name: 'enable-103-0', settle: { probe: { kind: 'replication-ran' } } },
    { name: 'move-103', needs: ['enable-103-0'] },
  ]);
});

const restored = around({ kept: keeping([setAside({ node: 'ovh3', volumes: ['local-zfs:subvol-103-disk-0'] })]) });
const remembered = inContext(() => ({ aftermath: async () => ({ vmids: [103], copies: [], pausedJobs: [] }) }));

// biome-ignore format: this is a table
test.each<[string, Lists, string[], RegExp, ...Given[]]>([
  ['is left out', { leftOut: [103] }, [], /^$/],
  ['is hidden', {}, [], /not returned/, hidden(103)],
  ['HA moves by itself', { movedByHa: [103] }, ['enable-103-0'], /^$/, underHa(103)],
  ['has never run on its replica', {}, [], /no task shows that it has run/, guest(103, { status: 'stopped' })],
  ['HA could not start on its replica', {}, [], /newer data on ovh3 is kept.*HA then starts it/, guest(103, { status: 'stopped' }), underHa(103, { crmState: 'error' })],
  ['was restored from a backup', {}, [], /over its old disks/, restored],
  ['is on a node that is off', {}, [], /unreachable/, remembered, off('ovh1')],
  ['may have left for another reason', {}, [], /unknown whether an outage/, world({ tasks: [] })],
  ['has a job that the outage did not pause', {}, [], /103-0/, remembered, world({ tasks: [] })],
])('the bot does not move a guest that %s', async (_, lists, names, why, ...given) => {
  const { steps, left } = await plan(lists, ...given);
  expect([steps.map(({ name }) => name), left.map(({ value }) => value).join()]).toEqual([names, expect.stringMatching(why)]);
});
