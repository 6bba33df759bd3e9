import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { hasElapsed } from '../core/clock.ts';
import { unlessFailed } from '../core/failure.ts';
import type { NodeReader } from '../core/node-program/nodes.ts';
import { awaitedBoots, BOOT_WAIT_MINUTES, type PowerResult } from '../core/plans/power-results.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { askGuestAgent, type SignOfBoot } from '../core/pve/ask-guest-agent.ts';
import type { AgentQuestion } from '../monitoring/conditions/guest-agents/memory.ts';
import { knownChanges } from '../runs/queue.ts';
import type { ResultRechecksParts } from './result-rechecks.ts';
import { Rounds } from './rounds.ts';

interface Parts extends Pick<ResultRechecksParts, 'clock' | 'clusters' | 'messages' | 'onBroken' | 'store'> {
  readonly nodes: ReadonlyMap<string, NodeReader>;
  readonly agentQuestion: (cluster: string, vmid: number) => Promise<AgentQuestion | undefined>;
}

const ASK_EVERY_MS = 5000;

/** Waits for the guest agents of started VMs. Their runs have ended by then, so the wait holds up no other request. */
export class BootChecks extends Rounds<Parts> {
  /** When each run that may await an agent was last looked at. */
  readonly #lookedAt = new Map<string, number>();
  #hasResumed = false;

  runChanged(id: string): void {
    this.#lookedAt.set(id, 0);
  }

  /** Agents are asked one at a time, since a silent one holds one of Proxmox's few workers for three seconds. */
  protected async checkAll(): Promise<void> {
    const { clock, messages, store } = this.parts;
    if (!this.#hasResumed)
      for (const { id } of await store.requests({ endedSince: 0, limit: 100 })) this.runChanged(id);
    this.#hasResumed = true;
    for (const [id, at] of [...this.#lookedAt]) {
      if (!hasElapsed(ASK_EVERY_MS, at, clock.now())) continue;
      this.#lookedAt.delete(id);
      const request = await store.request(id);
      if (request?.endedAt === undefined) continue;
      for (const { row, vmid } of awaitedBoots(request.plan, await store.steps(id))) {
        const result = await this.#judgeBoot(request, vmid, row.endedAt ?? request.endedAt);
        this.#lookedAt.set(id, clock.now());
        if (!result) continue;
        const entry = { at: clock.now(), id, kind: 'boot', who: 'bot', body: { step: row.name, ...result } };
        await store.writeStep({ ...row, result }, [entry]);
        await messages.draw(id);
      }
    }
  }

  async #judgeBoot({ cluster, id }: RequestRecord, vmid: number, since: number): Promise<PowerResult | undefined> {
    const { clock, clusters, store } = this.parts;
    const later = await store.requests({ cluster, states: ['done'], endedSince: since + 1 });
    const changes = later.filter((other) => other.id !== id).flatMap(knownChanges);
    if (changes.some((change) => change.kind === 'stop' && change.vmid === vmid)) return { boot: 'later-run' };
    // HA may have started the VM on another node.
    const guests = await unlessFailed(async () => clusters.get(cluster)?.reader().guests());
    const vm = guests?.find((guest) => guest.vmid === vmid);
    const said = vm && (await unlessFailed(() => this.#askAgent(cluster, vm.node, vmid)));
    if (said === 'answers') return { boot: 'confirmed' };
    if (clock.now() - since < toMs(BOOT_WAIT_MINUTES * MINUTE)) return undefined;
    return said === 'skipped' ? { boot: 'no-answer', wasAgentSkipped: true } : { boot: 'no-answer' };
  }

  /** Asks what monitoring asks, since an agent may block other questions. The node program reads file systems. */
  async #askAgent(cluster: string, node: string, vmid: number): Promise<SignOfBoot> {
    const { agentQuestion, clusters, nodes } = this.parts;
    const connection = clusters.get(cluster);
    if (!connection) return 'unknown';
    const question = (await agentQuestion(cluster, vmid)) ?? 'info';
    const program = question === 'info' ? undefined : nodes.get(cluster);
    return askGuestAgent({ observe: (endpoint) => connection.observe(endpoint), program }, { node, vmid }, question);
  }
}
