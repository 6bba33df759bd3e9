import { expect, test } from 'vitest';
import { planRestoredGuests, type RestoredWay } from '../../../../handlers/node/return/restored-guests.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import type { KeptContents } from '../../../../src/core/old-disks/contents.ts';
import type { SetAside } from '../../../../src/core/store/set-aside.ts';
import {
  answering,
  around,
  contextOf,
  type Given,
  guest,
  hidden,
  itsJob,
  scenarioWith,
  storage,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const recorded = (aside: Partial<SetAside> = {}, contents: Partial<KeptContents> = {}) =>
  around({ kept: keeping([setAside(aside)], 0, { since: 1_794_990_000, unsaved: [], ...contents }) });
const listing = (...volids: string[]) => answering({ disksOf: async () => volids });
const restoredOnly = answering({
  tasks: async () => ({ tasks: [{ type: 'vzrestore', exit: 'OK', start: 1_795_000_100 }] }) as never,
});
const jobElsewhere = itsJob({ target: 'ovh4', disabled: true });

async function plan(given: Given[], way: Partial<RestoredWay> = {}) {
  const context = contextOf(scenarioWith(jobElsewhere, recorded(), listing(OLD_DISK), ...given));
  const guests = await context.everything.guests();
  return planRestoredGuests('ovh2', { guests, up: new Set(['ovh1', 'ovh2']), leftOut: [], ...way }, context);
}

// biome-ignore format: this is a table
test.each<[string, Given[], Partial<RestoredWay>, RegExp]>([
  ['it is left out', [], { leftOut: [103] }, /^$/],
  ['the node was drained since', [], { drainedAt: 1_795_000_001 }, /^$/],
  ['it has been home since', [recorded({ mayGoHome: false })], {}, /^$/],
  ['another guest has its number', [recorded({ name: 'other', mac: 'AA:00:00:00:00:00' })], {}, /^$/],
  ['it is hidden', [hidden(103)], {}, /not returned/],
  ['it is off and lacks a disk', [recorded({}, { lacks: ['mp0'] }), guest(103, { status: 'stopped' })], {}, /without mp0.*recover/],
  ['it has not run since its restore', [guest(103, { status: 'stopped' }), restoredOnly], {}, /has not run since.*recover/],
  ['replication would overwrite its old disks', [itsJob({ target: 'ovh2' }), answering({ replicationState: async () => [] })], {}, /over its old disks/],
  ['it would fill the storage', [storage('local-zfs', { free: 50 * GIB, total: 900 * GIB })], {}, /too little room/],
])('a restored guest stays away if %s', async (_, given, way, why) => {
  const { steps, left } = await plan(given, way);
  expect([steps, left.map(({ value }) => value).join()]).toEqual([[], expect.stringMatching(why)]);
});

test('a guest moves home beside its old disks, whose hours the plan names', async () => {
  const { steps, observations, ofOutage } = await plan([], { drainedAt: 1_794_000_000 });
  expect(steps).toMatchObject([{ name: 'move-103' }, { needs: ['move-103'], call: { value: { mayGoHome: false } } }]);
  expect([observations[0]?.value, ofOutage]).toEqual([expect.stringMatching(/^Only .*disk-7 .* from .* until/), [103]]);
});

test('a record whose disks are gone goes with the move, or with a later drain', async () => {
  expect((await plan([listing()])).steps.at(-1)?.call).toMatchObject({ value: null });
  const drained = await plan([listing()], { drainedAt: 1_795_000_001 });
  expect(drained).toMatchObject({ steps: [], ofOutage: [], vmids: [103], notes: [{ call: { value: null } }] });
});
