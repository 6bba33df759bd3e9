import { toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { OffNode } from '../../core/plans/plan.ts';
import { type AnswerWait, findSignOfLife, type SignOfLife } from '../../core/pve/sign-of-life.ts';
import { within } from '../../core/waiting/within.ts';
import { nodesWithoutSsh } from '../nodes-without-ssh.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import { lastStepHasWaited } from './pauses.ts';

const SILENCE_MS = 2000;
export const MAY_RUN_TWICE = 'The recovered guests may run twice.\nNext: if they run on that node too, switch it off.';

/**
 * What a run knows of the node that it relies on being off. The next guests are down while that node is asked. So the run
 * soon goes on, and an answer counts at any time.
 */
export class FailedNode {
  readonly questions: Promise<undefined>[] = [];
  /** The node is cut off, but answers. */
  signOfLife: string | undefined;
  /** If another process began this run: the seconds for which nobody has looked after it. */
  unattendedSeconds: number | undefined;
  readonly nodes: NodeReader;
  readonly #context: RunContext;
  readonly #journal: RunJournal;
  readonly #connection: ClusterConnection;
  #isBack: string | undefined;

  constructor(context: RunContext, journal: RunJournal, connection: ClusterConnection) {
    const { parts, request } = context;
    this.#context = context;
    this.#journal = journal;
    this.#connection = connection;
    this.nodes = parts.ssh.get(request.cluster)?.reader ?? nodesWithoutSsh(request.cluster);
  }

  /** Says why nothing more may begin, once the node has answered in any way. */
  get whyStopped(): string | undefined {
    return this.signOfLife ? 'the failed node answers, so nothing more was begun' : this.#isBack;
  }

  /** A node that people saw to be off may be on again after a restart of the bot or a long wait. */
  get isOutdated(): boolean {
    const now = this.#context.parts.clock.now();
    return this.unattendedSeconds !== undefined || lastStepHasWaited(this.#journal.stepRows, now);
  }

  async whyMayBeOn(off: OffNode | undefined, isBrief = !this.isOutdated): Promise<string | undefined> {
    const { parts, request } = this.#context;
    const wait = isBrief ? this.#waitBriefly : undefined;
    return off && parts.side.whyNodeMayBeOn(request.cluster, off, this.unattendedSeconds ?? 0, wait);
  }

  readonly #waitBriefly: AnswerWait = (node, answer) => {
    const noted = answer.then((sign) => this.#note(node, sign));
    this.questions.push(noted);
    return within(SILENCE_MS, noted);
  };

  #note(node: string, sign: SignOfLife | undefined): undefined {
    if (sign === 'member') this.#isBack = `${node} is back, and its own disks have the newest data`;
    else if (sign) this.signOfLife = `${node} still runs, and answers ${sign}`;
  }

  /** Asks the node, and notes an answer. Resolves whether it is known to be silent. A brief look waits for two seconds. */
  async look(node: string, isBrief = false): Promise<boolean> {
    const wait = isBrief ? this.#waitBriefly : undefined;
    const found = await unlessFailed(async () => ({
      sign: await findSignOfLife(node, this.#connection.reader(), this.nodes, wait),
    }));
    this.#note(node, found?.sign);
    return found !== undefined && this.whyStopped === undefined;
  }

  async isMember(node: string): Promise<boolean> {
    const members = await unlessFailed(() => this.#connection.reader().nodes());
    return members?.some(({ name, online }) => name === node && online) ?? false;
  }

  /** Whether the cluster answers, and has lost that node. */
  async isMissing(node: string): Promise<boolean> {
    const members = await unlessFailed(() => this.#connection.reader().nodes());
    return members?.some(({ name, online }) => name === node && !online) ?? false;
  }

  /** No step begins or ends during a long restore, so the journal would make a short restart look like a long absence. */
  saveSilence(node: string): Promise<void> {
    const { clock, store } = this.#context.parts;
    return store.saveSetting(this.#silenceKey(node), String(clock.now()));
  }

  async loadSilence(node: string): Promise<void> {
    const { clock, store } = this.#context.parts;
    if (this.unattendedSeconds === undefined) return;
    const silentAt = Number(await store.setting(this.#silenceKey(node)));
    if (silentAt > 0 && silentAt <= clock.now())
      this.unattendedSeconds = Math.min(this.unattendedSeconds, toSeconds(clock.now() - silentAt));
  }

  #silenceKey(node: string): string {
    return `node-silent/${this.#context.request.cluster}/${node}`;
  }
}
