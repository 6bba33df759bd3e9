import { expect, test } from 'vitest';
import { restoreCommand } from '../../../../handlers/guest/restore/command.ts';
import { assertMayBeInList } from '../../../../handlers/guest/restore/several-guests.ts';
import { makeJointPlan } from '../../../../src/core/changes/joint-plan.ts';
import { membersOfPlan } from '../../../../src/core/plans/members.ts';
import { backup, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { contextOf, scenarioWith, storage, world } from '../../../support/commands/scenario.ts';
import { withDestroyedGuests } from './in-place-plans.ts';

test.each<[string, boolean, boolean | undefined, RegExp?]>([
  ['a guest whose number is free', true, true],
  ['no guest that exists', false, true, /this one exists/],
  ['no copy', true, undefined, /makes no copies/],
])('a list takes %s', async (_, gone, overwrite, refusal) => {
  const check = () => assertMayBeInList({ type: 'lxc', vmid: 501, name: 'web' } as never, gone, overwrite);
  expect(await orRefusal(check, ({ why }) => why)).toEqual(refusal && expect.stringMatching(refusal));
});

type Sizes = readonly [archive: number, disk: number];

/** The storage has room for 100 GiB. The result has the guests in their order, with a `?` for one that may not fit. */
async function planList(sizes: readonly Sizes[]): Promise<string> {
  const backups = sizes.map(([size], index) => backup(501 + index, 5, { size: size * GIB }));
  const archived = Object.fromEntries(
    backups.map(({ volid, vmid }, index) => {
      const disk = { key: 'rootfs', storage: 'local-zfs', size: sizes[index]![1] * GIB, held: true, rest: '' };
      return [volid, { name: `gone-${vmid}`, disks: [disk] }];
    }),
  );
  const context = contextOf(
    scenarioWith(
      world({ backups, archived }),
      withDestroyedGuests,
      storage('local-zfs', { free: 150 * GIB, total: 1000 * GIB }),
    ),
  );
  const members = backups.map(({ vmid }) => ({
    command: restoreCommand('lxc', []),
    values: { vmid: String(vmid), node: 'ovh1', overwrite: true },
    guest: { type: 'lxc', vmid, name: '' },
  }));
  const plans = membersOfPlan(await makeJointPlan(members as never, context, [])).map(({ plan }) => plan);
  return plans
    .map(({ risks, target }) => target.id + '?'.repeat(risks.filter(({ code }) => code === 'may-not-fit').length))
    .join(' ');
}

// biome-ignore format: this is a table
test.each<[string, Sizes[], RegExp]>([
  ['guests that fit together have no danger', [[10, 50], [10, 50]], /^501 502$/],
  ['one that may not fit beside the earlier ones has it', [[10, 50], [10, 51]], /^501 502\?$/],
  ['those that surely fit go first', [[10, 500], [10, 50], [10, 50]], /^502 503 501\?$/],
  ['the refusal is for the guest that had no room of its own', [[95, 500], [10, 50]], /501.*Together the guests need at least 105 GiB/s],
])('in a list, %s', async (_, sizes, expected) => {
  expect(await orRefusal(() => planList(sizes), ({ message }) => message)).toMatch(expected);
});
