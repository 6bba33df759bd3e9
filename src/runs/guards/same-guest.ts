import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { type ChangedGuest, type GuestChange, isGuestChange } from '../../core/changes/change.ts';
import { changesOfStep } from '../../core/changes/step-changes.ts';
import type { Clock } from '../../core/clock.ts';
import type { CurrentGuest, GuestLookup } from '../../core/cluster/guest-lookup.ts';
import { Failed, unlessFailed } from '../../core/failure.ts';
import { operationOf } from '../../core/operations/index.ts';
import { guestLock } from '../../core/plans/lock-names.ts';
import { fillPlaceholders, isNodeCall, isRecordWrite, type PlannedStep, RUN_MARKER } from '../../core/plans/plan.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { hasMarker } from '../../core/pve/guest-config.ts';
import { hasSameIdentity } from '../../core/pve/guest-identity.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';
import type { RunnerParts } from '../runner-hooks.ts';
import { changedSettings, settingsChangeOf } from '../undo/pending-settings.ts';

/** A guest whose node does not answer is read again after each of these pauses. */
const RETRY_PAUSES_MS = [1000, 5000] as const;

/** One change of a step, with its guest as the plan knew it. */
interface CheckedChange {
  readonly change: GuestChange;
  readonly guest: ChangedGuest;
}

/**
 * A drain takes hours, and people work in Proxmox meanwhile. So before each call a run checks whether the number still
 * belongs to the guest that was approved, and whether that guest is as the step expects it.
 */
export class SameGuestCheck {
  readonly #request: RequestRecord;
  readonly #guestLookup: GuestLookup;
  readonly #clock: Clock;
  readonly #store: RunnerParts['store'];
  readonly #signal: AbortSignal;
  /** The changes of each step. Plans of earlier versions name no guests, so their runs go on without these checks. */
  readonly #changes: readonly (readonly GuestChange[])[];
  /** Each guest, by vmid, as it was before the latest step that changes it. */
  readonly #before = new Map<number, CurrentGuest>();
  readonly #startsBeforeReboot = new Set<string>();

  constructor(request: RequestRecord, guestLookup: GuestLookup, { clock, store }: RunnerParts, signal: AbortSignal) {
    this.#request = request;
    const { guests, steps } = request.plan;
    this.#changes = guests ? steps.map(changesToCheck) : [];
    this.#guestLookup = guestLookup;
    this.#clock = clock;
    this.#store = store;
    this.#signal = signal;
  }

  /** Says why step `n` may not begin, if so. */
  objectionToStep(n: number): Promise<string | undefined> {
    return this.#firstObjection(n, async (checked) => {
      const { change, guest } = checked;
      const found = await this.#withRetries(() => this.#readGuest(n, guest));
      if (!found && removesSomething(change)) return undefined;
      if (!found) return `${guestLabel(guest)} does not exist any more`;
      const objection = (await this.#whyAnotherGuest(found, guest, n)) ?? this.#whyUnexpectedState(found, checked, n);
      this.#before.set(guest.vmid, found);
      return objection;
    });
  }

  /** Says why step `n` may not be sent again or undone. The step may have changed the state, so only identity counts. */
  objectionToRepeatOrUndo(n: number): Promise<string | undefined> {
    return this.#firstObjection(n, async ({ guest }) => {
      // Whatever removes a guest that this run has made checks its marker by itself.
      if (guest.isNew) return undefined;
      const found = await this.#tryReadGuest(n, guest);
      return found && this.#whyAnotherGuest(found, guest, n + 1);
    });
  }

  /** Describes what step `n` has done to running guests although it failed, in lines for its card. */
  async interruptions(n: number, startedAt: number): Promise<readonly string[]> {
    const lines = await mapWithLimit(this.#checkedChanges(n), async ({ change, guest }) => {
      const before = this.#before.get(guest.vmid);
      const wasRunning = before ? before.status === 'running' : impliesRunning(change);
      if (!wasRunning || !mayInterrupt(change)) return [];
      const found = await this.#tryReadGuest(n, guest);
      if (!found || found.status === 'unknown' || (await this.#whyAnotherGuest(found, guest, n + 1))) return [];
      if (found.status === 'stopped') return describeGuestDown(found, change);
      if (!wasRestarted(found, before, this.#clock.now() - startedAt)) return [];
      return [`${guestLabel(guest)} was interrupted: it was shut down, and runs again on ${found.node}.`];
    });
    return lines.flat();
  }

  /** Resolves undefined if the guest of step `n` is gone or cannot be read. */
  async readGuestOfStep(n: number): Promise<CurrentGuest | undefined> {
    const [checked] = this.#checkedChanges(n);
    return checked && this.#tryReadGuest(n, checked.guest);
  }

  /** Clocks are compared with some slack, so a start just before a reboot could pass for one after it. */
  async noteStartBeforeReboot(n: number): Promise<void> {
    const upid = await this.#readLastStart(n, this.#clock.now() - toMs(MINUTE));
    if (upid !== undefined) this.#startsBeforeReboot.add(upid);
  }

  /** Whether the guest of step `n` is known to have started since the reboot, and to be off again. */
  async hasStoppedAgain(n: number, rebootedAt: number): Promise<boolean> {
    const upid = await this.#readLastStart(n, rebootedAt);
    if (upid === undefined || this.#startsBeforeReboot.has(upid)) return false;
    return (await this.readGuestOfStep(n))?.status === 'stopped';
  }

  async #readLastStart(n: number, since: number): Promise<string | undefined> {
    const [checked] = this.#checkedChanges(n);
    return checked && unlessFailed(() => this.#guestLookup.lastStart(checked.guest, since));
  }

  /** Resolves the node that has the guest of step `n`: null if the guest is gone, and undefined if that is unknown. */
  async locateGuestOfStep(n: number): Promise<string | null | undefined> {
    const [checked] = this.#checkedChanges(n);
    return checked && unlessFailed(async () => (await this.#readGuest(n, checked.guest))?.node ?? null);
  }

  /** Picks the changes of step `n` whose guest can and must be checked. */
  #checkedChanges(n: number): readonly CheckedChange[] {
    const { cluster, guests = [] } = this.#request.plan;
    const recoveries = this.#changes.flat().filter(({ kind }) => kind === 'recover');
    const laterCreations = this.#changes.slice(n + 1).flatMap((later) => later.filter(({ kind }) => kind === 'create'));
    const checked: CheckedChange[] = [];
    for (const change of this.#changes[n] ?? []) {
      // The replication job of a destroyed guest is disabled before that guest is back.
      if (laterCreations.some(({ vmid }) => vmid === change.vmid)) continue;
      if ((change.cluster ?? cluster) !== cluster || !needsCheck(change)) continue;
      const guest = guests.find((planned) => planned.vmid === change.vmid && planned.cluster === cluster);
      if (!guest) continue;
      // For a guest on a node that is off there is nothing to compare, and nobody to ask.
      const isUnreachable = guest.protected === 'unknown' || recoveries.some(({ vmid }) => vmid === change.vmid);
      if (!isUnreachable) checked.push({ change, guest });
    }
    return checked;
  }

  /** Once a recovery has taken the guest, even an undo could harm: a replication that is enabled again deletes newer data. */
  async #whyOvertaken(n: number): Promise<string | undefined> {
    const { cluster, id, plan } = this.#request;
    const lostLocks = await this.#store.lostLocks(id);
    if (lostLocks.length === 0) return undefined;
    const step = plan.steps[n];
    if (!step) throw new Error(`the plan of run ${id} has no step ${n}`);
    const overtaken = guestChanges(step).find((change) =>
      lostLocks.includes(guestLock(change.cluster ?? cluster, change.vmid)),
    );
    if (!overtaken) return undefined;
    // The run of a script also loses its guest to a forced stop or a start.
    if (plan.steps.some(({ call }) => isNodeCall(call) && call.verb === 'script.run'))
      return `another run has taken over guest ${overtaken.vmid}`;
    return `the node of guest ${overtaken.vmid} failed, and its recovery has taken over`;
  }

  async #firstObjection(n: number, findObjection: (checked: CheckedChange) => Promise<string | undefined>) {
    const overtaken = await this.#whyOvertaken(n);
    if (overtaken !== undefined) return overtaken;
    const objections = await mapWithLimit(this.#checkedChanges(n), (checked) =>
      findObjection(checked).catch((error: unknown) => {
        if (!(error instanceof Failed)) throw error;
        return `${guestLabel(checked.guest)} could not be checked first: ${error.why}`;
      }),
    );
    return objections.find((why) => why !== undefined);
  }

  #readGuest(n: number, { node, type, vmid }: ChangedGuest): Promise<CurrentGuest | undefined> {
    return this.#guestLookup.find({ node: this.#expectedNode(n, vmid) ?? node, type, vmid });
  }

  /** The node on which step `n` expects the guest. Steps of HA and of jobs expect none: they work wherever it is. */
  #expectedNode(n: number, vmid: number): string | undefined {
    const probe = this.#request.plan.steps[n]?.probe;
    return probe && 'vmid' in probe && probe.vmid === vmid ? probe.node : undefined;
  }

  async #withRetries<T>(read: () => Promise<T>): Promise<T> {
    for (const pauseMs of RETRY_PAUSES_MS) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof Failed) || this.#signal.aborted) throw error;
        await this.#clock.wait(pauseMs, this.#signal);
      }
    }
    return read();
  }

  /** Resolves undefined for a guest that cannot be read, as for one that is gone. */
  #tryReadGuest(n: number, guest: ChangedGuest): Promise<CurrentGuest | undefined> {
    return unlessFailed(() => this.#readGuest(n, guest));
  }

  /** The first `stepsSent` steps of this run may themselves have changed the name or the MAC address of the guest. */
  async #whyAnotherGuest(found: CurrentGuest, guest: ChangedGuest, stepsSent: number): Promise<string | undefined> {
    const { id, createdAt } = this.#request;
    const isAnother = `another guest now has this number: ${guest.vmid} is no longer the ${guest.name} that was approved`;
    if (found.type !== guest.type) return isAnother;
    if (guest.isNew) {
      const marker = fillPlaceholders(RUN_MARKER, { run: id });
      return hasMarker(found.description, marker) ? undefined : isAnother;
    }
    // A kept config brings its own identity, name and network cards. The node has checked that it is this guest's.
    if (this.#request.plan.steps.slice(0, stepsSent).some((step) => swapsConfigOf(step, guest.vmid))) return undefined;
    const isSame = hasSameIdentity(found, guest);
    if (isSame === false) return isAnother;
    // The probe of a destroy goes by the MAC address, and would take a guest with another one for gone.
    if (isSame && !this.#changes.flat().some(({ kind }) => kind === 'destroy')) return undefined;
    const earlierChanges = this.#changes.slice(0, stepsSent).flat();
    const ownChanges = earlierChanges.filter(({ vmid }) => vmid === guest.vmid);
    // After these, the name and the network card come from a backup or a snapshot.
    if (ownChanges.some(({ kind }) => kind === 'replace' || kind === 'rollback')) return undefined;
    const keysSet = ownChanges
      .filter((change) => change.kind === 'configure')
      .flatMap(({ values }) => Object.keys(values));
    if (found.identity !== guest.identity && !keysSet.some((key) => key.startsWith('net'))) return isAnother;
    // A container without a network card has no MAC address by which to know it.
    if (guest.identity === undefined && (await this.#guestLookup.wasDestroyed(guest, createdAt))) return isAnother;
    const isRenamed = guest.name !== '' && found.name !== '' && found.name !== guest.name;
    if (!isRenamed || keysSet.includes('hostname') || keysSet.includes('name')) return undefined;
    return `${guestLabel(guest)} has another name now, so it may not be the guest that was approved`;
  }

  #whyUnexpectedState(found: CurrentGuest, { change, guest }: CheckedChange, n: number): string | undefined {
    const label = guestLabel(guest);
    const node = this.#expectedNode(n, guest.vmid) ?? found.node;
    const hasArrived = change.kind === 'move' && change.target === found.node;
    if (hasArrived) return undefined;
    if (found.node !== node) return `${label} is on ${found.node} now, and no longer on ${node}`;
    const { members, steps } = this.#request.plan;
    // The later guests of a joint plan are not locked until their turn, and the step would write over the newer value.
    const setting = members && steps[n] && settingsChangeOf(steps[n]);
    const newer = setting && changedSettings(setting, found.settings).find(({ isWanted }) => !isWanted);
    if (newer) return `somebody has changed the setting ${newer.key} of ${label} since this run began`;
    const probe = steps[n]?.probe;
    const objection = probe && operationOf(probe).guard?.(probe, found, this.#before.get(guest.vmid));
    return objection && `${label} ${objection}`;
  }
}

/** What the call itself changes, without what Proxmox then does by itself. */
const guestChanges = ({ call, probe }: PlannedStep): readonly GuestChange[] =>
  changesOfStep({ call, probe }).filter(isGuestChange);

function changesToCheck(step: PlannedStep): readonly GuestChange[] {
  // A step that only writes a record of the bot does not touch the guest.
  return isRecordWrite(step.call) ? [] : guestChanges(step);
}

function swapsConfigOf({ call }: PlannedStep, vmid: number): boolean {
  if (!isNodeCall(call) || call.verb !== 'guest.return') return false;
  return 'aside' in call.args && call.args['vmid'] === vmid;
}

function needsCheck(change: GuestChange): boolean {
  // Proxmox refuses a number that is taken.
  if (change.kind === 'create') return false;
  // The node program compares the MAC address itself, and ending access must not wait for the API.
  if (change.kind === 'access') return false;
  // A node takes down whichever guests it has.
  return !(change.kind === 'stop' && change.how === 'with-node');
}

/** A step that removes something may go ahead although its guest is gone. */
const removesSomething = (change: GuestChange): boolean =>
  change.kind === 'destroy' || ((change.kind === 'replication' || change.kind === 'ha') && change.how === 'remove');

const mayInterrupt = ({ kind }: GuestChange): boolean => ['move', 'stop', 'rollback', 'back-up'].includes(kind);

/** After a restart of the bot only the plan shows that a guest ran before its step. */
const impliesRunning = (change: GuestChange): boolean =>
  change.kind === 'stop' || (change.kind === 'move' && change.running);

function wasRestarted(found: CurrentGuest, before: CurrentGuest | undefined, stepMs: number): boolean {
  // A VM that is migrated live has another process on the other node.
  if (found.type === 'qemu' && before !== undefined && before.node !== found.node) return false;
  if (before?.pid !== undefined && found.pid !== undefined) return before.pid !== found.pid;
  return found.uptime !== undefined && toMs(found.uptime) < stepMs;
}

function describeGuestDown(found: CurrentGuest, change: GuestChange): readonly string[] {
  if (change.kind === 'stop' && change.how !== 'reboot') return [];
  const down = `${guestLabel(found)} is down on ${found.node}: it ran before, and does not run now.`;
  // A guest that is half rolled back must not be started.
  if (change.kind === 'rollback') return [down];
  const [noun, tool] = found.type === 'lxc' ? ['ct', 'pct'] : ['vm', 'qm'];
  const start = `{root}${noun} start vmid:${found.vmid}`;
  if (found.lock === undefined) return [down, `Next: ${start}`];
  return [down, `Next: it is locked (${found.lock}). On ${found.node}: ${tool} unlock ${found.vmid}, then ${start}`];
}
