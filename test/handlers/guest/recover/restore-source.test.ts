import { expect, test } from 'vitest';
import { readRestoreSource } from '../../../../handlers/guest/recover/restore-source.ts';
import type { LostGuest } from '../../../../src/core/node-program/nodes.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { backedUp, NEWEST } from '../restore/sample-backups.ts';

const LOCAL = 'local-zfs:subvol-103-disk-0,size=8G';
const lostWith = (config: Record<string, string>): LostGuest => ({
  ...{ quorate: true, member: false, digest: 'a'.repeat(40) },
  config: { hostname: 'robotoff', rootfs: LOCAL, ...config },
});

/** Resolves the backup from which CT 103 comes back on ovh3, whose program gives this answer about it, or why it stays. */
async function sourceOf(answer: LostGuest | Error): Promise<string> {
  const world = backedUp();
  const lostGuest = () => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer));
  const context = planContext(world, { nodes: fakeNodes(['ovh3'], { lostGuest }) });
  const guest = (await context.everything.guests()).find(({ vmid }) => vmid === 103)!;
  return readRestoreSource(guest, { from: undefined, waitMs: undefined }, ['ovh3'], context as never).then(
    ({ backup }) => backup.volid,
    (error) => error.failure?.why ?? Promise.reject(error),
  );
}

// biome-ignore format: this is a table
test.each<[string, LostGuest | Error, string]>([
  ['comes back from its newest backup', lostWith({}), NEWEST],
  ['comes back although a backup had locked it', lostWith({ lock: 'backup' }), NEWEST],
  ['stays if it was being migrated', lostWith({ lock: 'migrate' }), 'may exist on another node too'],
  ['stays if it is a template', lostWith({ template: '1' }), 'It is a template'],
  ['stays if its config has left that node', { ...lostWith({}), digest: undefined }, 'no longer on ovh1'],
])('the guest of a dead node %s', async (_name, answer, expected) => {
  expect(await sourceOf(answer)).toContain(expected);
});
