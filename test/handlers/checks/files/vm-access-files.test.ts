import { expect, test } from 'vitest';
import { findIndirectAccessFilesInVm } from '../../../../handlers/checks/files/vm-access-files.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { failure } from '../../../support/commands/scenario.ts';

const guest = { node: 'ovh1', vmid: 103 } as Guest;
const find = (ask: () => Promise<unknown>) =>
  findIndirectAccessFilesInVm(guest, { show: ask, folderContents: ask } as never);

test.each(['not-found', 'refused', 'bad-input'] as const)(
  'the agent of a VM may answer %s about a path',
  async (kind) => {
    expect(await find(async () => failure(kind))).toEqual([]);
  },
);

test('the agent of a VM is asked nothing more once it has fallen silent', async () => {
  let questions = 0;
  const silent = async () => {
    questions += 1;
    return failure('unavailable');
  };
  await expect(find(silent)).rejects.toMatchObject({ failure: { kind: 'unavailable' } });
  expect(questions).toBe(1);
});

test('the search for keys under other names follows the links below /etc of a VM', async () => {
  const nodes = { show: async () => ({}), folderContents: async () => [{ path: 'sudoers', target: '/srv/a' }] };
  const patterns = await findIndirectAccessFilesInVm(guest, nodes as unknown as NodeReader);
  expect(patterns.map((one) => one.test('/srv/a'))).toEqual([true]);
});
