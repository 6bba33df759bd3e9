import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { HangingNodes, subjectOfPath } from '../../../adapters/proxmox/hanging-nodes.ts';
import type { ApiResponse } from '../../../adapters/proxmox/http.ts';

afterEach(() => vi.restoreAllMocks());

test('a storage that lets a question time out is known to hang until it answers, and its node is not', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const hanging = new HangingNodes();
  const answers = async (path: string, status: number) => {
    await hanging.watch(subjectOfPath(path), Promise.resolve({ status } as ApiResponse));
    await nextTurn();
  };
  await answers('/nodes/ovh1/storage/nas/content', 596);
  now.mockReturnValue(30_000);
  expect([hanging.hasStorage('ovh1', 'nas'), hanging.has('ovh1')]).toEqual([true, false]);
  await answers('/nodes/ovh1/storage/pbs/content', 200);
  expect([hanging.hasStorage('ovh1', 'nas'), hanging.hasStorage('ovh1', 'pbs')]).toEqual([true, false]);
  await answers('/nodes/ovh1/storage/nas/content', 200);
  expect(hanging.hasStorage('ovh1', 'nas')).toBe(false);
});
