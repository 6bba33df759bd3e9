import type { People } from '../access/people.ts';
import type { BasicParts } from '../config/basic-parts.ts';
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

/** Puts the stored removals into effect. It goes by the records alone, so a crash leaves nothing half done. */
export class Removals {
  readonly #parts: RemovalsParts;
  readonly #queue = new KeyedQueue();
  #drawnFor = '';

  constructor(parts: RemovalsParts) {
    this.#parts = parts;
  }

  /** The queue keeps a slow read from overwriting a newer one. */
  load(): Promise<readonly KeptRecord[]> {
    return this.#queue.run('load', async () => {
      const records = await this.#parts.store.keptRecords(REMOVAL_RECORDS);
      this.#parts.people.removed.load(records);
      return records;
    });
  }

  async apply(): Promise<void> {
    if ((await this.load()).length === 0 && this.#drawnFor === '') return;
    await this.#queue.run('apply', async () => {
      await this.#endRequestsAndVotes();
      await this.#readmitForTerminal();
      // Waiting cards name those who can approve.
      const { messages, people, store } = this.#parts;
      if (people.removed.ids.join() === this.#drawnFor) return;
      this.#drawnFor = people.removed.ids.join();
      for (const { id } of await store.requests({ states: ['waiting'] })) await messages.draw(id);
    });
  }

  async #endRequestsAndVotes(): Promise<void> {
    const { isUnchecked, people, requests, store } = this.#parts;
    for (const request of await store.requests({ states: ['waiting', 'approved'] })) {
      const votes = request.votes.filter(({ person }) => people.removed.has(person));
      const isTheirs = people.removed.has(request.requester);
      const person = isTheirs ? request.requester : votes[0]?.person;
      if (person === undefined || (await isUnchecked(request.id))) continue;
      const why = `the access of ${people.nameOf(person)} was removed`;
      if (isTheirs) await requests.cancel(request.id, 'bot', [], why);
      else await requests.sendBack(request, votes, `${why}, so their approval no longer counts`);
    }
  }

  /** A line names the run of one removal, so an old line cannot lift a later removal. */
  async #readmitForTerminal(): Promise<void> {
    const { clock, config, notices, people, readmissions, store } = this.#parts;
    const lines = (await readmissions())?.split('\n') ?? [];
    for (const record of await this.load()) {
      const by = lines.find((line) => line.startsWith(`${record.run} `))?.slice(record.run.length + 1);
      if (by === undefined) continue;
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
