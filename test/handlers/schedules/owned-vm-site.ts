import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { OWNED_VMS_MEMORY, type OwnedVm } from '../../../src/core/people/owned-vms.ts';
import { keyOf } from '../../support/commands/fake-access.ts';
import { recalling } from '../../support/commands/recalling.ts';
import { contextOf, type Scenario } from '../ssh/scenario.ts';

export const ownedVm = (more: Partial<OwnedVm> = {}): OwnedVm => ({
  ...{ vmid: 200, label: 'VM 200 erp', person: 'alice', login: 'alice-hub' },
  fingerprints: [keyOf('alice').fingerprint],
  ...more,
});

/** Runs rounds of a schedule. The node of the VMs is off, so they stay as they are remembered. */
export function openAccessSchedule(schedule: { run(context: ScheduleContext): unknown }, owned: readonly OwnedVm[]) {
  const memories = new Map<string | undefined, unknown>([[OWNED_VMS_MEMORY, { owned, others: [], told: [] }]]);
  const notices: Notice[] = [];
  async function run(scenario: Scenario, more: object = {}): Promise<void> {
    const context = contextOf(scenario);
    await schedule.run({
      ...context,
      cluster: 'off',
      reader: { guests: async () => owned.map(({ vmid }) => ({ vmid, type: 'qemu', status: 'unknown' })) },
      recall: recalling((name) => memories.get(name)),
      remember: async (value: unknown, name?: string) => memories.set(name, structuredClone(value)),
      requests: async () => [],
      postNotice: async (notice: Notice) => notices.push(notice),
      ...more,
    } as unknown as ScheduleContext);
  }
  return { notices, run };
}
