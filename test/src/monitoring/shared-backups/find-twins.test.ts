import { expect, test } from 'vitest';
import type { Twin } from '../../../../src/core/twins/twin.ts';
import { isKnownStranger, judgeNamesake, type Namesake } from '../../../../src/monitoring/shared-backups/find-twins.ts';
import { OTHER_MAC, plugged, ran, restored, UNPLUGGED, wiki } from '../../core/twins/sample-twins.ts';

const GUEST = { vmid: 101, type: 'lxc', name: 'wiki', network: plugged() } as const;
const TOOK_OVER = restored(400, [ran(500)]);
const lastSeen = { type: 'lxc', name: 'wiki', node: 'virt1', status: 'running' } as const;
const now = { node: 'virt1', status: 'running', network: plugged() } as const;

// biome-ignore format: one case on each line
test.each<[string, Partial<Namesake>, Partial<Twin> | undefined]>([
  ['a twin that runs', { now }, { state: 'runs', isConnected: true }],
  ['a paused one holds its address', { now: { ...now, status: 'paused' } }, { state: 'runs' }],
  ['one that has just stopped', { now: { ...now, status: 'stopped' } }, { state: 'stopped' }],
  ['one that is disconnected', { now: { ...now, network: UNPLUGGED } }, { isConnected: false }],
  ['a namesake', { now: { ...now, network: plugged(OTHER_MAC) } }, undefined],
  ['on a dead host, by its name and its backup storage', {}, { state: 'ran-when-last-seen', isConnected: true }],
  ['but not by its name alone', { sharesBackups: false }, undefined],
  ['or by the MAC address that monitoring has read', { sharesBackups: false, history: TOOK_OVER }, { stale: 'here', lastRestore: { of: 'there', at: 400 } }],
  ['one that took over as a standby had no backup', { history: { ...TOOK_OVER, restoredAt: 400, tookOverAt: 400 } }, { lastRestore: { of: 'there', at: 400, isStandby: true } }],
  ['unless it was restored since', { history: { ...TOOK_OVER, restoredAt: 400, tookOverAt: 300 } }, { lastRestore: { of: 'there', at: 400 } }],
  ['an accepted pair has no stale twin', { history: TOOK_OVER, isAccepted: true }, { stale: undefined }],
  ['one that was stopped when last seen', { lastSeen: { ...lastSeen, status: 'stopped' } }, { state: 'stopped-when-last-seen' }],
  ['one that went down with its host', { lastSeen: { ...lastSeen, status: 'stopped', wasRunning: true } }, { state: 'ran-when-last-seen' }],
])('%s', (_, namesake, twin) => {
  const usual = { cluster: 'prod', lastSeen, history: undefined, now: undefined, sharesBackups: true, isAccepted: false };
  const found = judgeNamesake(GUEST, wiki([ran(0, 100)]), { ...usual, ...namesake }, 1000);
  expect(found).toEqual(twin && expect.objectContaining(twin));
});

test('only a running guest with another MAC address spares the question', () => {
  const network = { ...plugged(OTHER_MAC), readAt: 10 };
  const histories = [wiki([ran(0)], { network }), wiki([], { network }), wiki([ran(0)]), undefined];
  expect(histories.map((history) => isKnownStranger(GUEST, history))).toEqual([true, false, false, false]);
});
