import { expect, test } from 'vitest';
import { defaults } from '../../support/commands/call-command.ts';
import { actions, plan, worldWith } from '../guest/set/cases.ts';

const alertChoices = {
  byTag: { lab: { ignore: ['web', 'memory'] as const }, roomy: { diskFull: 99 } },
  serviceTags: ['nginx'],
  routes: [{ tags: ['shop', 'till'], pools: [] }],
};
const snapshots = [
  { vmids: [], tags: ['db'], keep: { daily: 9, hourly: 9 } },
  { vmids: [], tags: ['short'], keep: { daily: 9, hourly: 1 } },
];
const [RAISED, SILENCE] = ['guest.set disruptive', 'alert.silence routine'];
test.each<[string, string[], string[], string[]]>([
  ['-prod', ['prod'], ['The guest no longer counts as production, so plans stop warning about it.'], [RAISED]],
  ['-prod', ['prod', 'production'], [], []],
  ['-db', ['db'], ['The guest’s scheduled snapshots end (hourly, daily).'], [RAISED]],
  ['-db,short', ['db'], ['The guest’s scheduled snapshots are kept for less time (hourly).'], [RAISED]],
  ['-short', ['db', 'short'], [], []],
  ['ignore-space,lab', ['ignore-web'], ['Alerts end for the guest’s space, memory.'], [SILENCE]],
  ['-ignore-space', ['ignore-space'], [], []],
  ['-nginx', ['nginx'], ['Alerts end for the guest’s services.'], [SILENCE]],
  ['roomy', [], ['The guest’s alerts get different limits.'], [SILENCE]],
  ['-shop', ['shop'], ['A channel or pager no longer gets the guest’s alerts.'], [SILENCE, RAISED]],
  ['-shop', ['shop', 'till'], [], []],
])('set tags:%s on %j warns %j', async (tags, old, dangers, countsAs) => {
  const made = await plan({ tags }, worldWith({ tags: old }), { defaults: { ...defaults, alertChoices, snapshots } });
  expect([made.risks.map(({ says }) => says), actions(made)]).toEqual([dangers, countsAs]);
});
