import type { ClusterReader } from '../../core/cluster/cluster.ts';
import type { Plan } from '../../core/plans/plan.ts';

/** A waiting `recover` is cancelled if the node returns, or the guest runs elsewhere by now. This says why. */
export async function whyRecoveryIsNeedless({ members, steps, target }: Plan, reader: ClusterReader) {
  const [nodes, guests] = await Promise.all([reader.nodes(), reader.guests()]);
  const back = nodes.find(({ name, online }) => online && steps.some(({ whileOff }) => whileOff?.node === name));
  if (back) return `${back.name} is back`;
  const runsElsewhere = ({ target: planned }: Pick<Plan, 'target'>) =>
    guests.some(({ vmid, status, node }) => vmid === planned.vmid && status === 'running' && node !== planned.node);
  if (!(members ?? [{ target }]).every(runsElsewhere)) return undefined;
  return `${members ? 'the guests run' : 'the guest runs'} on another node now`;
}
