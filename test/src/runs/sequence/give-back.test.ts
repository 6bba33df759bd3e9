import { expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { setAsideSteps } from '../../../../src/core/operations/guest/set-aside.ts';
import type { ApiCall, PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { GivingBack } from '../../../../src/runs/sequence/give-back.ts';
import { setAside } from '../../../support/commands/set-aside.ts';
import { CT, failed, inTurn, journalOf, requestOf, row, sees } from '../scripted.ts';

type State = StoredStep['state'];

const [, TAKE_OVER] = setAsideSteps(setAside(), CT.node);
const RESTORE: PlannedStep<ApiCall> = {
  ...{ name: 'restore', says: 'Restoring', repeat: 'refused', goesWith: TAKE_OVER.name },
  call: { method: 'POST', path: '/nodes/ovh1/lxc', params: {} },
  probe: { kind: 'guest-restored', node: CT.node, type: CT.type, vmid: CT.vmid, isRecovery: true },
};
const AWAY = 'the bot was away';

interface Later {
  readonly isNodeBack?: boolean;
  /** The task of a start on the new node. */
  readonly start?: string | Error;
  /** The task of the run's own start, which has failed. */
  readonly ownStart?: string;
}

/** The guest was taken over. Without a `restore`, it has a replica. */
async function giveBack(
  restore: State | undefined,
  cutOff: string | undefined,
  { isNodeBack = false, start, ownStart }: Later = {},
) {
  const request = requestOf([
    TAKE_OVER,
    ...(restore ? [RESTORE] : []),
    ...(!restore || ownStart ? [startStep(CT)] : []),
  ]);
  const rows = [row(0, { name: TAKE_OVER.name }), ...(restore ? [row(1, { name: 'restore', state: restore })] : [])];
  if (ownStart) rows.push(row(rows.length, { name: 'start', state: 'failed', ours: false, upid: ownStart }));
  const writer = { send: async () => ({}), probe: async () => sees('absent') };
  const sameGuest = { objectionToRepeatOrUndo: async () => undefined };
  const guestLookup = { lastStart: inTurn([start]) };
  const { context, journal } = await journalOf(request, rows, { writer, sameGuest, guestLookup, cutOff });
  Object.assign(context.parts, { clusters: new Map() });
  const member = { first: 0, plan: request.plan };
  const giving = new GivingBack(context, journal);
  const left = await giving.giveBack(member, isNodeBack);
  return { isGivenBack: giving.isGivenBack(member), restore: journal.row(1)?.state, left: left.join('\n') };
}

// biome-ignore format: this is a table
test.each<[string, State | undefined, string | undefined, boolean, State | undefined]>([
  ['a guest with a replica is given back', undefined, undefined, true, undefined],
  ['so is one that was restored', 'done', undefined, true, 'undone'],
  ['a restore of unknown result has failed once its guest is given back', 'in-doubt', undefined, true, 'failed'],
  ['after a long absence, a guest with a replica stays, since people may use it', undefined, AWAY, false, undefined],
  ['so does one that was restored', 'done', AWAY, false, 'done'],
  ['but one whose restore has failed gets its config back', 'failed', AWAY, true, 'failed'],
  ['as does one whose restore has an unknown result', 'in-doubt', AWAY, true, 'failed'],
])('when a recovery ends early, %s', async (_name, before, cutOff, isGivenBack, restore) => {
  const left = isGivenBack ? '' : expect.stringContaining(`not done, since ${AWAY}`);
  expect(await giveBack(before, cutOff)).toEqual({ isGivenBack, restore, left });
});

// biome-ignore format: this is a table
test.each<[string, State | undefined, string | undefined, Later, string]>([
  ['a restored guest goes back to a node that has returned during an absence', 'done', AWAY, { isNodeBack: true }, ''],
  ['so does a guest with a replica', undefined, AWAY, { isNodeBack: true }, ''],
  ['one that somebody has started meanwhile stays', 'done', AWAY, { isNodeBack: true, start: 'UPID' }, 'stays on ovh1, since it has run there'],
  ['also with a replica', undefined, AWAY, { isNodeBack: true, start: 'UPID' }, 'since it has run there'],
  ['also without an absence', 'done', undefined, { start: 'UPID' }, 'since it has run there'],
  ['also if the run’s own start had failed before', 'done', AWAY, { isNodeBack: true, start: 'UPID', ownStart: 'OWN' }, 'since it has run there'],
  ['the run’s own start does not count', 'done', AWAY, { isNodeBack: true, start: 'OWN', ownStart: 'OWN' }, ''],
  ['one whose start has just failed is not looked at', 'done', undefined, { start: failed('silent'), ownStart: 'OWN' }, ''],
  ['one whose tasks cannot be read stays', 'done', AWAY, { isNodeBack: true, start: failed('silent') }, 'could not be checked'],
  ['one whose restore has failed cannot have run', 'failed', AWAY, { start: failed('silent') }, ''],
  ['a replica that was taken over seconds ago is not looked at', undefined, undefined, { start: failed('silent') }, ''],
])('%s', async (_name, before, cutOff, later, line) => {
  const left = line === '' ? '' : expect.stringContaining(line);
  expect(await giveBack(before, cutOff, later)).toMatchObject({ isGivenBack: line === '', left });
});
