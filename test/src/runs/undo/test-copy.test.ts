import { expect, test } from 'vitest';
import type { CurrentGuest } from '../../../../src/core/cluster/guest-lookup.ts';
import type { GuestSetting } from '../../../../src/core/cluster/guest-settings.ts';
import { TestCopyCleanup } from '../../../../src/runs/undo/test-copy.ts';
import { CT, current, failed, goldenRequest, inTurn, journalOf, row } from '../scripted.ts';

const TEST = { ...goldenRequest('backup-test'), command: 'backup test' };
const UP = 'name=eth0,bridge=vmbr0';
const DOWN = `${UP},link_down=1`;
const CONNECTED = 'somebody has connected the copy to a network';

const copyWith = (cards: readonly GuestSetting[], more: Partial<CurrentGuest> = {}) =>
  current({ ...CT, vmid: 100 }, { settings: new Map(cards.map((card, n) => [`net${n}`, card])), ...more });

async function objectionTo(name: string, copy: CurrentGuest | Error | undefined, isRestored = true) {
  const rows = [row(0, { name: 'restore', state: isRestored ? 'done' : 'failed' })];
  const { context, journal } = await journalOf(TEST, rows, { guestLookup: { find: inTurn([copy]) } });
  return TestCopyCleanup.of(context, journal)!.objectionTo(TEST.plan.steps.find((step) => step.name === name)!);
}

// biome-ignore format: this is a table
test.each<[string, Parameters<typeof objectionTo>, string | undefined]>([
  ['stops a copy without network', ['stop', copyWith([{ now: DOWN }])], undefined],
  ['destroys it once it is stopped', ['destroy', copyWith([{ now: DOWN }], { status: 'stopped' })], undefined],
  ['does not stop a copy that somebody has connected', ['stop', copyWith([{ now: UP }])], CONNECTED],
  ['does not destroy one whose second card is connected', ['destroy', copyWith([{ now: DOWN }, { now: UP }])], CONNECTED],
  ['nor one that is connected at its next start', ['destroy', copyWith([{ now: DOWN, next: UP }])], CONNECTED],
  ['blames nobody for the cards of a copy that was never set up', ['destroy', copyWith([{ now: UP }]), false], undefined],
  ['does not stop a copy that has stopped by itself', ['stop', copyWith([], { status: 'stopped' })], 'the copy no longer runs'],
  ['leaves a copy that is gone to the step', ['destroy', undefined], undefined],
  ['leaves a copy that cannot be read to the step', ['stop', failed('no answer')], undefined],
  ['asks none of this before its other steps', ['check', copyWith([{ now: UP }])], undefined],
])('a backup test %s', async (_name, scenario, objection) => {
  expect(await objectionTo(...scenario)).toBe(objection);
});
