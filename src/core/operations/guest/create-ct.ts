import { toMs } from '../../basics/time-units.ts';
import { createChange } from '../../changes/common-changes.ts';
import { reachableAddresses } from '../../cluster/networks.ts';
import { Failed, unlessFailed } from '../../failure.ts';
import type { ApiCall, PlannedStep } from '../../plans/plan.ts';
import { apiPath } from '../../pve/api-path.ts';
import { inProxmox } from '../by-hand.ts';
import { fetchGuestStatus } from '../lookups.ts';
import type { Condition, Operation, ProbedCluster } from '../operation.ts';
import { CREATE_GUEST_PRIVILEGES } from '../privileges.ts';
import { probeCreation, removeCreatedGuest } from './creation.ts';
import { POWER_GUEST } from './power.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    'ct-created': { readonly node: string; readonly vmid: number };
    /**
     * The container runs, and its card has an address of each of `families`, or it has run for `seconds`.
     * The result has the addresses.
     */
    'ct-addressed': {
      readonly node: string;
      readonly vmid: number;
      readonly card: string;
      readonly families: readonly (4 | 6)[];
      readonly seconds: number;
    };
  }
}

/**
 * Creates a CT under an explicit vmid, which is why Proxmox refuses a second one. The undo clears the protection first,
 * and destroys only what carries the run's marker. A create that is killed leaves `lock: create`, which no token can
 * clear. So `byHand` says what to type on the node, and its last line lists a disk that was left.
 */
export function createCtStep(
  node: string,
  vmid: number,
  name: string,
  params: ApiCall['params'],
  storage?: string,
): PlannedStep<ApiCall> {
  const byHand = [
    `ssh root@${node} pct unlock ${vmid}`,
    `ssh root@${node} pct stop ${vmid}`,
    `ssh root@${node} pct set ${vmid} --protection 0`,
    `ssh root@${node} pct destroy ${vmid} --purge 1`,
  ];
  if (storage) byHand.push(`ssh root@${node} pvesm list ${storage} --vmid ${vmid}`);
  return {
    name: 'create',
    says: `Creating CT ${vmid} ${name} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'lxc'), params: { vmid, ...params } },
    probe: { kind: 'ct-created', node, vmid },
    repeat: 'refused',
    undo: removeCreatedGuest({ node, type: 'lxc', vmid }),
    byHand,
  };
}

export const CREATE_CT = {
  steps: { createCtStep },
  undo: ['guest-config', 'guest-gone'],
  privileges: CREATE_GUEST_PRIVILEGES,
  byHand: inProxmox('create it', 'with Create CT'),
  changes: ({ vmid, node }, { given }) => [createChange({ vmid, node, type: 'lxc', given })],
  guard: null,
  proof: 'trace',
  /**
   * A create is done only with the marker and a task that ended OK: a create killed late looks finished (PVE 8.4). The
   * marker is not there before the volume is, and without the lock the task may still run.
   */
  probe: (cluster, { node, vmid }, trace) => probeCreation(cluster, { node, vmid, type: 'lxc' }, 'vzcreate', trace),
} satisfies Operation<'ct-created'>;

export const CT_ADDRESSED = {
  onlyWaits: true,
  /** A container that runs has started, with or without an address. So when the time is up, the result says what it has. */
  async probe(cluster, { node, vmid, card, families, seconds }, trace) {
    const running = await POWER_GUEST.probe(
      cluster,
      { kind: 'guest-running', node, type: 'lxc', vmid, want: true },
      trace,
    );
    if (running.state !== 'done' && running.state !== 'already') return running;
    const result = await readAddresses(cluster, node, vmid, card);
    const has = (family: number) => result.addresses?.some((cidr) => cidr.includes(':') === (family === 6));
    if (families.every(has)) return { ...running, result };
    // A slow start task may have used up the time before the container could ask for an address.
    if (trace.now >= trace.intentAt + toMs(seconds)) {
      const status = await unlessFailed(() => fetchGuestStatus(cluster, { node, type: 'lxc', vmid }));
      if ((status?.uptime ?? seconds) >= seconds) return { ...running, result };
    }
    return { state: 'absent', evidence: `${running.evidence}, and waits for its address`, underWay: true };
  },
} satisfies Condition<'ct-addressed'>;

async function readAddresses(cluster: ProbedCluster, node: string, vmid: number, card: string) {
  try {
    const interfaces = await cluster.freshReader().containerInterfaces({ node, vmid });
    return { addresses: reachableAddresses(interfaces, card), failed: null };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { addresses: null, failed: error.why };
  }
}
