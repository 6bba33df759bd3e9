import { MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import { isBookkeeping } from '../../core/changes/parts.ts';
import { changesOfStep } from '../../core/changes/step-changes.ts';
import type { Clock } from '../../core/clock.ts';
import type { ClusterConnection, Node } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import type { RunJournal } from '../steps/journal.ts';

const POLL_PAUSE_MS = 10_000;
/** An update of corosync takes a node out of the cluster for seconds. After this time HA's watchdog would reset it. */
const LOST_AFTER_MS = toMs(MINUTE);
/** The uptimes in the cluster's list are not all of the same moment. */
const UPTIME_TOLERANCE = MINUTE;

/** Watches during node maintenance for nodes that go away unplanned. For this run they stay lost, even if they return. */
export class LostNodes {
  readonly #request: RequestRecord;
  readonly #journal: RunJournal;
  readonly #connection: ClusterConnection;
  readonly #clock: Clock;
  /** The plan relies on these, or they were seen online. A node that was off from the start is not among them. */
  readonly #expected: Set<string>;
  readonly #uptimes = new Map<string, number>();
  /** Their uptime from before their planned reboot has been dropped. */
  readonly #rebooted = new Set<string>();
  readonly #missingSince = new Map<string, number>();
  readonly #reasons = new Map<string, string>();
  readonly #steps = new Map<PlannedStep, AbortController>();

  constructor(request: RequestRecord, journal: RunJournal, connection: ClusterConnection, clock: Clock) {
    this.#request = request;
    this.#journal = journal;
    this.#connection = connection;
    this.#clock = clock;
    this.#expected = new Set(request.plan.steps.flatMap((step) => [...nodesOfStep(step), ...nodesOfGate(step)]));
  }

  /** Unreachable, but not yet for long enough to count as lost. */
  get missing(): readonly string[] {
    return [...this.#missingSince.keys()].filter((node) => !this.#reasons.has(node));
  }

  /** Says which nodes were lost, if any. */
  get why(): string | undefined {
    return [...this.#reasons.values()].join('; ') || undefined;
  }

  /** Whether the step waits in vain. Work on other nodes does not, but HA may be sending its guests to the lost one. */
  #holdsUp(step: PlannedStep): boolean {
    if (this.#reasons.size === 0) return false;
    const awaited = step.settle?.probe;
    return (awaited !== undefined && 'arrive' in awaited) || nodesOfStep(step).some((node) => this.#reasons.has(node));
  }

  /** The signal is aborted, with the reason as text, once the step waits in vain. */
  signalFor(step: PlannedStep): AbortSignal {
    const controller = new AbortController();
    this.#steps.set(step, controller);
    if (this.#holdsUp(step)) controller.abort(this.why);
    return controller.signal;
  }

  /** Guests that went down with a healthy node are started again, whatever has happened to the others. */
  spares(n: number): boolean {
    const next = this.#request.plan.steps.slice(n).find((step) => !changesOfStep(step).every(isBookkeeping));
    return next?.probe.kind === 'guest-running' && next.probe.want && !this.#holdsUp(next);
  }

  async watchDuring(work: () => Promise<void>): Promise<void> {
    const ended = new AbortController();
    try {
      await Promise.race([work(), this.#watchUntil(ended.signal)]);
    } finally {
      ended.abort();
    }
  }

  async #watchUntil(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#clock.wait(POLL_PAUSE_MS, signal);
      if (signal.aborted) return;
      await this.poll();
    }
  }

  async poll(): Promise<void> {
    // A reboot may begin or end while the answer is on its way.
    const offBefore = this.#plannedOff();
    const nodes = await this.#readNodes();
    const plannedOff = [...offBefore, ...this.#plannedOff()];
    // A quick reboot fits between two polls.
    for (const { probe } of this.#powerOrders()) {
      if (!this.#rebooted.has(probe.node)) this.#uptimes.delete(probe.node);
      this.#rebooted.add(probe.node);
    }
    for (const node of nodes) {
      if (plannedOff.includes(node.name)) {
        this.#uptimes.set(node.name, 0);
        this.#missingSince.delete(node.name);
      } else if (node.online) this.#noteOnline(node);
      else if (this.#expected.has(node.name)) this.#noteMissing(node);
    }
    for (const [step, controller] of this.#steps) if (this.#holdsUp(step)) controller.abort(this.why);
  }

  /** A cluster that does not answer says nothing about its nodes. The steps and their checks meet that themselves. */
  async #readNodes(): Promise<readonly Node[]> {
    return (await unlessFailed(() => this.#connection.reader().nodes())) ?? [];
  }

  #noteMissing({ name, hastate }: Node): void {
    const since = this.#missingSince.get(name) ?? this.#clock.now();
    this.#missingSince.set(name, since);
    if (hastate === 'fence' || this.#clock.now() - since >= LOST_AFTER_MS)
      this.#reasons.set(name, `${name} is unreachable, which was not planned`);
  }

  /** The uptime also shows a crash that came and went between two polls, or while the bot was away. */
  #noteOnline({ name, uptime }: Node): void {
    const wasExpected = this.#expected.has(name);
    this.#expected.add(name);
    this.#missingSince.delete(name);
    if (!uptime) return;
    const least = this.#uptimes.get(name) ?? (wasExpected ? this.#secondsKnownUp(name) : 0);
    this.#uptimes.set(name, uptime);
    if (uptime < least - UPTIME_TOLERANCE || this.#reasons.has(name))
      this.#reasons.set(name, `${name} was away, which was not planned`);
  }

  #secondsKnownUp(node: string): number {
    const now = this.#clock.now();
    const reboot = this.#powerOrders().find(({ probe }) => probe.node === node);
    return toSeconds(now - (reboot?.row.endedAt ?? this.#request.startedAt ?? now));
  }

  #plannedOff(): readonly string[] {
    const open = this.#powerOrders().filter(({ probe, row }) => probe.want === 'off' || row.state !== 'done');
    return open.map(({ probe }) => probe.node);
  }

  #powerOrders() {
    return this.#request.plan.steps.flatMap(({ probe }, n) => {
      if (probe.kind !== 'node-power') return [];
      const row = this.#journal.row(n);
      return row && row.sent > 0 ? [{ probe, row }] : [];
    });
  }
}

function nodesOfStep({ call, probe }: PlannedStep): readonly string[] {
  const named = [call, probe, ...changesOfStep({ call, probe })].flatMap((one) => ('node' in one ? [one.node] : []));
  return probe.kind === 'guest-moved' ? [...named, probe.target] : named;
}

const nodesOfGate = ({ gate }: PlannedStep): readonly string[] =>
  (gate?.probes ?? []).flatMap((probe) => (probe.kind === 'cluster-settled' ? probe.nodes : []));
