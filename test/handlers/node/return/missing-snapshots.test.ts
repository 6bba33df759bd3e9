import { expect, test } from 'vitest';
import { planMissingSnapshots } from '../../../../handlers/node/return/missing-snapshots.ts';
import { zfsOf } from '../../../support/commands/fake-nodes.ts';
import { answering, type Given, ssh, world } from '../../../support/commands/scenario.ts';
import { afterFailover } from './failed-over.ts';

const DISK = { key: 'rootfs', storage: 'local-zfs', volid: 'local-zfs:subvol-103-disk-0', owner: 103 };
const inSnapshot = (replicate: boolean) =>
  answering({ snapshotVolumes: async () => [{ ...DISK, replicate, snapshot: 'before-upgrade' }] });
const withoutSnapshots = ssh({ zfsSnapshots: async () => zfsOf([]) });
const withRights = (...rights: string[]) => world({ permissions: { '/': ['VM.Audit', ...rights] } });

// biome-ignore format: this is a table
test.each<[string, string[], RegExp, ...Given[]]>([
  ['was never replicated is deleted', ['delete-103-before-upgrade'], /loses .*before-upgrade/, withoutSnapshots, inSnapshot(true), withRights('VM.Snapshot')],
  ['the token may not delete gets root’s line', [], /delsnapshot 103 before-upgrade/, withoutSnapshots, inSnapshot(true), withRights()],
  ['lacks only a disk that is not replicated stays', [], /^$/, withoutSnapshots, inSnapshot(false)],
  ['cannot be checked stays, and the plan says so', [], /NOT be checked/],
  ['does not exist is not mentioned', [], /^$/, world({ snapshots: {} })],
])('a snapshot that %s', async (_, names, says, ...given) => {
  const { context, guest } = await afterFailover(...given);
  const { steps, notes } = await planMissingSnapshots(guest, 'ovh3', { ...context, reader: { ...context.reader, ...context.everything } });
  expect([steps.map(({ name }) => name), notes.map((note) => JSON.stringify(note)).join()]).toEqual([names, expect.stringMatching(says)]);
});
