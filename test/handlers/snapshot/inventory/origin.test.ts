import { expect, test } from 'vitest';
import { snapshotOriginFact } from '../../../../handlers/snapshot/inventory/origin.ts';

const task = (user: string, type = 'vzsnapshot') => ({ user, type });
const END = 'Bascule: to be deleted after 20270301T120000Z\n';

// biome-ignore format: this is a table
test.each<[string, object, object[], RegExp]>([
  ['of a person names them', { description: 'bascule:r1' }, [], /^taken by Alice$/],
  ['with an end names that too', { description: `${END}bascule:r1` }, [], /^taken by Alice, to be kept until .*2027-03-01 12:00/],
  ['of a run that the store lacks names nobody', { description: 'bascule:r2' }, [], /somebody with Bascule/],
  ['from Proxmox names the user of its task', {}, [task('eli@pve'), task('root@pam', 'vzstart')], /eli@pve in Proxmox/],
  ['from a minute with two users names neither', {}, [task('eli@pve'), task('root@pam')], /somebody in Proxmox/],
  ['without a time names no user', { at: 0 }, [task('eli@pve')], /somebody in Proxmox/],
  ['of proxmox-autosnap names no person', { name: 'autodaily261112020001' }, [task('root@pam')], /a schedule on the node/],
])('the deletion of a snapshot %s', async (_, more, tasks, expected) => {
  const context = {
    zone: 'UTC',
    kept: { requesterOf: async (run: string) => (run === 'r1' ? 'alice' : undefined) },
    findPerson: async () => ({ name: 'Alice' }),
    everything: { tasks: async () => ({ tasks }) },
  };
  const snapshot = { name: 'before', description: '', at: 1000, ...more };
  const fact = await snapshotOriginFact({ vmid: 103, node: 'ovh1' } as never, snapshot as never, context as never);
  expect(fact).toMatchObject({ value: expect.stringMatching(expected), stands: 'in-summary' });
});
