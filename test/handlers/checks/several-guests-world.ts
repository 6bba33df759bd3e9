import { demoWorld } from '../../../adapters/simulator/index.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

type Spec = ReturnType<typeof demoWorld>;
export type Guest = Partial<NonNullable<Spec['guests']>[number]>;

/** The guests are 301 a, 302 b and so on, on ovh1. Every node has 16 GiB of memory, of which it uses 2 itself. */
export async function openWithGuests(guests: readonly Guest[], more: Partial<Spec> = {}, ssh = false) {
  const demo = demoWorld();
  const spec: Spec = {
    ...demo,
    nodes: demo.nodes.map((node) => ({ ...node, memory: 16 * GIB })),
    guests: guests.map((guest, n) => ({ vmid: 301 + n, node: 'ovh1', name: 'abcde'[n]!, ...guest })),
    replication: [],
    ha: [],
    haRules: [],
    backupJobs: [],
    ...more,
  };
  const world = await openTestWorld({ simulator: { world: spec }, ssh });

  async function ask(line: string, ...expected: string[]) {
    await world.oscar.says(line);
    return world.oscar.reads(...expected);
  }

  async function approve() {
    await world.nina.clicks('Approve');
    return world.becomes('done');
  }
  return { world, ask, approve };
}

export const card = (ip: string, more = '') => ({
  net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:0${ip.at(-1)},ip=${ip}/24${more}`,
});
