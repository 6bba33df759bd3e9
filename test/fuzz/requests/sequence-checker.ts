import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { ExpectedChange } from './expected-changes.ts';

const INTERRUPTING_TASK = /^(vz|qm?)(start|stop|shutdown|reboot|migrate)$/;
const ONCE = ['reboot', 'migrate', 'backup', 'snapshot', 'replication.create', 'create', 'ct.mount'];

/** Effects name a guest as `103`, `103-0`, `103/before` or `ct:103`. */
const vmidIn = (id: string): number => Number(/^(?:ct:|vm:)?(\d{3,})\b/.exec(id)?.[1]);

/** Watches in the simulator what one request does to its guests. It reads neither the plan nor the journal. */
export class SequenceChecker {
  readonly #simulator: Simulator;
  readonly #expected: ExpectedChange;
  readonly #since: { readonly calls: number; readonly effects: number };
  readonly #wereRunning: readonly number[];
  readonly #leave: () => void;
  /** The guests on which the bot has begun, in that order. */
  readonly #begun = new Set<number>();
  readonly #excused = new Set<number>();
  readonly #broken: string[] = [];

  constructor(simulator: Simulator, expected: ExpectedChange) {
    const { effects, requests, tasks, world } = simulator;
    this.#simulator = simulator;
    this.#expected = expected;
    this.#since = { calls: requests.length, effects: effects.all.length };
    this.#wereRunning = expected.vmids.filter((vmid) => world.guest(vmid)?.running);
    const [{ add }, { start }] = [effects, tasks];
    effects.add = (effect) => {
      add.call(effects, effect);
      this.#look();
    };
    tasks.start = (...given) => {
      this.#look();
      return start.apply(tasks, given);
    };
    this.#leave = () => {
      effects.add = add;
      tasks.start = start;
    };
  }

  /** A colleague or a failed node has changed these guests, so their state says nothing about the bot. */
  excuse(vmids: readonly number[] = this.#expected.vmids): void {
    for (const vmid of vmids) this.#excused.add(vmid);
  }

  get begun(): readonly number[] {
    return [...this.#begun];
  }

  get notBegun(): readonly number[] {
    return this.#expected.vmids.filter((vmid) => !this.#begun.has(vmid));
  }

  /** Ends the watch, and returns the broken invariants. `result` is the last card of a request that began to run. */
  end(result?: string): readonly string[] {
    this.#look();
    this.#leave();
    const once = this.#effects().filter(({ kind }) => ONCE.includes(kind));
    const undone = this.begun.slice(0, -1).filter((vmid) => this.#lacksChange(vmid));
    return [
      ...this.#broken,
      ...undone.map((vmid) => `${vmid} was finished, and lacks its change at the end`),
      ...[...Map.groupBy(once, ({ kind, id }) => `${kind} of ${vmidIn(id)}`)]
        .filter(([, same]) => same.length > 1)
        .map(([what, same]) => `${what} was done ${same.length} times`),
      ...(result === undefined ? [] : this.#untrue(result).map((fault) => `${fault}:\n${result}`)),
    ];
  }

  #effects() {
    return this.#simulator.effects.all.slice(this.#since.effects).filter(({ by }) => by.startsWith('bascule'));
  }

  #lacksChange(vmid: number): boolean {
    const guest = this.#simulator.world.guest(vmid);
    return !this.#excused.has(vmid) && !(guest && this.#expected.isMet(guest));
  }

  #isDown(vmid: number): boolean {
    const { nodes, tasks, world } = this.#simulator;
    if (this.#excused.has(vmid)) return false;
    const shouldRun = this.#wereRunning.includes(vmid) && !this.#expected.text.startsWith('shutdown');
    if (shouldRun && !world.guest(vmid)?.running) return true;
    return nodes
      .flatMap((node) => tasks.of(node))
      .some(({ id, status, type }) => id === `${vmid}` && status === 'running' && INTERRUPTING_TASK.test(type));
  }

  /** When the bot turns to another guest, all before it must have their change, and run again. */
  #look(): void {
    const calls = this.#simulator.requests.slice(this.#since.calls).filter(({ method }) => method !== 'GET');
    const ids = [
      ...calls.map(({ params, path }) => /\/(?:lxc|qemu)\/(\d+)/.exec(path)?.[1] ?? params['vmid'] ?? params['id']),
      ...this.#effects().map(({ id }) => id),
    ];
    for (const vmid of ids.map((id) => vmidIn(id ?? ''))) {
      if (!vmid || this.#begun.has(vmid)) continue;
      if (!this.#expected.vmids.includes(vmid))
        this.#broken.push(`${vmid} was not among the guests when the plan was made`);
      for (const earlier of this.#begun) {
        if (this.#lacksChange(earlier)) this.#broken.push(`${vmid} was begun, although ${earlier} lacks its change`);
        if (this.#isDown(earlier)) this.#broken.push(`${vmid} was begun while ${earlier} was down`);
      }
      this.#begun.add(vmid);
    }
  }

  /** Reads only the marks and numbers of the card. */
  #untrue(result: string): readonly string[] {
    return this.#expected.vmids.flatMap((vmid) => {
      const has = (mark: string, text = result) => new RegExp(`^(${mark}).*\\b${vmid}\\b`, 'm').test(text);
      const isBegun = this.#begun.has(vmid);
      // On the card of a single guest, and in the details below the buttons, a mark stands for a step.
      const marksGuests = this.#expected.vmids.length > 1;
      const isTicked = marksGuests && has('✓', result.split('\n[')[0]);
      if (this.#lacksChange(vmid) && (isTicked || (result.startsWith('✅') && (isBegun || !has('')))))
        return [`${vmid} lacks its change, but is shown as done`];
      if (isBegun && vmid !== this.begun.at(-1) && !has('✓|⚠|Done')) return [`${vmid} is done, but not shown so`];
      if (isBegun && marksGuests && has('Not begun')) return [`${vmid} was begun, but is not shown so`];
      return has('') ? [] : [`the result leaves out ${vmid}`];
    });
  }
}
