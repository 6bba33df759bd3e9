import { copiedAt } from '../../../support/commands/replication-times.ts';
import { all, contextOf, type Given, itsJob, scenarioWith, world } from '../../../support/commands/scenario.ts';

/** The job of 103 has last run from ovh1 then. 0 means never. */
export const lastRun =
  (at: number): Given =>
  (scenario) => {
    scenario.world.states = scenario.world.states.map((state) => ({ ...state, ...copiedAt(at) }));
  };

export const taskOf103 = (type: string, node: string, start = 5, exit = 'OK') => ({
  ...{ upid: 'UPID:', who: 'root@pam', user: 'root@pam', id: '103' },
  ...{ type, node, start, exit },
});

/** CT 103 ran on ovh3 until that failed, and runs on ovh1 now. Its job is disabled, and has not run from there. */
const failedOver = all(itsJob({ disabled: true }), lastRun(0), world({ tasks: [taskOf103('vzstart', 'ovh3')] }));

export async function afterFailover(...given: readonly Given[]) {
  const scenario = scenarioWith(failedOver, ...given);
  const plain = contextOf(scenario);
  const tasks = async (node: string) => ({ tasks: (scenario.world.tasks ?? []).filter((task) => task.node === node) });
  const everything = { ...plain.everything, tasks };
  const context = { ...plain, everything };
  const [guests, nodes] = await Promise.all([context.everything.guests(), context.everything.nodes()]);
  const up = new Set(nodes.filter(({ online }) => online).map(({ name }) => name));
  return { context, way: { guests, up }, guest: guests.find(({ vmid }) => vmid === 103)! };
}
