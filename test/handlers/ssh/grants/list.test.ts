import { expect, test } from 'vitest';
import { readFindingId } from '../../../../adapters/store/format-9/access-memories.ts';
import { type Around, answerOf, commandNamed } from '../../../support/commands/call-command.ts';
import { accessGranted, around, granted } from '../../../support/commands/fake-access.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

test('ssh list shows the recorded grants of the guests that the asker may see, and counts no others', async () => {
  expect(commandNamed('ssh who').aliases).toContain('ssh list');
  const list = (more: Around) => answerOf('ssh who', {}, fourNodes(), { ...around(accessGranted()), ...more });
  expect((await list({})).table?.rows).toEqual([
    ['CT 103 robotoff', 'Alice as alice-hub', 'until Sun 2026-11-15 19:02 CET'],
  ]);
  const hidden = await list({ sees: (vmid) => vmid !== 103 });
  expect([hidden.title, hidden.table]).toEqual(['0 SSH grants (other keys may exist): cluster off', undefined]);
});

const AT = Date.parse('2026-11-15T02:40Z');
const listWith = (memories: Around['memories'], more: Around = {}) =>
  answerOf('ssh who', {}, fourNodes(), around(accessGranted(), { memories, ...more }));

/** As 0.8.0 and 0.9.0 stored them, and the store's migration reads them. */
const KNOWN = [
  '103/foreign/103 root: SHA256:abc/def+1 ed25519 (paul@home) command="run --token s3cret (x)"',
  '103/foreign/103 root: SHA256:ghi rsa command="other (s3cret)"',
  '110/unknown/110 bob: SHA256:jkl ed25519 is from an earlier grant to bob (bascule:r-0)',
  '110/unseen/CT 110 metabase: no answer',
  'bascule-jump of ovh1/foreign/bascule-jump of ovh1: SHA256:mno ed25519 (olga@home) opens every address',
].flatMap(readFindingId);

test('the findings of an earlier version are listed without the options of their keys, and without a made-up time', async () => {
  const card = await listWith({ 'access-reconcile': { known: KNOWN } });
  expect(card.table?.rows.slice(0, 3).map((row) => row.slice(1))).toEqual([
    ['root', 'last check: added by hand: paul@home, SHA256:ghi'],
    ['bob', 'last check: marked as ours, but not granted: SHA256:jkl'],
    ['jump host', 'last check: added by hand: olga@home'],
  ]);
  expect(card).toMatchObject({
    tone: 'warning',
    title: '1 SSH grant and 3 warnings (other keys may exist): cluster off',
  });
  expect(card.lines?.[0]).toMatch(/^No nightly check is on record .* Not checked: CT 110/);
});

test('a cluster that was never checked does not read as clean', async () => {
  expect((await listWith({})).lines?.[0]).toContain('No nightly check is on record');
});

test('nothing is said of a hidden guest', async () => {
  const memories = { 'access-reconcile': { known: KNOWN.slice(2, 4), last: { at: AT, vmids: [103] } } };
  const card = await listWith(memories, { sees: (vmid) => vmid === 103 });
  expect(card.title).toBe('1 SSH grant: cluster off');
  expect(JSON.stringify(card)).not.toMatch(/110|bob|paul/);
});

test('a key that came back with a rollback is listed before the next night', async () => {
  const guest = { vmid: 110, type: 'lxc', name: 'metabase' };
  const problem = { showAt: 0, headline: '', guest, findings: [KNOWN[2]], lines: [], offers: [] };
  const card = await listWith({ 'access-ended': { seenUntil: 0, guests: { 110: { problem } } } });
  expect(card.table?.rows.map(([, person]) => person)).toEqual(['bob', 'Alice as alice-hub']);
});

test.each([
  ['a lost account', { state: 'stranger the login alice-hub no longer exists on GitHub' }, /GitHub account gone/],
  ['a withdrawn key', { withdrawn: granted().fingerprints }, /a key withdrawn on GitHub still works/],
  ['a key that only another grant has', { withdrawn: ['SHA256:other'] }, /CET$/],
  ['a key that was only added', { withdrawn: [] }, /CET$/],
  ['a notice of an earlier version', {}, /keys changed on GitHub .*, not applied$/],
])('an open notice about GitHub marks the grants that it concerns: %s', async (_, notice, expected) => {
  const card = await listWith({
    'key-drift': { told: { alice: { key: 'k', state: 'hash', at: AT, ...notice } }, unsure: {} },
  });
  expect(card.table?.rows[0]?.[2]).toMatch(expected);
});
