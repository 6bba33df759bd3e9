import { expect, test } from 'vitest';
import { describeSignOfAccess, readSignsOfAccess } from '../../../../handlers/ssh/accounts/unrecorded-access.ts';
import { recalling } from '../../../support/commands/recalling.ts';

const DAY = 86_400_000;
const NOW = 1000 * DAY;

const found = (vmid: number, fingerprint: string) => ({
  known: [{ id: 'x', place: String(vmid), kind: 'foreign', fingerprint }],
});
const read = (daysAgo: number, vmid: number, fingerprint = 'SHA256:other', shell = '/bin/sh') =>
  new Map([[vmid, { at: NOW - daysAgo * DAY, users: [{ shell, keys: [{ fingerprint }] }] }]]);
const olderStore = (daysAgo: number) => ({ until: NOW, provenUntil: NOW - daysAgo * DAY });

type Given = { memory?: object; seen?: object; storeDoubt?: object; longest?: number; template?: boolean };

// biome-ignore format: this is a table
test.each<[string, boolean, Given]>([
  ['not without a reason', false, {}],
  ['where the access check has seen a key of theirs', true, { memory: found(150, 'SHA256:theirs') }],
  ['not for the key of somebody else', false, { memory: found(150, 'SHA256:other') }],
  ['not for their key in another guest', false, { memory: found(151, 'SHA256:theirs') }],
  ['where any command has seen a key of theirs', true, { seen: read(1, 150, 'SHA256:theirs') }],
  ['not if that was in a locked account', false, { seen: read(1, 150, 'SHA256:theirs', '/bascule-locked/nologin') }],
  ['not if it has been seen gone', false, { memory: found(150, 'SHA256:theirs'), seen: read(1, 150) }],
  ['after a start from an older store', true, { storeDoubt: olderStore(89) }],
  ['not once a forgotten grant would have ended', false, { storeDoubt: olderStore(90) }],
  ['for as long as access may have no end', true, { storeDoubt: olderStore(900), longest: Infinity }],
  ['not after a mere downtime of the bot', false, { storeDoubt: { until: NOW } }],
  ['not in a template, which gets no grant', false, { storeDoubt: olderStore(2), template: true }],
  ['not in a guest that the check has read since', false, { storeDoubt: olderStore(2), seen: read(1, 150) }],
  ['in a guest that the check has left out', true, { storeDoubt: olderStore(2), seen: read(1, 151) }],
  ['in a guest that the check has read only before', true, { storeDoubt: olderStore(2), seen: read(3, 150) }],
])('access without a grant is suspected: %s', async (_name, expected, given) => {
  const { memory, seen = new Map(), storeDoubt, longest = 90 * 86_400, template = false } = given;
  const recall = recalling((schedule) => (schedule === 'access-reconcile' ? memory : undefined));
  const context = { clock: { now: () => NOW }, storeDoubt, inCluster: () => ({ defaults: { ssh: { longest } }, recall }) };
  const signs = await readSignsOfAccess(new Set(['SHA256:theirs']), { name: 'home', nodes: { sightings: { all: async () => seen } } } as never, context as never);
  expect(describeSignOfAccess(signs, { vmid: 150, template }) !== undefined).toBe(expected);
});
