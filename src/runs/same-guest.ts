import { type ChangedGuest, type GuestChange, isGuestChange } from '../core/changes/change.ts';
import { changesOfStep } from '../core/changes/of-step.ts';
import type { Clock } from '../core/clock.ts';
import { Failed } from '../core/failure.ts';
import type { GuestLookout, GuestNow } from '../core/guest-now.ts';
import { fillHoles, isKeepRecord, MARKER, type PlannedStep } from '../core/plan.ts';
import { hasMarker } from '../core/pve/guest-config.ts';
import { guestLabel } from '../core/pve/operations.ts';
import type { RequestRecord } from '../core/request.ts';
import { fewAtOnce } from '../core/slices.ts';
import type { RunnerParts } from './parts.ts';

/** Pauses before a guest that does not answer is asked about again, milliseconds. */
const AGAIN = [1000, 5000] as const;

/** One change of a step, with its guest as the plan knew it. */
interface Touch {
  readonly change: GuestChange;
  readonly guest: ChangedGuest;
}

/**
 * A drain takes hours, and people work in Proxmox meanwhile. So before each call a run looks whether the number still
 * belongs to the guest that was approved, and whether that guest is as the step expects it.
 */
export class SameGuest {
  readonly #request: RequestRecord;
  readonly #lookout: GuestLookout;
  readonly #clock: Clock;
  readonly #store: RunnerParts['store'];
  readonly #signal: AbortSignal;
  /** By step. Plans of earlier versions name no guests, and their runs go on as they would have. */
  readonly #changes: readonly (readonly GuestChange[])[];
  /** By vmid, as it was before the latest step that changes it. */
  readonly #before = new Map<number, GuestNow>();

  constructor(request: RequestRecord, lookout: GuestLookout, { clock, store }: RunnerParts, signal: AbortSignal) {
    this.#request = request;
    const { guests, steps } = request.plan;
    this.#changes = guests ? steps.map((step) => (isKeepRecord(step.call) ? [] : guestChanges(step))) : [];
    this.#lookout = lookout;
    this.#clock = clock;
    this.#store = store;
    this.#signal = signal;
  }

  /** Why step `n` may not begin. */
  againstStep(n: number): Promise<string | undefined> {
    return this.#firstObjection(n, async (touch) => {
      const { change, guest } = touch;
      const found = await this.#patiently(() => this.#now(n, guest));
      if (!found) return endsSomething(change) ? undefined : `${guestLabel(guest)} does not exist any more`;
      const objection = (await this.#stranger(found, guest, n)) ?? this.#otherState(found, touch, n);
      this.#before.set(guest.vmid, found);
      return objection;
    });
  }

  /** Why step `n` may not be sent again or undone. It may have changed the state itself, so only the guest counts. */
  againstMore(n: number): Promise<string | undefined> {
    return this.#firstObjection(n, async ({ guest }) => {
      // Whatever removes a guest of the run's own making looks at its mark by itself.
      const found = guest.isNew ? undefined : await this.#unlessSilent(n, guest);
      return found && this.#stranger(found, guest, n + 1);
    });
  }

  /** What step `n` has done to running guests although it failed, in lines for its card. */
  async interruptions(n: number, startedAt: number): Promise<readonly string[]> {
    const lines = await fewAtOnce(this.#touches(n), async ({ change, guest }) => {
      const before = this.#before.get(guest.vmid);
      const ran = before ? before.status === 'running' : needsItRunning(change);
      if (!ran || !mayInterrupt(change)) return [];
      const found = await this.#unlessSilent(n, guest);
      if (!found || found.status === 'unknown' || (await this.#stranger(found, guest, n + 1))) return [];
      if (found.status === 'stopped') return downLines(found, change);
      if (!wasRestarted(found, before, this.#clock.now() - startedAt)) return [];
      return [`${guestLabel(guest)} was interrupted: it was shut down, and runs again on ${found.node}.`];
    });
    return lines.flat();
  }

  #touches(n: number): readonly Touch[] {
    const { cluster, guests = [] } = this.#request.plan;
    const recovered = this.#changes.flat().filter(({ kind }) => kind === 'recover');
    const toCome = this.#changes.slice(n + 1).flatMap((later) => later.filter(({ kind }) => kind === 'create'));
    return (this.#changes[n] ?? []).flatMap((change) => {
      // The replication job of a destroyed guest is disabled before that guest is back.
      if (toCome.some(({ vmid }) => vmid === change.vmid)) return [];
      const guest = guests.find((one) => one.vmid === change.vmid && one.cluster === (change.cluster ?? cluster));
      // Of a guest on a node that is off there is nothing to compare, and nobody to ask.
      const isOut = guest?.protected === 'unknown' || recovered.some(({ vmid }) => vmid === change.vmid);
      return guest?.cluster === cluster && !isOut && needsLook(change) ? [{ change, guest }] : [];
    });
  }

  /** A recovery has taken the guest. Even an undo could harm now: a replication that is enabled again deletes newer data. */
  async #overtaken(n: number): Promise<string | undefined> {
    const { cluster, id, plan } = this.#request;
    const lost = await this.#store.lostLocks(id);
    const changes = lost.length > 0 ? guestChanges(plan.steps[n]!) : [];
    const change = changes.find((one) => lost.includes(`guest/${one.cluster ?? cluster}/${one.vmid}`));
    return change && `the node of guest ${change.vmid} failed, and its recovery has taken over`;
  }

  async #firstObjection(n: number, object: (touch: Touch) => Promise<string | undefined>) {
    const overtaken = await this.#overtaken(n);
    if (overtaken !== undefined) return overtaken;
    const objections = await fewAtOnce(this.#touches(n), (touch) =>
      object(touch).catch((error: unknown) => {
        if (!(error instanceof Failed)) throw error;
        return `${guestLabel(touch.guest)} could not be checked first: ${error.failure.why}`;
      }),
    );
    return objections.find((why) => why !== undefined);
  }

  #now(n: number, { node, type, vmid }: ChangedGuest): Promise<GuestNow | undefined> {
    return this.#lookout.now({ node: this.#nodeOf(n, vmid) ?? node, type, vmid });
  }

  /** The node that step `n` takes a guest to be on. Steps of HA and of jobs work wherever it is. */
  #nodeOf(n: number, vmid: number): string | undefined {
    const probe = this.#request.plan.steps[n]?.probe;
    return probe && 'vmid' in probe && probe.vmid === vmid ? probe.node : undefined;
  }

  async #patiently<T>(ask: () => Promise<T>): Promise<T> {
    for (const pause of AGAIN) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof Failed) || this.#signal.aborted) throw error;
        await this.#clock.wait(pause, this.#signal);
      }
    }
    return ask();
  }

  async #unlessSilent(n: number, guest: ChangedGuest): Promise<GuestNow | undefined> {
    try {
      return await this.#now(n, guest);
    } catch (error) {
      if (error instanceof Failed) return undefined;
      throw error;
    }
  }

  /** `steps`: how many of the run's steps may have changed what the guest is known by. */
  async #stranger(found: GuestNow, guest: ChangedGuest, steps: number): Promise<string | undefined> {
    const { id, createdAt } = this.#request;
    const other = `another guest now has this number: ${guest.vmid} is no longer the ${guest.name} that was approved`;
    if (found.type !== guest.type) return other;
    if (guest.isNew) return hasMarker(found.description, fillHoles(MARKER, { run: id })) ? undefined : other;
    const own = this.#changes
      .slice(0, steps)
      .flat()
      .filter(({ vmid }) => vmid === guest.vmid);
    // Name and network card then come from a backup or a snapshot.
    if (own.some(({ kind }) => kind === 'replace' || kind === 'rollback')) return undefined;
    const set = own.flatMap((change) => (change.kind === 'configure' ? Object.keys(change.values) : []));
    if (found.identity !== guest.identity && !set.some((key) => key.startsWith('net'))) return other;
    // A container without a network card has nothing else to know it by.
    if (guest.identity === undefined && (await this.#lookout.wasDestroyed(guest, createdAt))) return other;
    const isRenamed = guest.name !== '' && found.name !== '' && found.name !== guest.name;
    if (!isRenamed || set.includes('hostname') || set.includes('name')) return undefined;
    return `${guestLabel(guest)} has another name now, so it may not be the guest that was approved`;
  }

  /** A guest that was stopped meanwhile is no objection to a move: it moves, and stays off. */
  #otherState(found: GuestNow, { change, guest }: Touch, n: number): string | undefined {
    const label = guestLabel(guest);
    const node = this.#nodeOf(n, guest.vmid) ?? found.node;
    const hasArrived = change.kind === 'move' && change.target === found.node;
    if (hasArrived) return undefined;
    if (found.node !== node) return `${label} is on ${found.node} now, and no longer on ${node}`;
    if (found.status === 'stopped') return undefined;
    const wasOff = change.kind === 'move' ? !change.running : this.#before.get(guest.vmid)?.status === 'stopped';
    const wouldStopIt = change.kind === 'move' || change.kind === 'rollback';
    return wasOff && wouldStopIt ? `${label} was started meanwhile, and nobody approved interrupting it` : undefined;
  }
}

/** What the call itself changes, without what Proxmox then does by itself. */
const guestChanges = ({ call, probe }: PlannedStep): readonly GuestChange[] =>
  changesOfStep({ call, probe }).filter(isGuestChange);

function needsLook(change: GuestChange): boolean {
  // Proxmox refuses a number that is taken.
  if (change.kind === 'create') return false;
  // The node program compares the MAC address itself, and ending access must not wait for the API.
  if (change.kind === 'access') return false;
  // A node takes down whichever guests it has.
  return !(change.kind === 'stop' && change.how === 'with-node');
}

/** Such a step has nothing against a guest that is gone. */
const endsSomething = (change: GuestChange): boolean =>
  change.kind === 'destroy' || ((change.kind === 'replication' || change.kind === 'ha') && change.how === 'remove');

const mayInterrupt = ({ kind }: GuestChange): boolean => ['move', 'stop', 'rollback', 'back-up'].includes(kind);

/** After a restart of the bot only the plan tells that a guest ran before its step. */
const needsItRunning = (change: GuestChange): boolean =>
  change.kind === 'stop' || (change.kind === 'move' && change.running);

function wasRestarted(found: GuestNow, before: GuestNow | undefined, stepMs: number): boolean {
  // A VM that moves alive has another process on the other node.
  if (found.type === 'qemu' && before !== undefined && before.node !== found.node) return false;
  if (before?.pid !== undefined && found.pid !== undefined) return before.pid !== found.pid;
  return found.uptime !== undefined && found.uptime * 1000 < stepMs;
}

function downLines(found: GuestNow, change: GuestChange): readonly string[] {
  if (change.kind === 'stop' && change.how !== 'reboot') return [];
  const down = `${guestLabel(found)} is DOWN on ${found.node}: it ran before, and does not run now.`;
  // Half rolled back, it must not be started.
  if (change.kind === 'rollback') return [down];
  const [noun, tool] = found.type === 'lxc' ? ['ct', 'pct'] : ['vm', 'qm'];
  const start = `{root}${noun} start vmid:${found.vmid}`;
  if (found.lock === undefined) return [down, `Next: ${start}`];
  return [down, `Next: it is locked (${found.lock}). On ${found.node}: ${tool} unlock ${found.vmid}, then ${start}`];
}
