import type { Card } from '../../src/core/card.ts';
import type { Guest, HaService } from '../../src/core/cluster.ts';
import type { ChangeCommand, Option, PlanBody, PlanContext } from '../../src/core/command.ts';
import { defineCommand } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { GuestType, Plan, PlannedStep, Risk } from '../../src/core/plan.ts';
import { guestLabel, rebootStep, shutdownStep, startStep, stopStep } from '../../src/core/pve/operations.ts';
import { span } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from './cards.ts';
import { reachable } from './checks.ts';
import { hasItsDisks } from './disks.ts';
import { attempt } from './guests.ts';
import { ct, optional, timeout, vm } from './options.ts';
import { power } from './privileges.ts';
import { haServiceOf } from './risks.ts';

/** Power of containers and VMs: eight commands that differ in one row of the table below. */

export type Verb = 'start' | 'shutdown' | 'stop' | 'reboot';

interface VerbRow {
  readonly risk: 'routine' | 'disruptive';
  /** Begins the title: `Shut down CT 103 robotoff`. */
  readonly order: string;
  /** Completes `103 robotoff was not …`. */
  readonly done: string;
  readonly summary: string | Readonly<Record<GuestType, string>>;
  /** Whether the guest must run for this. */
  readonly needs: 'running' | 'stopped';
  /** What will happen, for the preview. */
  readonly effect: (seconds: number, type: GuestType, managed: boolean) => string;
  readonly ha: string;
  readonly result: string;
  readonly step: (guest: Guest, seconds: number) => PlannedStep;
}

const GIVEN_UP = 'If that takes longer, it runs on, but HA gives up on it (state "error").';
const FORCED = 'If that takes longer, it is FORCED OFF: unsaved data is lost.';

const VERBS: Readonly<Record<Verb, VerbRow>> = {
  start: {
    risk: 'routine',
    order: 'Start',
    done: 'started',
    summary: 'and wait until it runs',
    needs: 'stopped',
    effect: () => 'Starts it and waits until it runs.',
    ha: 'HA starts it: its wanted state becomes "started".',
    result: 'runs',
    step: (guest) => startStep(guest),
  },
  shutdown: {
    risk: 'disruptive',
    order: 'Shut down',
    done: 'shut down',
    summary: {
      lxc: 'cleanly; it is never forced off',
      qemu: 'cleanly; only where HA manages it, it may be forced off',
    },
    needs: 'running',
    // HA passes its own wish on: a VM with forceStop, a container without (pve-ha-manager 5, source).
    effect: (seconds, type, managed) =>
      `Asks it to shut down and waits ${span(seconds)}. ${managed ? { qemu: FORCED, lxc: GIVEN_UP }[type] : 'It is not forced off.'}`,
    ha: 'HA keeps it off until somebody starts it: its wanted state becomes "stopped".',
    result: 'is shut down',
    step: shutdownStep,
  },
  stop: {
    risk: 'disruptive',
    order: 'Stop',
    done: 'stopped',
    summary: 'by force: unsaved data is lost',
    needs: 'running',
    effect: () => 'Forces it off: unsaved data is lost.',
    ha: 'HA keeps it off until somebody starts it: its wanted state becomes "stopped".',
    result: 'is stopped',
    step: stopStep,
  },
  reboot: {
    risk: 'disruptive',
    order: 'Reboot',
    done: 'rebooted',
    summary: {
      lxc: 'and wait until it runs again; forced off if it takes too long',
      qemu: 'cleanly and wait until it runs again',
    },
    needs: 'running',
    // lxc-stop kills what is left after the time, QEMU gives up (pve-container 6.1, qemu-server 9.1, source).
    effect: (seconds, type) =>
      type === 'lxc'
        ? `Asks it to shut down, waits up to ${span(seconds)}, then starts it again. ${FORCED}`
        : `Asks it to shut down, waits up to ${span(seconds)}, then starts it again. It is not forced off.`,
    ha: 'HA manages it, and may be the one that starts it again.',
    result: 'was rebooted and runs',
    step: rebootStep,
  },
};

const DEFAULT_SECONDS = { lxc: 60, qemu: 180 } as const;
const NOUN = { lxc: 'ct', qemu: 'vm' } as const;

type PowerOptions = { readonly vmid: Option<string>; readonly timeout: Option<number | undefined> };
type PlainOptions = { readonly vmid: Option<string> };

/** `shutdown` and `reboot` take `timeout:`, the others act at once. */
export function powerCommand(type: GuestType, verb: Verb): ChangeCommand<PlainOptions> {
  const row = VERBS[verb];
  const noun = NOUN[type];
  const patient = verb === 'shutdown' || verb === 'reboot';
  const vmid = type === 'lxc' ? ct : vm;
  const options: PlainOptions | PowerOptions = patient ? { vmid, timeout: optional(timeout) } : { vmid };
  const example = type === 'lxc' ? '103' : '200';
  return defineCommand<PlainOptions>({
    name: `${noun} ${verb}`,
    summary: `${row.order} a ${type === 'lxc' ? 'container' : 'VM'} ${typeof row.summary === 'string' ? row.summary : row.summary[type]}`,
    examples: [`${noun} ${verb} ${example}`, ...(patient ? [`${noun} ${verb} ${example} timeout:2m`] : [])],
    options,
    positional: ['vmid'],
    aliases: [`${type === 'lxc' ? 'pct' : 'qm'} ${verb} {vmid}`],
    action: `${noun}.${verb}`,
    privileges: power,
    risk: row.risk,
    version: 1,
    plan(values, context) {
      const given = (values as { readonly timeout?: number }).timeout;
      return planPower(type, verb, values.vmid, given ?? DEFAULT_SECONDS[type], context);
    },
    preview: (plan) => preview(plan, row),
    result: (plan, run) => resultCard(`${label(type, plan)} ${row.result} on ${plan.target.node}`, run),
  });
}

async function planPower(
  type: GuestType,
  verb: Verb,
  wanted: string,
  seconds: number,
  context: PlanContext,
): Promise<PlanBody> {
  const { reader } = context;
  const row = VERBS[verb];
  const guest = await asItIs(await reader.findGuest(wanted, type), context);
  const what = `${guestLabel(guest)} was not ${row.done}`;
  await reachable(guest, context, what);
  const service = await haServiceOf(context, guest);
  // Missing disks may be why HA gave up on it, and then they are what to mend.
  if (verb === 'start' && service?.crmState === 'error')
    await hasItsDisks(await reader.guestDetail(guest), context, what);
  refuseWrongState(guest, verb, service, what);
  return {
    refusal: what,
    target: guestTarget(guest),
    title: `${row.order} ${guestLabel(guest)} on ${guest.node}`,
    intent: { node: guest.node, seconds: verb === 'shutdown' || verb === 'reboot' ? seconds : null },
    guards: [{ code: `guest:${row.needs}`, says: `it is ${row.needs}` }],
    observations: [
      { label: 'State', value: `${guest.status}${guest.uptime ? ` for ${span(guest.uptime)}` : ''}` },
      { label: 'HA', value: service ? `${service.state ?? service.crmState ?? 'queued'}` : 'no' },
    ],
    risks: risksOf(verb, service),
    steps: [row.step(guest, seconds)],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

/** The list is up to ten seconds old, and says nothing while a node's statistics hang. Its own node knows now. */
async function asItIs(guest: Guest, { reader }: PlanContext): Promise<Guest> {
  const detail = await attempt(() => reader.guestDetail(guest));
  if ('failed' in detail) return guest;
  const { status, uptime, lock } = detail.value;
  return { ...guest, status, uptime, lock };
}

function refuseWrongState(guest: Guest, verb: Verb, service: HaService | undefined, what: string): void {
  if (guest.status === 'unknown') {
    fail('unavailable', { what, why: `${guest.node} does not report whether it runs`, next: 'try again in a minute' });
  }
  const running = guest.status !== 'stopped';
  const paused = guest.status === 'paused';
  if (VERBS[verb].needs === 'stopped' && running) {
    fail('conflict', {
      what,
      why: `It is already ${guest.status}`,
      next: paused ? 'resume it in Proxmox' : 'nothing to do',
    });
  }
  // Proxmox refuses both: it could not hear the order (qemu-server 9.2, source).
  if (paused && (verb === 'shutdown' || verb === 'reboot')) {
    fail('conflict', {
      what,
      why: 'It is paused, and cannot shut down by itself',
      next: `resume it in Proxmox first, or force it off: {root}${NOUN[guest.type]} stop vmid:${guest.vmid}`,
    });
  }
  if (VERBS[verb].needs === 'running' && !running) {
    fail('conflict', {
      what,
      why: 'It is already stopped',
      next: verb === 'reboot' ? 'start it instead' : 'nothing to do',
    });
  }
  if (service && (service.crmState === 'error' || service.state === 'error')) inError(guest, verb, service, what);
}

/**
 * HA ignores every command for a service in error until it was disabled once, and shuts it down then. The state tells
 * nothing of the guest: after a stop that failed it still runs (pve-ha-manager 5, source).
 */
function inError({ node, status, type, vmid }: Guest, verb: Verb, { sid }: HaService, what: string): never {
  const tool = type === 'lxc' ? 'pct' : 'qm';
  const next = {
    start: `find the cause, then on ${node}: ha-manager set ${sid} --state disabled, and then --state started`,
    shutdown: `on ${node}: ha-manager set ${sid} --state disabled, and HA shuts it down`,
    stop: `on ${node}: ha-manager set ${sid} --state ignored, then ${tool} stop ${vmid}`,
    reboot: `on ${node}: ha-manager set ${sid} --state disabled, and when it is off --state started`,
  }[verb];
  return fail('conflict', {
    what,
    why: `It is ${status}, but HA gave up on it (state "error") and ignores every command`,
    next,
  });
}

function risksOf(verb: Verb, service: HaService | undefined): readonly Risk[] {
  return service && verb !== 'start' ? [{ code: 'ha-managed', says: VERBS[verb].ha }] : [];
}

function preview(plan: Plan, row: VerbRow): Card {
  const seconds = typeof plan.intent['seconds'] === 'number' ? plan.intent['seconds'] : 0;
  const managed = plan.observations.some((fact) => fact.label === 'HA' && fact.value !== 'no');
  const type = plan.command.startsWith('vm ') ? 'qemu' : 'lxc';
  return previewCard(plan, [
    row.effect(seconds, type, managed),
    ...(row.risk === 'routine' && managed ? [row.ha] : []),
  ]);
}

function label(type: GuestType, plan: Plan): string {
  return guestLabel({ type, vmid: Number(plan.target.id), name: plan.target.name });
}
