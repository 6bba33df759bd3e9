import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { hasElapsed } from '../core/clock.ts';
import { unlessFailed } from '../core/failure.ts';
import { awaitedBoots, BOOT_WAIT_MINUTES, type PowerResult } from '../core/plans/power-results.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { knownChanges } from '../runs/queue.ts';
import type { ResultRechecksParts } from './result-rechecks.ts';

type Parts = Pick<ResultRechecksParts, 'clock' | 'clusters' | 'messages' | 'onBroken' | 'store'>;

const ASK_EVERY_MS = 5000;

/** Waits for the guest agents of started VMs. Their runs have ended by then, so the wait holds up no other request. */
export class BootChecks {
  readonly #parts: Parts;
  /** When each run that may await an agent was last looked at. */
  readonly #lookedAt = new Map<string, number>();
  #round: Promise<void> | undefined;
  #hasResumed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  runChanged(id: string): void {
    this.#lookedAt.set(id, 0);
  }

  tick(): void {
    this.#round ??= this.#checkAll()
      .catch(this.#parts.onBroken)
      .finally(() => {
        this.#round = undefined;
      });
  }

  async settled(): Promise<void> {
    await this.#round;
  }

  /** Agents are asked one at a time, since a silent one holds one of Proxmox's few workers for three seconds. */
  async #checkAll(): Promise<void> {
    const { clock, messages, store } = this.#parts;
    if (!this.#hasResumed)
      for (const { id } of await store.requests({ endedSince: 0, limit: 100 })) this.runChanged(id);
    this.#hasResumed = true;
    for (const [id, at] of [...this.#lookedAt]) {
      if (!hasElapsed(ASK_EVERY_MS, at, clock.now())) continue;
      this.#lookedAt.delete(id);
      const request = await store.request(id);
      if (request?.endedAt === undefined) continue;
      for (const { row, vmid } of awaitedBoots(request.plan, await store.steps(id))) {
        const boot = await this.#judgeBoot(request, vmid, row.endedAt ?? request.endedAt);
        this.#lookedAt.set(id, clock.now());
        if (!boot) continue;
        const entry = { at: clock.now(), id, kind: 'boot', who: 'bot', body: { step: row.name, boot } };
        await store.writeStep({ ...row, result: { boot } }, [entry]);
        await messages.draw(id);
      }
    }
  }

  async #judgeBoot({ cluster, id }: RequestRecord, vmid: number, since: number): Promise<PowerResult['boot']> {
    const { clock, clusters, store } = this.#parts;
    const later = await store.requests({ cluster, states: ['done'], endedSince: since + 1 });
    const changes = later.filter((other) => other.id !== id).flatMap(knownChanges);
    if (changes.some((change) => change.kind === 'stop' && change.vmid === vmid)) return 'later-run';
    const reader = clusters.get(cluster)?.reader();
    // HA may have started the VM on another node.
    const vm = (await unlessFailed(async () => reader?.guests()))?.find((guest) => guest.vmid === vmid);
    if (reader && vm && (await unlessFailed(() => reader.vmInterfaces(vm)))) return 'confirmed';
    return clock.now() - since >= toMs(BOOT_WAIT_MINUTES * MINUTE) ? 'no-answer' : undefined;
  }
}
