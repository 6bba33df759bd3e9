import { expect } from 'vitest';
import type { SimulatedPveVersion, TaskMatch } from '../../../adapters/simulator/index.ts';
import type { ProbeAnswer, StepTrace } from '../../../src/core/cluster/cluster.ts';
import { createCtStep } from '../../../src/core/operations/guest/create-ct.ts';
import type { Effect, Probe } from '../../../src/core/plans/plan.ts';
import type { Setting } from '../../support/fakes/proxmox-client.ts';
import { openCluster } from './simulated-cluster.ts';

export const run = '01JD3VABCD';
export const params = {
  ostemplate: 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst',
  features: 'nesting=1',
  rootfs: 'local-zfs:8',
  hostname: 'robo2',
  memory: 512,
  swap: 256,
  net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.130/24,gw=10.1.0.254',
  unprivileged: true,
  protection: true,
  description: `made by bascule:${run}`,
};
export const create = createCtStep('ovh1', 130, 'robo2', params);
export const created: Probe = create.probe;
export const ofCreate: TaskMatch = { type: 'vzcreate', id: '130' };

export async function openWriter(pve: SimulatedPveVersion, access?: Parameters<Setting['connect']>[0]) {
  const world = await openCluster(pve);
  const cluster = world.connect(access);
  const trace: StepTrace = { run, intentAt: Date.now() };
  const probe = (wanted: Probe, more: Partial<StepTrace> = {}): Promise<ProbeAnswer> =>
    cluster.writer.probe(wanted, { ...trace, ...more });

  async function done(call: Effect) {
    const { upid } = await cluster.writer.send(call);
    if (upid === undefined) throw new Error('no task was started');
    return { upid, end: await cluster.writer.followTask(upid) };
  }

  /** Asks until the answer is another one: right after a call nothing may be visible yet. */
  async function probeUntil(wanted: Probe, not: readonly ProbeAnswer['state'][]): Promise<ProbeAnswer> {
    await expect.poll(async () => not.includes((await probe(wanted)).state)).toBe(false);
    return probe(wanted);
  }
  return { world, cluster, trace, probe, done, probeUntil };
}
