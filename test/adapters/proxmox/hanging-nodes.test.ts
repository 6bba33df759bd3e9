import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { HangingNodes, subjectOfPath } from '../../../adapters/proxmox/hanging-nodes.ts';
import type { ApiResponse } from '../../../adapters/proxmox/http.ts';

afterEach(() => vi.restoreAllMocks());

test('a node that lets a question time out is known to hang until it answers, but not for a slow storage', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const hanging = new HangingNodes();
  const answers = async (path: string, status: number) => {
    await hanging.watch(subjectOfPath(path), Promise.resolve({ status } as ApiResponse));
    await nextTurn();
  };
  await answers('/nodes/ovh1/storage/nas/content', 596);
  now.mockReturnValue(30_000);
  expect(hanging.has('ovh1')).toBe(false);
  await answers('/nodes/ovh1/status', 596);
  now.mockReturnValue(60_000);
  expect(hanging.has('ovh1')).toBe(true);
  await answers('/nodes/ovh1/storage/pbs/content', 200);
  expect(hanging.has('ovh1')).toBe(false);
});
