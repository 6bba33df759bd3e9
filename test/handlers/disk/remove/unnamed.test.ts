import { expect, test } from 'vitest';
import { refuseUnnamedDisk, type UnnamedDisk } from '../../../../handlers/disk/remove/unnamed.ts';
import {
  answering,
  contextOf,
  type Given,
  itsJob,
  off,
  scenarioWith,
  storage,
} from '../../../support/commands/scenario.ts';
import { judgedKept, OLD_DISK } from '../../../support/commands/set-aside.ts';

const on = (...nodes: string[]) => answering({ disksOf: async ({ node }) => (nodes.includes(node) ? [OLD_DISK] : []) });
const owner = (more = {}) => ({ ...judgedKept().guest!, volids: [OLD_DISK], ...more });

// biome-ignore format: this is a table
test.each<[string, UnnamedDisk['owner'], Given[], RegExp]>([
  ['a disk without a guest gets root’s line', undefined, [on('ovh2')], /Only root/],
  ['so does one that its guest does not name', owner({ volids: [] }), [on('ovh1')], /may be the only copy/],
  ['one on two nodes needs its node', undefined, [on('ovh1', 'ovh2')], /each have/],
  ['one that is nowhere gets none', undefined, [on()], /^nothing$/],
  ['nor one that its guest uses', owner(), [on('ovh1')], /^nothing$/],
  ['nor one that a stopped guest elsewhere may need', owner({ status: 'stopped' }), [on('ovh2')], /^nothing$/],
  ['nor one on a shared storage that its guest uses from another node', owner(), [on('ovh2'), storage('local-zfs', { shared: true })], /^nothing$/],
  ['nor one on a node that is off', undefined, [on('ovh2'), off('ovh2')], /^nothing$/],
  ['nor another disk of that number', undefined, [answering({ disksOf: async () => ['local-zfs:subvol-103-disk-8'] })], /^nothing$/],
  ['one that a running guest does without gets it', owner(), [on('ovh2')], /Only root/],
  ['one on a shared storage is one disk, whichever nodes list it', undefined, [on('ovh1', 'ovh2'), storage('local-zfs', { shared: true })], /Only root/],
  ['nor a replica', owner(), [on('ovh2'), itsJob({ target: 'ovh2' })], /^nothing$/],
])('%s', async (_, guest, given, answer) => {
  const wanted = { vmid: 103, owner: guest, volume: OLD_DISK, node: undefined };
  const jobElsewhere = itsJob({ target: 'ovh4', disabled: true });
  expect(await refuseUnnamedDisk(wanted, contextOf(scenarioWith(jobElsewhere, ...given))).then(() => 'nothing', String)).toMatch(answer);
});
