import { expect, test } from 'vitest';
import type { Incident } from '../../../../../src/core/alerts/incident.ts';
import type { DetectorWorld } from '../../../../../src/core/alerts/news.ts';
import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { recoveredGuestsCard } from '../../../../../src/incidents/failover/recovered-card.ts';
import type { HaContext, NodeOutageMemory } from '../../../../../src/monitoring/detectors/ha/memory.ts';
import { seeClusterTasks } from '../../../../../src/monitoring/detectors/ha/tasks.ts';
import { noteGuestsRecoveredByHand } from '../../../../../src/monitoring/detectors/nodes/guests.ts';

const FAILED_AT = Date.parse('2027-01-13T10:00Z') / 1000;
const RECORD = { node: 'pve2', releasedAt: FAILED_AT + 300, backupAt: FAILED_AT - 5 * HOUR };
const GUEST = { vmid: 101, type: 'qemu', name: 'wiki' };

const outageWith = (known: object) =>
  ({ startedAt: FAILED_AT, guests: [GUEST], stillDown: [], rescue: [], ...known }) as unknown as NodeOutageMemory;

/** 101 was restored on pve1. Each poll knows one of these records of it. */
function cardAfter(records: readonly (NonNullable<DetectorWorld['held']>[number] | undefined)[]): string {
  const open = outageWith({ stillDown: [GUEST], restored: [101] });
  const memory = { nodes: { pve2: { open } }, jobs: {}, replicas: {}, services: {} };
  for (const record of records) {
    const world = { guests: { 101: { ...GUEST, node: 'pve1', status: 'running' } }, held: record && { 101: record } };
    noteGuestsRecoveredByHand({ memory, world, at: FAILED_AT + 400 } as unknown as HaContext, 'pve2', open);
    open.stillDown = [];
  }
  const news = [{ kind: 'node-lost', node: 'pve2', lines: [], facts: { recovered: open.recovered } }];
  const { lines = [], details = [] } = recoveredGuestsCard(
    { key: 'node/pve2', state: 'open', news } as unknown as Incident,
    'UTC',
    {},
  );
  return [...lines, ...details].map((line) => cardTextAsString(line)).join('\n');
}

const KNOWN = /lost up to 5 h.*\nThe old disks of 101 wiki are kept on pve2.*from its backup of 05:00:00 UTC/s;
const UNKNOWN =
  /^101 wiki runs on pve1, and may have lost changes\.\n101 wiki: data loss unknown \(restored from a backup\)/;

// biome-ignore format: this is a table
test.each([
  ['a guest that the bot has restored went back to its backup, and its old disks are kept', [RECORD], KNOWN],
  ['that is added if the guest is seen before its record', [undefined, RECORD], KNOWN],
  ['and stays when the record is no longer read', [RECORD, undefined], KNOWN],
  ['of a restore in Proxmox, neither is known', [undefined], UNKNOWN],
  ['the record of an earlier outage says nothing', [{ ...RECORD, releasedAt: FAILED_AT - HOUR }], UNKNOWN],
  ['nor does that of another node', [{ ...RECORD, node: 'pve3' }], UNKNOWN],
])('%s', (_, records, said) => {
  expect(cardAfter(records)).toMatch(said);
});

const ON_PVE1 = { 101: { ...GUEST, node: 'pve1', status: 'running' } };
const BEING_RESTORED = { 101: { vmid: 101, type: 'qemu', node: 'pve1', status: 'stopped' } };
const RESTORED = { ...GUEST, to: 'pve1', isRestored: true };
const BY_TASK = { restored: [101] };

// biome-ignore format: this is a table
test.each<[string, object, object[], object[]]>([
  ['is restored by its record', {}, [{ guests: ON_PVE1, held: { 101: RECORD } }], [{ ...RESTORED, dataLoss: { backupAt: RECORD.backupAt } }]],
  ['is restored by its task', BY_TASK, [{ guests: ON_PVE1 }], [RESTORED]],
  ['keeps its name while it is restored', BY_TASK, [{ guests: BEING_RESTORED }], [RESTORED]],
  ['is not restored if that fails', BY_TASK, [{ guests: BEING_RESTORED }, { guests: {} }], []],
  ['is not a new guest with its number', {}, [{ guests: ON_PVE1 }], []],
  ['is left to the failover if HA manages it', BY_TASK, [{ guests: { 101: { ...ON_PVE1[101], hastate: 'started' } } }], []],
])('a guest that was not listed after root had set its config aside %s', (_, known, worlds, recovered) => {
  const open = outageWith(known);
  const memory = { nodes: { pve2: { open } }, jobs: {}, replicas: {}, services: {} };
  for (const world of worlds)
    noteGuestsRecoveredByHand({ memory, world, at: FAILED_AT + 400 } as unknown as HaContext, 'pve2', open);
  expect(open.recovered ?? []).toMatchObject(recovered);
});

const START = {
  type: 'qmstart',
  id: '101',
  node: 'pve1',
  user: 'root@pam',
  upid: 'UPID:pve1',
  starttime: FAILED_AT + 60,
};
const ended = (status: string) => ({ ...START, status, endtime: FAILED_AT + 70 });

// biome-ignore format: this is a table
test.each<[string, object[][], string, number | undefined]>([
  ['still runs is not up, whatever the list of guests says', [[START], [START]], 'running', undefined],
  ['has worked is up since then, also when the task has left the list', [[START], [ended('OK')], []], 'running', FAILED_AT + 70],
  ['has left the list before its end was seen is up once it is seen running', [[START], []], 'running', FAILED_AT + 400],
  ['has failed stays down when the task has left the list', [[ended('no such script')], []], 'stopped', undefined],
])('a recovered guest whose start %s', (_, lists, status, upAt) => {
  const open = outageWith({ stillDown: [GUEST] });
  const memory = { nodes: { pve2: { open } }, jobs: {}, replicas: {}, services: {} };
  const world = { nodes: {}, guests: { 101: { ...ON_PVE1[101], status } } };
  const context = { memory, world, at: FAILED_AT + 400 } as unknown as HaContext;
  for (const tasks of lists) {
    seeClusterTasks(context, tasks);
    noteGuestsRecoveredByHand(context, 'pve2', open);
    open.stillDown = [];
  }
  expect(open.recovered?.map((guest) => guest.upAt)).toEqual([upAt]);
});
