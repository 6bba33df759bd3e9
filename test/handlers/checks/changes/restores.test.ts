import { describe, expect, test } from 'vitest';
import { isRestore, readPlannedRestores } from '../../../../handlers/checks/changes/restores.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { create, replace, restore } from '../sample-changes.ts';

describe('a planned restore', () => {
  const given = { description: 'CT 117 as of today, restored for Alice by Bascule' };
  const everything = { backupGuest: async (node: string) => ({ node }) };
  const context = { everything, changes: [], configured: (vmid: number) => ({ vmid }) } as unknown as CheckContext;

  test('is not made of a new guest without a backup', async () => {
    expect([create(), restore()].map((change) => isRestore(change as never))).toEqual([false, true]);
    expect(await readPlannedRestores([create()] as never, context)).toEqual([]);
  });

  test('in a recovery sets the old config aside, and is not forced', async () => {
    const changes = [{ kind: 'recover', vmid: 110, from: 'ovh2', target: 'ovh1' }];
    const [found] = await readPlannedRestores([replace()] as never, { ...context, changes } as never);
    expect(cardTextAsString(found!.asRoot)).toMatch(/^wait for ovh2, .*ovh2\/lxc\/110.* && pct restore 110 \S+$/);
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
