import { expect, test } from 'vitest';
import { changesHiddenGuest, redactedRecords } from '../../../src/access/visible-requests.ts';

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
