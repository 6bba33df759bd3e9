import { expect, test } from 'vitest';
import { NOW, PolledCluster } from '../alert-state.ts';
import { PlainDetectorDriver, recordings } from '../detector-driver.ts';

function task(type: string, id: number, { user = 'tf@pve!ci', start = 70, status = 'OK' } = {}) {
  const starttime = NOW + start;
  const upid = `UPID:ovh1:00002193:00066872:${starttime.toString(16)}:${type}:${id}:${user}:`;
  return { upid, node: 'ovh1', type, id, starttime, endtime: starttime + 2, status };
}

const NEW = { vmid: 202 };

// biome-ignore format: one case on each line
test.each([
  ['a creation', [task('qmcreate', 202)], [{}, NEW], ['202 created tf@pve!ci']],
  ['a creation with warnings', [task('vzcreate', 202, { status: 'WARNINGS: 1' })], [{}, NEW], ['202 created tf@pve!ci']],
  ['a failed creation', [task('qmcreate', 202, { status: 'no space' })], [{}], []],
  ['a creation before the first look', [task('qmcreate', 201, { start: 0 })], [{}], []],
  ['a restore under a new number', [task('qmrestore', 202)], [{}, NEW], ['202 created tf@pve!ci']],
  ['a restore over a guest', [task('qmrestore', 201)], [{}], []],
  ['a clone', [task('qmclone', 201)], [{}, NEW], ['202 created tf@pve!ci']],
  ['a clone beside a creation', [task('qmclone', 201), task('qmcreate', 202, { user: 'a@pam' })], [{}, NEW, { vmid: 203 }], ['202 created a@pam', '203 created tf@pve!ci']],
  ['two clones at once', [task('qmclone', 201), task('qmclone', 201, { user: 'a@pam' })], [{}, NEW, { vmid: 203 }], ['202 created tf@pve!ci,a@pam', '203 created tf@pve!ci,a@pam']],
  ['a clone beside an unfinished guest', [task('qmclone', 201)], [{}, { ...NEW, lock: 'clone' }], []],
  ['a clone of another type', [task('vzclone', 100)], [{}, NEW], []],
  ['a guest that only comes into sight', [], [{}, NEW], []],
  ['a destruction', [task('qmdestroy', 201)], [], ['201 destroyed tf@pve!ci erp']],
  ['a rebuild', [task('qmclone', 900, { start: 80 }), task('qmdestroy', 201)], [{ name: 'crm' }], ['201 destroyed tf@pve!ci erp', '201 created tf@pve!ci']],
  ['a clone that was never listed', [task('qmclone', 201), task('qmdestroy', 202, { start: 80 })], [{}], ['202 short-lived tf@pve!ci']],
])('the tasks and the list of guests say once who changed what: %s', (_, tasks, guests, expected) => {
  const cluster = new PolledCluster(new PlainDetectorDriver()).lists([{}]).waits(30);
  for (const listed of [tasks, tasks, [task('qmstart', 100)], tasks]) cluster.sees('/cluster/tasks', listed).lists(guests);
  const changes = cluster.watch.news.flatMap(({ facts }) => facts?.change ?? []);
  expect(changes.map(({ vmid, what, users, name }) => [vmid, what, users, name].join(' ').trim())).toEqual(expected);
});

test('a half-made guest is only discarded, as the node program does it as root', () => {
  const { watch } = new PolledCluster().lists([{ lock: 'create' }]).sees('/cluster/tasks', [task('qmdestroy', 201)]);
  expect(watch.news).toMatchObject([{ kind: 'ct-created', phase: 'note', facts: { change: { what: 'discarded' } } }]);
});

test.each(recordings('api'))('a replay of $name reports only a new container', ({ expected, lines }) => {
  const { kind, vmid, node } = expected.result ?? {};
  expect(lines).toMatchObject(kind ? [{ kind, vmid, node, severity: expected.severity }] : []);
});
