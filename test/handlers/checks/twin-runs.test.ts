import { test } from 'vitest';
import { twinRunsCheck } from '../../../handlers/checks/twin-runs.ts';
import type { Twin } from '../../../src/core/twins/twin.ts';
import { all, answering, around, guest, planWith } from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { configure, start } from './sample-changes.ts';

const vmid = 103;
const RUNNING: Twin = {
  cluster: 'spare',
  node: 'virt2',
  state: 'runs',
  isConnected: true,
  stale: 'here',
  isAccepted: false,
};
const stopped = guest(vmid, { status: 'stopped', onboot: false });
const twin = (more: Partial<Twin> = {}) => all(stopped, answering({ twinsOf: async () => [{ ...RUNNING, ...more }] }));
const twice = (words: string) => [
  risk('runs-twice', vmid, 'would run TWICE', words),
  action('ct.start', 'disruptive', vmid),
];

// biome-ignore format: one case on each line
test.each<Row>([
  ['a start beside a twin that runs is no routine', start(), twice('it runs in another cluster'), twin()],
  ['nor beside one that ran when last seen', start(), twice('when that last answered'), twin({ state: 'ran-when-last-seen' })],
  ['nor is Start at boot', configure({ values: { onboot: '1' } }), twice('it runs'), twin()],
  ['a stopped twin is no danger', start(), NOTHING, twin({ state: 'stopped' })],
  ['nor one that was stopped when last seen', start(), NOTHING, twin({ state: 'stopped-when-last-seen' })],
  ['nor a disconnected one', start(), NOTHING, twin({ isConnected: false })],
  ['nor an accepted one', start(), NOTHING, twin({ isAccepted: true })],
  ['a guest that runs already brings no second copy', start(), NOTHING, twin(), guest(vmid, { status: 'running' })],
  ['what was approved stays no routine', start(), [action('ct.start', 'disruptive', vmid)], twin({ state: 'stopped' }), around({ previous: planWith({ risks: [{ code: 'runs-twice', says: '', vmid }] }) })],
  ['a site with one cluster has no twins', start(), NOTHING, stopped, answering({ twinsOf: undefined })],
])('%s', (_, ...row) => expectFindings(twinRunsCheck, ...row));
