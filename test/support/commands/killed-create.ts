import type { ProxmoxTask } from '../../../src/core/cluster/tasks.ts';
import { createCtStep } from '../../../src/core/operations/guest/create-ct.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { type Around, noRecords } from './call-command.ts';
import { NOW } from './fake-cluster-reader.ts';
import { fakeNodes } from './fake-nodes.ts';

/** The task of that create, or with `later` another one of the same number. */
export function createTask(vmid: number, later?: string): ProxmoxTask {
  const rest = later ? `6917B000:${later}:${vmid}:root@pam` : `6917A2B3:vzcreate:${vmid}:bascule@pve!bot`;
  const upid = `UPID:ovh1:0001A2B3:01C9D0E1:${rest}:`;
  return { ...readUpid(upid)!, upid, exit: 'unexpected status' };
}

/** A create of this number that was killed, as the bot remembers it, and nodes that would unlock it. */
export function killed(vmid: number, more: Partial<RequestRecord> = {}): Around {
  const request = {
    id: 'r-7',
    state: 'failed',
    cluster: 'off',
    command: 'ct create',
    requester: 'oscar',
    note: 'create failed: the task was killed',
    createdAt: NOW - 3_700_000,
    startedAt: NOW - 3_600_000,
    plan: { target: { vmid }, steps: [createCtStep('ovh1', vmid, 'half', {})] },
    ...more,
  } as unknown as RequestRecord;
  const { upid } = createTask(vmid);
  const steps = [{ name: 'create', says: '', state: 'failed', note: '', sent: 1, upid }] as const;
  return {
    records: {
      ...noRecords,
      requests: async ({ states = [request.state], commands = [request.command], cluster = request.cluster }) =>
        states.includes(request.state) && commands.includes(request.command) && cluster === request.cluster
          ? [request]
          : [],
      run: async (id) => ({ id, state: 'failed', steps, left: [] }),
    },
    nodes: fakeNodes(['ovh1'], { dryRun: async () => ({ would: [] }) }),
  };
}
