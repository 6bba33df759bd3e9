import { DateTime } from 'luxon';
import { z } from 'zod';
import { everybody, recordsOf } from '../access/github-links.ts';
import { schedulePerson } from '../access/people.ts';
import type { ChatParts } from '../chat/parts.ts';
import { checkOptions, parseStructured } from '../commands/parse.ts';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import { botHome } from '../config/bot-home.ts';
import { sitesOf } from '../config/sites.ts';
import type { Place } from '../core/chat.ts';
import { Failed, type Failure, failure } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import { type Json, stamp } from '../core/plan.ts';
import type { Schedule, ScheduleContext } from '../core/schedule.ts';
import { LostLead } from '../core/store.ts';
import { count, dateTimeWithZone } from '../core/text/format.ts';
import type { Notices } from '../messages/notices.ts';
import { places } from '../messages/places.ts';
import { newId } from '../requests/draft.ts';
import { rootOf } from '../requests/planning.ts';

export interface ScheduleParts extends Omit<ChatParts, 'aliases'> {
  readonly notices: Notices;
}

const DAY = 24 * 3_600_000;

/** One run on one cluster. A failure is posted once, and its end too; only what breaks the bot is thrown. */
export async function workOf(automation: Schedule, cluster: string, parts: ScheduleParts): Promise<void> {
  const work = new Work(automation, cluster, parts);
  try {
    await automation.run(work.context());
  } catch (error) {
    if (error instanceof LostLead) throw error;
    return work.failed(error instanceof Failed ? error.failure : broken(automation, error, parts));
  }
  await work.worked();
}

function broken({ name }: Schedule, error: unknown, { log }: ScheduleParts): Failure {
  const reference = newId();
  log.error(
    { reference, automation: name, error: String((error as Error)?.stack ?? error) },
    'an error in Bascule: a schedule failed',
  );
  return failure('internal', {
    what: `${name} did not finish`,
    why: 'This is a defect of Bascule',
    next: `search the log of the bot for ${reference}`,
  });
}

/** Since when it fails, and the key of the message that says so. */
const failing = z.strictObject({ key: z.string(), since: z.number(), why: z.string() });

class Work {
  readonly #automation: Schedule;
  readonly #cluster: string;
  readonly #parts: ScheduleParts;
  readonly #person: Person;
  readonly #place: Place;

  constructor(automation: Schedule, cluster: string, parts: ScheduleParts) {
    this.#automation = automation;
    this.#cluster = cluster;
    this.#parts = parts;
    this.#person = schedulePerson(automation.name);
    const [place] = places(parts.config, cluster);
    if (!place) throw new Error(`${cluster} has no channel where ${automation.name} could post`);
    this.#place = place;
  }

  context(): ScheduleContext {
    const { clock, clusters, config, github, people, planning, store } = this.#parts;
    const cluster = this.#cluster;
    const connection = clusters.get(cluster);
    if (!connection) throw new Error(`there is no cluster ${cluster}`);
    const kept = recordsOf(store, people);
    return {
      cluster,
      clock,
      zone: config.clusters[cluster]?.zone ?? 'UTC',
      root: rootOf(this.#place, config),
      reader: planning.viewFor(this.#person, this.#place, connection.reader()),
      nodes: planning.nodes(cluster),
      kept,
      github: { keys: (login, options) => github.keys(login, options) },
      defaults: planning.defaults(cluster),
      sites: sitesOf(config, cluster),
      bot: botHome(config),
      systems: this.#parts.incidents.systems(cluster),
      requests: (states) => store.requests({ states, cluster, limit: 500 }),
      people: () => everybody(people, kept),
      ask: (command, options) => this.#ask(command, options),
      heldBack: planning.heldBack(this.#person, this.#place, cluster),
      recall: () => this.#recall('kept'),
      remember: (value) => this.#remember('kept', value),
      tell: (notice) => this.#parts.notices.post(cluster, notice),
    };
  }

  async #ask(command: string, options: Readonly<Record<string, string>>): ReturnType<ScheduleContext['ask']> {
    const { log } = this.#parts;
    try {
      if (await this.#usedUp()) return { refused: 'its budget for today is used up' };
      const { request, refused } = await this.#submit(command, options);
      if (request) return { request };
      const why = refused?.why ?? '';
      log.warn({ automation: this.#person.id, command, why }, 'a schedule was refused');
      return { refused: why };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      await this.#audit(command, options, error.failure);
      return { refused: error.failure.why || error.failure.what };
    }
  }

  async #submit(name: string, options: Readonly<Record<string, string>>) {
    const { clusters, planning, registry, requests } = this.#parts;
    const parsed = parseStructured(name, options, registry, '');
    const { command } = parsed;
    if (!('plan' in command)) throw new Error(`${this.#automation.name} asks for ${name}, which changes nothing`);
    const values = checkOptions(parsed, '');
    const who = { person: this.#person, place: this.#place, cluster: this.#cluster };
    const plan = await planning.plan(command, values, who);
    const named = clusters.size < 2 ? parsed.options : { ...parsed.options, [CLUSTER_OPTION]: this.#cluster };
    const actor = { platform: 'bot', id: this.#automation.name, name: this.#automation.name } as const;
    return requests.submit(command, named, plan, { person: this.#person, actor, place: this.#place });
  }

  /** Counted from what is stored, so that neither a restart nor a second process gives it more. */
  async #usedUp(): Promise<boolean> {
    const { clock, config, notices, store } = this.#parts;
    const { name, budget: usual } = this.#automation;
    const budget = config.automations[name]?.budget ?? usual;
    const since = clock.now() - DAY;
    const filter = { requester: this.#person.id, cluster: this.#cluster, since };
    const made = budget === 0 ? [] : await store.requests({ ...filter, limit: budget });
    if (made.length < budget) return false;
    const zone = config.clusters[this.#cluster]?.zone ?? 'UTC';
    await notices.post(this.#cluster, {
      key: `automation/${name}/budget/${DateTime.fromMillis(clock.now(), { zone }).toFormat('yyyy-MM-dd')}`,
      card: {
        title: `Schedule PAUSED: ${name} on cluster ${this.#cluster}`,
        tone: 'warning',
        lines: [
          `It made ${count(budget, 'request')} in 24 hours and may not make more (its budget).`,
          `Next: check them with ${rootOf(this.#place, config)}approval list state:all. If they are right, raise automations.${name}.budget in the config.`,
        ],
      },
    });
    return true;
  }

  async #audit(command: string, options: Readonly<Record<string, string>>, why: Failure): Promise<void> {
    const { clock, store } = this.#parts;
    const body = { command, options, cluster: this.#cluster, failure: { ...why } };
    await store.audit([{ at: clock.now(), id: this.#person.id, kind: 'not-planned', who: this.#person.id, body }]);
  }

  /** Posted when it begins to fail; the same message then shows another reason, and in the end that it works again. */
  async failed(why: Failure): Promise<void> {
    const { clock, log, notices } = this.#parts;
    const { name } = this.#automation;
    log.warn({ automation: name, cluster: this.#cluster, failure: why }, 'a schedule failed');
    const now = clock.now();
    const known = await this.#failing();
    const state = { since: now, key: `automation/${name}/${stamp(now)}`, ...known, why: why.why };
    if (known?.why === why.why) return;
    await this.#remember('failing', state);
    await notices.post(this.#cluster, {
      key: state.key,
      card: {
        title: `Schedule FAILED: ${name} on cluster ${this.#cluster}`,
        tone: 'warning',
        lines: [why.what, ...why.why.split('\n'), `Next: ${why.next}`],
        details: [
          `Since ${this.#time(state.since)}. It runs again when it is due; this message then shows the result.`,
        ],
      },
    });
  }

  async worked(): Promise<void> {
    const known = await this.#failing();
    if (!known) return;
    const { clock, notices } = this.#parts;
    await notices.post(this.#cluster, {
      key: known.key,
      card: {
        title: `Resolved: schedule ${this.#automation.name} works again on cluster ${this.#cluster}`,
        tone: 'good',
        lines: [`It failed from ${this.#time(known.since)} to ${this.#time(clock.now())}: ${known.why}`],
      },
    });
    await this.#remember('failing', null);
  }

  async #failing(): Promise<z.infer<typeof failing> | undefined> {
    return failing.safeParse(await this.#recall('failing')).data;
  }

  async #recall(what: 'kept' | 'failing'): Promise<Json | undefined> {
    const text = await this.#parts.store.setting(this.#setting(what));
    return text === undefined ? undefined : (JSON.parse(text) as Json);
  }

  #remember(what: 'kept' | 'failing', value: Json): Promise<void> {
    return this.#parts.store.saveSetting(this.#setting(what), JSON.stringify(value));
  }

  readonly #setting = (what: string): string => `automation/${this.#cluster}/${this.#automation.name}/${what}`;

  #time(at: number): string {
    const zone = this.#parts.config.clusters[this.#cluster]?.zone ?? 'UTC';
    return dateTimeWithZone(at, zone);
  }
}
