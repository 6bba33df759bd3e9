import type { People } from '../access/people.ts';
import type { BasicParts } from '../config/basic-parts.ts';
import { hasElapsed } from '../core/clock.ts';
import { NOT_STARTED_STATES } from '../core/plans/request.ts';
import { type KeptRecord, REMOVAL_RECORDS } from '../core/store/kept-records.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';
import type { Notices } from '../messages/notices.ts';
import { noticePlaces } from '../messages/places.ts';
import type { RequestMessages } from './messages.ts';
import type { Requests } from './requests.ts';

interface RemovalsParts extends Pick<BasicParts, 'config' | 'store' | 'clock'> {
  readonly people: People;
  readonly requests: Requests;
  readonly messages: RequestMessages;
  readonly notices: Notices;
  readonly isUnchecked: (id: string) => Promise<boolean>;
  readonly readmissions: () => Promise<string | undefined>;
}

/** A request or vote that was under way during a removal is stored after it. It counts for nothing meanwhile. */
const SWEEP_EVERY_MS = 60_000;

/** Puts the stored removals into effect. It goes by the records alone, so a crash leaves nothing half done. */
export class Removals {
  readonly #parts: RemovalsParts;
  readonly #queue = new KeyedQueue();
  #records: readonly KeptRecord[] = [];
  #appliedRuns = '';
  #sweptAt = 0;

  constructor(parts: RemovalsParts) {
    this.#parts = parts;
  }

  /** The queue keeps a slow read from overwriting a newer one. */
  load(): Promise<void> {
    return this.#queue.run('load', async () => {
      this.#records = await this.#parts.store.keptRecords(REMOVAL_RECORDS);
      this.#parts.people.removed.load(this.#records);
    });
  }

  async apply(): Promise<void> {
    const { clock, messages, store } = this.#parts;
    await this.load();
    if (this.#records.length === 0 && this.#appliedRuns === '') return;
    await this.#queue.run('apply', async () => {
      const runs = this.#records.map(({ run }) => run).join();
      const hasChanged = runs !== this.#appliedRuns;
      if (hasChanged || hasElapsed(SWEEP_EVERY_MS, this.#sweptAt, clock.now())) await this.#endRequestsAndVotes();
      await this.#readmitForTerminal();
      // Waiting cards name those who can approve.
      if (hasChanged) for (const { id } of await store.requests({ states: ['waiting'] })) await messages.draw(id);
      this.#appliedRuns = runs;
    });
  }

  /** After `person remove`, their requests that have not begun end, and those that they approved need another approval. */
  async #endRequestsAndVotes(): Promise<void> {
    const { clock, isUnchecked, people, requests, store } = this.#parts;
    this.#sweptAt = clock.now();
    for (const request of await store.requests({ states: NOT_STARTED_STATES })) {
      const votes = request.votes.filter(({ person }) => people.removed.has(person));
      const isTheirs = people.removed.has(request.requester);
      const person = isTheirs ? request.requester : votes[0]?.person;
      if (person === undefined) continue;
      const why = `the access of ${people.nameOf(person)} was removed`;
      if (await isUnchecked(request.id)) this.#sweptAt = 0;
      else if (isTheirs) await requests.cancel(request.id, 'bot', [], why);
      else await requests.sendBack(request, votes, `${why}, so their approval no longer counts`);
    }
  }

  /** A line names the run of one removal, so an old line cannot lift a later removal. */
  async #readmitForTerminal(): Promise<void> {
    const { clock, config, notices, people, readmissions, store } = this.#parts;
    const lines = (await readmissions())?.split('\n') ?? [];
    for (const record of this.#records) {
      const by = lines.find((line) => line.startsWith(`${record.run} `))?.slice(record.run.length + 1);
      if (by === undefined) continue;
      // A late request or vote must not come back with them.
      await this.#endRequestsAndVotes();
      const entry = { at: clock.now(), id: record.run, kind: 'readmitted', who: record.key, body: { by } };
      await store.writeRecord({ ...record, value: null }, [entry]);
      await this.load();
      const title = `Readmitted at the bot’s terminal: ${people.nameOf(record.key)}`;
      const card = { title, tone: 'warning', lines: [`The account ${by} gave them their roles back.`] } as const;
      const cluster = Object.keys(config.clusters).find((name) => noticePlaces(config, name).length > 0);
      if (cluster !== undefined) await notices.post(cluster, { key: `readmitted/${record.run}`, card });
    }
  }
}
