import { describe, expect, test } from 'vitest';
import { possibleDestinations } from '../../../../handlers/checks/changes/destinations.ts';
import { refusalTitleFor } from '../../../../handlers/checks/changes/guests.ts';
import { makesHaStart, makesHaStop } from '../../../../handlers/checks/changes/ha-state.ts';
import { interruptedBy } from '../../../../handlers/checks/changes/interruptions.ts';
import { isRestore, readPlannedRestores } from '../../../../handlers/checks/changes/restores.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import {
  create,
  haRule,
  move,
  reboot,
  removeJob,
  replace,
  replication,
  restore,
  start,
  stop,
} from '../sample-changes.ts';
import { preferring } from '../../../support/commands/scenario.ts';

/** What several checks read from the changes of a plan. */

const contextOf = (parts: object) => parts as CheckContext;
const guest = { vmid: 103, type: 'lxc', node: 'ovh1' } as Guest;

// biome-ignore format: this is a table
test.each<[string, string | undefined, Record<string, number> | undefined, string[]]>([
  ['the node that the plan names', 'ovh5', { ovh2: 1 }, ['ovh5']],
  ['any other node that is up, without a rule', undefined, undefined, ['ovh2', 'ovh3', 'ovh4']],
  ['the best of its rule', undefined, { ovh2: 1, ovh3: 2, ovh4: 2 }, ['ovh3', 'ovh4']],
  ['the next best where those are its own, off or in maintenance', undefined, { ovh1: 9, ovh5: 9, ovh6: 9, ovh2: 0 }, ['ovh2']],
])('a guest may end up on %s', async (_, target, priorities, destinations) => {
  const up = ['ovh1', 'ovh2', 'ovh3', 'ovh4'].map((name) => ({ name, online: true }));
  const nodes = [...up, { name: 'ovh5', online: false }, { name: 'ovh6', online: true, hastate: 'maintenance' }];
  const own = priorities ? [{ sid: 'ct:103', ...preferring(priorities) }] : [];
  const homes = [{ sid: 'ct:110', ...preferring({ ovh4: 5 }) }, ...own];
  const haPlacements = async () => homes.map((home) => ({ ...home, together: [], apart: [] }));
  const ha = { haPlacements, haServices: async () => [], haManager: async () => ({ arming: 'armed' }) };
  const context = contextOf({ everything: { nodes: async () => nodes, ...ha } });
  expect(await possibleDestinations(guest, move({ target }) as never, context)).toEqual(destinations);
});

test.each([
  [103, 'Not done'],
  [110, 'Not done, because of CT 103'],
  [undefined, 'Not done, because of CT 103'],
])('a plan about the guest %s that CT 103 keeps from running is called "%s"', (vmid, title) => {
  const context = contextOf({ what: 'Not done', label: () => 'CT 103', plan: { target: { vmid } } });
  expect(refusalTitleFor(guest, context)).toBe(title);
});

test('HA starts and stops nothing for a replication job that is added, or for a rule', () => {
  const changes = [replication({ how: 'add' as never }), haRule()];
  expect([...changes.filter(makesHaStart), ...changes.filter(makesHaStop)]).toEqual([]);
});

test('a change of a guest interrupts no node, and one of a job interrupts nothing', () => {
  const changes = [start(), stop(), reboot({ node: 'ovh2' }), removeJob()];
  const context = contextOf({ guest: (vmid: number) => ({ vmid }) });
  expect(interruptedBy(changes, context)).toEqual({ guests: [{ vmid: 103 }], nodes: ['ovh2'] });
});

describe('a planned restore', () => {
  const given = { description: 'CT 117 as of today, restored for Alice by Bascule' };
  const everything = { backupGuest: async (node: string) => ({ node }) };
  const context = contextOf({ everything, configured: (vmid: number) => ({ vmid }) });

  test('is not made of a new guest without a backup', async () => {
    expect([create(), restore()].map((change) => isRestore(change as never))).toEqual([false, true]);
    expect(await readPlannedRestores([create()] as never, context)).toEqual([]);
  });

  // biome-ignore format: this is a table
  test.each<[string, PlanChange, boolean, object | undefined, RegExp]>([
    ['of a lost guest is no copy', restore(), false, undefined, /^restore it as root on ovh1: pct restore 150 \S+$/],
    ['with the notes of a copy is disconnected first', restore({ given }), true, undefined, /by hand.*disconnect.*as root.*--unique 1$/],
    ['over a guest backs that up first, whatever its notes', replace({ given }), false, { vmid: 110 }, /^back it up with .*backup run vmid:110, then restore it as root.*--force 1$/],
  ])('%s', async (_, change, isCopy, present, advice) => {
    const found = await readPlannedRestores([change] as never, context);
    expect(found.map((one) => ({ ...one, asRoot: cardTextAsString(one.asRoot) }))).toEqual([
      { change, archived: { node: 'ovh1' }, isCopy, present, asRoot: expect.stringMatching(advice) },
    ]);
  });
});
