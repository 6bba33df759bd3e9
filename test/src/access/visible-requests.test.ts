import { expect, test } from 'vitest';
import { changesHiddenGuest, redactedRecords } from '../../../src/access/visible-requests.ts';
import { guest, sample } from '../requests/samples.ts';

const sight = { isLimited: true, hidden: new Map([[502, 'db']]), hides: (vmid: number) => vmid === 502 };

test('a request is hidden by the guest in its steps, and not by a number in its title', async () => {
  const isHidden = (title: string, value: object) => {
    const plan = { title, target: { kind: 'cluster' }, guests: [], steps: [{ call: { value } }] };
    return changesHiddenGuest({ plan } as never, { id: 'oscar', sight: async () => sight } as never);
  };
  expect(await isHidden('Blah', { vmid: 502 })).toBe(true);
  expect(await isHidden('Silence storage nas-502', { storage: 'nas-502' })).toBe(false);
});

test('a hidden guest stays hidden in one’s own request after it was destroyed', async () => {
  const plan = { risks: [], guests: [{ vmid: 502, name: 'db', isHidden: true }] };
  const request = async () => ({ requester: 'oscar', note: 'CT 502 db stays', plan });
  const viewer = { id: 'oscar', sight: async () => ({ ...sight, hidden: new Map() }) };
  const records = redactedRecords({ request } as never, viewer as never, async () => undefined);
  expect((await records.request('r1')).note).toBe('(hidden) stays');
});

const oscar = {
  id: 'oscar',
  seesAll: false,
  sees: async ({ vmid }: { vmid: number }) => !sight.hides(vmid),
  sight: async () => sight,
  sights: async () => [{ isLimited: false, hidden: new Map(), hides: () => false }, sight],
};

test.each([
  ['only visible guests', false, 'alice', [103, 110]],
  ['a hidden guest among others', true, 'alice', [103, 502]],
  ['the same, but is his own', false, 'oscar', [103, 502]],
])('a request that changes %s is hidden from Oscar: %s', async (_, isHidden, requester, vmids) => {
  const request = sample({ requester }, { guests: vmids.map((vmid) => guest(vmid)) });
  expect(await changesHiddenGuest(request, oscar)).toBe(isHidden);
});

test.each([
  ['names a visible guest', true, 'x', { vmid: 103 }],
  ['names a hidden guest by its number', false, 'x', { options: { vmid: '502' } }],
  ['has its name in what was typed', false, 'x', { text: 'ct stop DB' }],
  ['mentions it in a text', false, 'x', { cluster: 'off', why: 'CT 502 is locked' }],
  ['belongs to a request that changes it', false, 'r1', {}],
])('an entry of the audit that %s is shown: %s', async (_, isShown, id, body) => {
  const request = sample({}, { guests: [guest(103), guest(502)] });
  const all = { audit: async () => [{ id, kind: 'refused', body }] };
  const records = redactedRecords(all as never, oscar, async (wanted) => (wanted === 'r1' ? request : undefined));
  expect(await records.audit(id)).toHaveLength(isShown ? 1 : 0);
});
