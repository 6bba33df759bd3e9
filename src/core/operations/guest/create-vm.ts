import { z } from 'zod';
import { toMs } from '../../basics/time-units.ts';
import { createChange } from '../../changes/common-changes.ts';
import { Failed } from '../../failure.ts';
import type { ApiCall, NodeCall, PlannedStep } from '../../plans/plan.ts';
import { apiPath } from '../../pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { inProxmox } from '../by-hand.ts';
import { probeAnswer } from '../lookups.ts';
import type { Condition, Operation, ProbedRun } from '../operation.ts';
import { CLOUD_INIT_PRIVILEGE, CREATE_GUEST_PRIVILEGES } from '../privileges.ts';
import { creationCleanupLines, probeClone, probeCreation, removeCreatedGuest } from './creation.ts';

/** The facts here are from the source of qemu-server 8.4 and 9.2. */

declare module '../../plans/probe.ts' {
  interface Probes {
    /**
     * A VM was made, from nothing or as a clone of `template`. Its call does not show what the VM will be, so `settings`
     * holds those that it has once the plan is through, with each new disk as `storage:GiB`.
     */
    'vm-created': {
      readonly node: string;
      readonly vmid: number;
      readonly settings: { readonly [key: string]: string };
      readonly template?: { readonly node: string; readonly vmid: number };
    };
    /** The VM runs, and answers a ping of its node or has had `seconds` for that. The result is a {@link VmPingResult}. */
    'vm-answers': { readonly node: string; readonly vmid: number; readonly address: string; readonly seconds: number };
    /** The node would make this call in a VM now. */
    'agent-ready': { readonly call: NodeCall };
  }
}

type Settings = Readonly<Record<string, string>>;

/** `settings` are those that the VM has when the plan is through. Proxmox refuses a second VM with that vmid. */
export function createVmStep(
  vm: GuestRef,
  storage: string,
  params: ApiCall['params'],
  settings: Settings,
): PlannedStep<ApiCall> {
  const { node, vmid } = vm;
  return {
    name: 'create',
    says: `Creating ${guestLabel(vm)} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'qemu'), params: { vmid, ...params } },
    probe: { kind: 'vm-created', node, vmid, settings },
    repeat: 'refused',
    undo: removeCreatedGuest(vm),
    byHand: creationCleanupLines(vm, [storage]),
  };
}

/** Without `full` the VM would depend on its template for good. A killed clone stays locked beside its template. */
export function cloneVmStep(
  vm: GuestRef,
  template: { readonly node: string; readonly vmid: number },
  params: ApiCall['params'],
  settings: Settings,
): PlannedStep<ApiCall> {
  const { name, node, vmid } = vm;
  let cloneParams: ApiCall['params'] = { newid: vmid, name, full: 1, ...params };
  let byHand = creationCleanupLines({ ...vm, node: template.node }, [String(params['storage'])]);
  if (node !== template.node) {
    cloneParams = { ...cloneParams, target: node };
    byHand = [...byHand, `# If it has arrived on ${node}, type these for that node.`];
  }
  return {
    name: 'create',
    says: `Cloning template ${template.vmid} to ${guestLabel(vm)} on ${node}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', template.node, 'qemu', template.vmid, 'clone'),
      params: cloneParams,
    },
    probe: { kind: 'vm-created', node, vmid, settings, template: { node: template.node, vmid: template.vmid } },
    repeat: 'refused',
    undo: removeCreatedGuest(vm),
    byHand,
  };
}

export const CREATE_VM = {
  steps: { createVmStep, cloneVmStep },
  undo: ['guest-config', 'guest-gone', 'node-verb'],
  privileges: [
    ...CREATE_GUEST_PRIVILEGES,
    CLOUD_INIT_PRIVILEGE,
    { path: '/vms', privileges: ['VM.Config.HWType'], ifConfigured: 'images' },
    { path: '/vms', privileges: ['VM.Clone'], ifConfigured: 'templates' },
  ],
  byHand: inProxmox('create it', 'with Create VM, or with Clone on a template'),
  changes: ({ vmid, node, settings }) => [createChange({ vmid, node, type: 'qemu', given: settings })],
  guard: null,
  proof: 'trace',
  async probe(cluster, { node, vmid, template }, trace) {
    const spot = { node, type: 'qemu', vmid } as const;
    if (!template) return probeCreation(cluster, spot, 'qmcreate', trace);
    return probeClone(cluster, spot, template, trace);
  },
} satisfies Operation<'vm-created'>;

export type VmPingResult =
  | { readonly ping: 'answered' | 'silent' }
  | { readonly ping: 'not-asked'; readonly why: string };

export const VM_ANSWERS = {
  onlyWaits: true,
  /**
   * Cloud images mostly lack the guest agent, so the API cannot tell whether a VM has booted, and its node pings it. A VM
   * that runs has started, also if a firewall drops pings. So when the time is up, the result says what was seen.
   */
  async probeInRun({ api, nodes }, { node, vmid, address, seconds }, trace) {
    const running = await api.probe({ kind: 'guest-running', node, type: 'qemu', vmid, want: true }, trace);
    if (running.state !== 'done' && running.state !== 'already') return running;
    const result = await pingFrom(node, address, nodes);
    if (result.ping !== 'silent' || trace.now >= trace.intentAt + toMs(seconds)) return { ...running, result };
    return { state: 'absent', evidence: `${running.evidence}, and does not answer at ${address} yet`, underWay: true };
  },
} satisfies Condition<'vm-answers'>;

export const AGENT_READY = {
  onlyWaits: true,
  /** A dry run asks the agent whether it may run commands, so the token needs no privilege for the agent. */
  async probeInRun({ nodes }, { call }) {
    try {
      await nodes.dryRun(call);
      return probeAnswer('done', 'the guest agent answers');
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return probeAnswer('absent', error.why);
    }
  },
} satisfies Condition<'agent-ready'>;

const pingsSchema = z.tuple([z.object({ result: z.string() })]);

async function pingFrom(node: string, address: string, nodes: ProbedRun['nodes']): Promise<VmPingResult> {
  try {
    const { pings } = await nodes.systemFacts(node, { pings: { to: [{ address }] } });
    if (pings?.state !== 'ok') return { ping: 'not-asked', why: pings?.why ?? `${node} gave no answer` };
    const [answer] = pingsSchema.safeParse(pings.facts).data ?? [];
    if (!answer) return { ping: 'not-asked', why: `the answer of ${node} cannot be read` };
    return { ping: answer.result === 'ok' ? 'answered' : 'silent' };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { ping: 'not-asked', why: error.why };
  }
}
