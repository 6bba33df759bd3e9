import { expect, test } from 'vitest';
import { findBackedUpShutdown } from '../../../../handlers/guest/set-aside/first-request.ts';
import { failure } from '../../../support/commands/scenario.ts';

const GUEST = { node: 'virt1', status: 'stopped', type: 'qemu', vmid: 102 };
const FIRST = { asideBy: 'second-request', node: 'virt1', type: 'qemu', storage: 'pbs', until: 500 };

// biome-ignore format: this is a table
test.each<[string, number | undefined, object, object | undefined]>([
  ['an earlier request has backed it up', 500, {}, { tasks: [{ type: 'qmshutdown' }, { type: 'vzdump' }] }],
  ['that request made no backup', undefined, { storage: undefined }, { tasks: [] }],
  ['that was an earlier move', undefined, { asideBy: 'bot' }, { tasks: [] }],
  ['it was started since', undefined, {}, { tasks: [{ type: 'qmstart' }] }],
  ['the node may have forgotten a start', undefined, {}, { tasks: [], keptSince: 600 }],
  ['its tasks cannot be read', undefined, {}, undefined],
])('a guest is set aside with the time of its shutdown only if its backup holds all of it: %s', async (_, until, intent, list) => {
  const records = { requests: async () => [{ plan: { target: { vmid: 102 }, intent: { ...FIRST, ...intent } } }] };
  const everything = { name: 'prod', tasks: async () => list ?? failure() };
  expect(await findBackedUpShutdown(GUEST as never, { everything, records } as never)).toBe(until);
});
