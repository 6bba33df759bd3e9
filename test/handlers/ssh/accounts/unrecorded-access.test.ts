import { expect, test } from 'vitest';
import { describeSignOfAccess, readSignsOfAccess } from '../../../../handlers/ssh/accounts/unrecorded-access.ts';
import { accessFinding } from '../../../../handlers/ssh/grants/compare.ts';
import { recalling } from '../../../support/commands/recalling.ts';

const DAY = 86_400_000;
const NOW = 1000 * DAY;

const found = (vmid: number, fingerprint: string) => ({
  known: [accessFinding('foreign', vmid, `${vmid} root: ${fingerprint} ed25519 (laptop) was added by hand`).id],
});
const read = (daysAgo: number, ...vmids: number[]) => ({ known: [], last: { at: NOW - daysAgo * DAY, vmids } });
const olderStore = (daysAgo: number) => ({ until: NOW, provenUntil: NOW - daysAgo * DAY });

type Given = { memory?: object; storeDoubt?: object; longest?: number; template?: boolean };

// biome-ignore format: this is a table
test.each<[string, boolean, Given]>([
  ['not without a reason', false, {}],
  ['where the access check has seen a key of theirs', true, { memory: found(150, 'SHA256:theirs') }],
  ['not for the key of somebody else', false, { memory: found(150, 'SHA256:other') }],
  ['not for their key in another guest', false, { memory: found(151, 'SHA256:theirs') }],
  ['after a start from an older store', true, { storeDoubt: olderStore(89) }],
  ['not once a forgotten grant would have ended', false, { storeDoubt: olderStore(90) }],
  ['for as long as access may have no end', true, { storeDoubt: olderStore(900), longest: Infinity }],
  ['not after a mere downtime of the bot', false, { storeDoubt: { until: NOW } }],
  ['not in a template, which gets no grant', false, { storeDoubt: olderStore(2), template: true }],
  ['not in a guest that the check has read since', false, { storeDoubt: olderStore(2), memory: read(1, 150) }],
  ['in a guest that the check has left out', true, { storeDoubt: olderStore(2), memory: read(1, 151) }],
  ['in a guest that the check has read only before', true, { storeDoubt: olderStore(2), memory: read(3, 150) }],
])('access without a grant is suspected: %s', async (_name, expected, given) => {
  const { memory, storeDoubt, longest = 90 * 86_400, template = false } = given;
  const recall = recalling((schedule) => (schedule === 'access-reconcile' ? memory : undefined));
  const context = { clock: { now: () => NOW }, storeDoubt, inCluster: () => ({ defaults: { ssh: { longest } }, recall }) };
  const signs = await readSignsOfAccess(new Set(['SHA256:theirs']), 'home', context as never);
  expect(describeSignOfAccess(signs, { vmid: 150, template }) !== undefined).toBe(expected);
});
