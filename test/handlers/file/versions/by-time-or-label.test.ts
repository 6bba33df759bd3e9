import { expect, test } from 'vitest';
import { nameVersionByTime } from '../../../../handlers/file/versions/by-time-or-label.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { snapshot } from '../../../support/commands/fake-cluster-reader.ts';
import { filesOn, fileVersion } from '../../../support/commands/fake-files.ts';
import { CONF, daily, now, replicate, withBackups } from '../../../support/commands/nginx-conf.ts';
import { has, refused, silent } from '../../../support/commands/outcomes.ts';
import {
  asking,
  expectFileOutcome,
  hoursAgo,
  NINE_BACKUPS,
  old,
  onServer,
  pbsName,
  type Row,
  type Scenario,
} from '../scenario.ts';

const choose = (scenario: Scenario) =>
  asking((guest, path, context) => nameVersionByTime(guest, path, scenario.typed?.['from'] ?? 'latest', context))(
    scenario,
  );
const typed = { from: '2026-11-14' };
const [first, last] = [Date.parse('2026-11-14T00:00:00+01:00') / 1000, Date.parse('2026-11-14T23:59:59+01:00') / 1000];
const none = refused('not-found', 'No saved version');
const replicated = fileVersion('__replicate_1', 1, 'x');
const damaged = (hours: number) => onServer(hours, { verified: 'failed' });
test.each<Row>([
  ['means the newest saved version', {}, { name: 'old', unchecked: [] }],
  ['includes the first second of a day', { typed, versions: [old({ taken: first })] }, { name: 'old' }],
  [
    'means the last version of a day',
    { typed, versions: [old({ taken: first })], backups: [onServer(2, { at: last })] },
    { name: pbsName(2) },
  ],
  ['includes its last second', { typed, backups: [onServer(2, { at: last })] }, { name: pbsName(2) }],
  [
    'with an hour means the last one by then',
    { typed: { from: '2026-11-14 12:00' }, versions: [old({ taken: first })], backups: [onServer(2, { at: last })] },
    { name: 'old' },
  ],
  ['may be a label of the list instead', { typed: { from: 'older 1' } }, { name: 'old' }],
  [
    'does not take an older version for that of today',
    { typed: { from: 'today' }, versions: [old({ taken: last })] },
    none,
  ],
  ['includes no other day', { typed, versions: [old({ taken: last + 1 }), old({ taken: first - 1 })] }, none],
  [
    'spends no opening on later backups',
    { typed, backups: [...NINE_BACKUPS.map((one) => ({ ...one, at: last + 1 })), onServer(24)] },
    { name: pbsName(24) },
  ],
  ['avoids a snapshot that replication soon deletes', { versions: [replicated, old()] }, { name: 'old' }],
  ['does not call a version damaged that it only passed over', { versions: [replicated, old()] }, { unchecked: [] }],
  ['takes it if there is no other', { versions: [replicated] }, { name: replicated.from }],
  ['avoids a backup whose owner is unknown', { backups: [onServer(2, { owner: 'unknown' })] }, { name: 'old' }],
  [
    'names the newer backups that are damaged',
    { backups: [damaged(2), damaged(3), damaged(5)] },
    { name: 'old', unchecked: [has('same goes for 1 older')] },
  ],
  [
    'never means a damaged backup',
    { versions: [], backups: [damaged(2)] },
    { why: expect.stringMatching(/Not checked: .* verification failed$/) },
  ],
  ['never means an unread snapshot', { noSsh: ['ovh1'], world: { snapshots: { 103: [snapshot('gui', 1)] } } }, none],
  [
    'does not mind unopened backups that are no newer',
    { backups: NINE_BACKUPS, path: { path: '/none' }, versions: [old({ taken: hoursAgo(18) })] },
    { unchecked: [] },
  ],
  [
    'names those that are newer',
    { backups: NINE_BACKUPS, path: { path: '/none' }, versions: [old({ taken: hoursAgo(19) })] },
    { unchecked: [has('not searched')] },
  ],
  ['gives way to a version of that name', { versions: [old(), fileVersion('latest', 9, 'x')] }, { name: 'latest' }],
  [
    'gives way to such a snapshot without the file',
    { world: { snapshots: { 103: [snapshot('latest', 9)] } } },
    { name: 'latest' },
  ],
  ['works without the list of snapshots', { reader: { snapshots: silent } }, { name: 'old' }],
  [
    'does not give way to the snapshot of a VM',
    {
      guest: { type: 'qemu' },
      versions: [],
      backups: [onServer(2, {}, 'vm')],
      world: { snapshots: { 103: [snapshot('latest', 9)] } },
    },
    { name: pbsName(2) },
  ],
  ['finds nothing where nothing is', { versions: [] }, none],
  ['names a silent node as the cause', { nodes: { versions: silent } }, refused('unavailable', 'may well exist')],
  ['names an obstacle as the cause', { versions: [], listing: { stopped: true } }, refused('conflict', 'stopped')],
  [
    'names a link as the cause',
    { versions: [], listing: { troubles: [{ from: 'a', why: 'a link' }] } },
    refused('bad-input', 'a link'),
  ],
  ['names no such cause if only the time is wrong', { typed, listing: { stopped: true } }, none],
])('a time in from: %s', (_name, ...row) => expectFileOutcome(choose, ...row));

test.each([
  ['latest', 'hourly'],
  ['yesterday', daily.from],
  ['2026-11-14', daily.from],
  ['2026-11-14 02:30', 'pbs:2026-11-14T01:00:01Z'],
  ['2026-11-15T09:00+01:00', daily.from],
  ['3h', daily.from],
])('on 15 November at 14:02, from:%s is %s', async (from, name) => {
  const nodes = filesOn({ versions: { ovh1: [now, replicate, fileVersion('hourly', 2, 'x'), daily] } });
  const plan = await planOf('file restore', { vmid: '103', path: CONF, from }, withBackups(), { nodes });
  expect(plan.intent['from']).toBe(name);
});
