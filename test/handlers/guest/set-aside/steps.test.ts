import { expect, test } from 'vitest';
import { type SetAsideWork, stepsToSetAside } from '../../../../handlers/guest/set-aside/steps.ts';
import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import { KEPT_CONTENTS_RECORDS } from '../../../../src/core/old-disks/contents.ts';
import { setAside } from '../../../support/commands/set-aside.ts';

const GUEST = { vmid: 103, type: 'lxc', name: 'wiki', node: 'ovh2', status: 'running', onboot: true, volumes: [] };
const stepsOf = (work: Partial<SetAsideWork>, guest = {}) =>
  stepsToSetAside({
    ...{ guest: { ...GUEST, ...guest } as never, seconds: 60, mayTwinRun: false, backup: [], leaveHa: [] },
    ...{ aside: setAside({ isNumberHeld: true }), ...work },
  });
const named = (name: string) => [{ name }] as never;

// biome-ignore format: this is a table
test.each<[string, Partial<SetAsideWork>, object, string]>([
  ['the records come before the config goes', {}, {}, 'shutdown contents away hold aside'],
  ['a stopped guest is not shut down', {}, { status: 'stopped' }, 'contents away hold aside'],
  ['the backup follows the shutdown, and HA lets go after it', { backup: named('backup'), leaveHa: named('disable') }, {}, 'shutdown backup disable contents away hold aside'],
  ['for root, the backup still has the start at boot', { aside: undefined, backup: named('backup') }, {}, 'shutdown backup start-at-boot'],
  ['which is not switched off twice', { aside: undefined }, { onboot: false }, 'shutdown'],
])('%s', (_, work, guest, expected) => {
  expect(stepsOf(work, guest).map(({ name }) => name)).toEqual(expected.split(' '));
});

test.each([
  ['starts the guest again', false, 1],
  ['never starts a second copy', true, 0],
])('a failure %s', (_, mayTwinRun, count) => {
  expect(stepsOf({ mayTwinRun })[0]?.undo ?? []).toHaveLength(count);
});

test('setting a config aside counts as a shutdown and a restore, and not as a recovery', () => {
  expect(changesOfPlan({ steps: stepsOf({}).slice(-1) })).toMatchObject([
    { kind: 'other', vmid: 103, countsAs: [{ action: '{guest}.shutdown' }, { action: '{guest}.restore' }] },
  ]);
});

test.each([
  [
    'with a backup, the kept disks hold nothing newer than that',
    named('backup'),
    { since: setAside().until, unsaved: [] },
  ],
  ['without one, no time is claimed', [], { unsaved: [] }],
])('%s', (_, backup, value) => {
  const { call } = stepsOf({ backup }).find(({ name }) => name === 'contents')!;
  expect(call).toEqual(expect.objectContaining({ shelf: KEPT_CONTENTS_RECORDS, value }));
});
